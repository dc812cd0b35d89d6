/** What an attacker did and who noticed: reported while it happens, and kept for the verdict. */
import { setTimeout as delay } from 'node:timers/promises'
import type { Narrator } from '../harness/narrator.js'
import { refusalOf, type Notice } from './notices.js'

export interface Noticed extends Notice {
  /** Program or node. */
  readonly by: string
  /** From the deed until the observer had said so. */
  readonly afterMs: number
}

export interface Deed {
  readonly what: string
  readonly startedMs: number
  readonly noticed: Noticed[]
  /** What an allowed deed gains: nothing, or what the manual states as a limit. Nobody reports such a deed. */
  outcome?: 'futile' | 'limit'
}

const noticeWithinMs = 20_000
const pollMs = 50

export class AttackRecord {
  readonly deeds: Deed[] = []
  /** Why the defence failed: who did not notice, and what took effect. */
  readonly failures: string[] = []
  readonly #narrator: Narrator
  readonly #withinMs: number

  constructor(narrator: Narrator, withinMs = noticeWithinMs) {
    this.#narrator = narrator
    this.#withinMs = withinMs
  }

  /**
   * `what` goes on after "the attacker". Said when it is about to be done: time runs from here.
   */
  deed(what: string): void {
    this.#narrator.report(`The attacker ${what}.`)
    this.deeds.push({ what, startedMs: performance.now(), noticed: [] })
  }

  /**
   * An observer that answers at once; undefined when it has nothing to say. With another code than
   * `code` it complains of something else, and has not noticed.
   */
  noticed(by: string, code: string, notice: Notice | undefined): void {
    const deed = this.#latest()
    if (notice?.code !== code) {
      const instead = notice === undefined ? '' : `, but ${notice.code}: ${notice.says}`
      this.#fail('UNNOTICED', `${by} did not report ${code}${instead}`)
      return
    }
    const afterMs = Math.round(performance.now() - deed.startedMs)
    deed.noticed.push({ by, afterMs, ...notice })
    const what = `${by} after ${timeText(afterMs)}: ${shortened(notice.says)}`
    this.#narrator.expect(true, code, what)
  }

  /** An observer that needs time: it is looked at until it says something, or should have long ago. */
  async notices(by: string, code: string, look: () => Notice | undefined): Promise<void> {
    const deadline = performance.now() + this.#withinMs
    let notice = look()
    while (notice === undefined && performance.now() < deadline) {
      await delay(pollMs)
      notice = look()
    }
    this.noticed(by, code, notice)
  }

  /** A deed that the cluster has to refuse with this code. */
  async refused(what: string, code: string, attempt: () => unknown): Promise<void> {
    this.deed(what)
    this.noticed('the cluster', code, await refusalOf(attempt))
  }

  /** The latest deed was not refused, and has gained nothing. */
  futile(holds: boolean, what: string): void {
    this.#latest().outcome = 'futile'
    this.withstood(holds, what)
  }

  /** The latest deed has worked, as docs/security.md says. If it has not, the page or the attack is out of date. */
  limit(holds: boolean, what: string): void {
    this.#latest().outcome = 'limit'
    if (holds) this.#narrator.expect(true, 'LIMIT', what)
    else this.#fail('NO_LIMIT', `stated as a limit, but not true: ${what}`)
  }

  /** What the attacker wanted has not come about. */
  withstood(holds: boolean, what: string): void {
    if (holds) this.#narrator.expect(true, 'WITHSTOOD', what)
    else this.#fail('SUCCEEDED', `expected, but not true: ${what}`)
  }

  #latest(): Deed {
    const deed = this.deeds.at(-1)
    if (deed === undefined) throw new Error('Nothing was done yet that could be noticed.')
    return deed
  }

  #fail(code: string, what: string): void {
    this.failures.push(what)
    this.#narrator.expect(false, code, what)
  }
}

/** For a line of a terminal; in the evidence digests, ids and paths are whole. */
const shortened = (text: string) =>
  text
    .replace(/\b([0-9a-f]{8})[0-9a-f]{24,}\b/g, '$1…')
    .replace(/\/\S*\/countersign-stage-\w+\//g, '')

export const timeText = (ms: number) => (ms < 1000 ? `${ms} ms` : `${(ms / 1000).toFixed(1)} s`)
