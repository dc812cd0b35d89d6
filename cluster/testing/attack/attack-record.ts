/**
 * Records what the attacker did and which observer detected it. Each event is printed at once and kept for the verdict.
 */
import { setTimeout as delay } from 'node:timers/promises'
import type { Narrator } from '../harness/narrator.js'
import { refusalOf, type Notice } from './notices.js'

export interface Detection extends Notice {
  /** The program or node that detected the action. */
  readonly by: string
  /** Time from the attacker's action to the observer's report. */
  readonly afterMs: number
}

export interface AttackerAction {
  readonly what: string
  readonly startedMs: number
  readonly noticed: Detection[]
  /**
   * Set for an action that the cluster allows, and that no observer reports. `futile`: it gained nothing. `limit`: it
   * worked, and the manual states that limit.
   */
  outcome?: 'futile' | 'limit'
}

const noticeWithinMs = 20_000
const pollMs = 50

export class AttackRecord {
  readonly deeds: AttackerAction[] = []
  /** Why the defence failed: an observer missed an action, or an action took effect. */
  readonly failures: string[] = []
  readonly #narrator: Narrator
  readonly #withinMs: number

  constructor(narrator: Narrator, withinMs = noticeWithinMs) {
    this.#narrator = narrator
    this.#withinMs = withinMs
  }

  /**
   * Records an action. `what` completes the sentence "The attacker ...". Call it just before acting: detection time is
   * measured from here.
   */
  action(what: string): void {
    this.#narrator.report(`The attacker ${what}.`)
    this.deeds.push({ what, startedMs: performance.now(), noticed: [] })
  }

  /**
   * Records an observer's immediate answer to the latest action. No notice, or a notice with another code than `code`,
   * is a failure.
   */
  noticed(by: string, code: string, notice: Notice | undefined): void {
    const action = this.#latest()
    if (notice?.code !== code) {
      const instead = notice === undefined ? '' : `, but ${notice.code}: ${notice.says}`
      this.#fail('UNNOTICED', `${by} did not report ${code}${instead}`)
      return
    }
    const afterMs = Math.round(performance.now() - action.startedMs)
    action.noticed.push({ by, afterMs, ...notice })
    const what = `${by} after ${timeText(afterMs)}: ${shortened(notice.says)}`
    this.#narrator.expect(true, code, what)
  }

  /** Like `noticed`, for an observer that needs time: polls `look` until it returns a notice or the time is up. */
  async awaitNotice(by: string, code: string, look: () => Notice | undefined): Promise<void> {
    const deadline = performance.now() + this.#withinMs
    let notice = look()
    while (notice === undefined && performance.now() < deadline) {
      await delay(pollMs)
      notice = look()
    }
    this.noticed(by, code, notice)
  }

  /** Records an action, attempts it, and expects the cluster to refuse it with this code. */
  async refused(what: string, code: string, attempt: () => unknown): Promise<void> {
    this.action(what)
    this.noticed('the cluster', code, await refusalOf(attempt))
  }

  /** Records that the latest action was allowed, and checks that it gained nothing. */
  futile(holds: boolean, what: string): void {
    this.#latest().outcome = 'futile'
    this.withstood(holds, what)
  }

  /**
   * Checks that the latest action worked, as docs/reference/security.md says. Otherwise the page or the attack is out of date.
   */
  limit(holds: boolean, what: string): void {
    this.#latest().outcome = 'limit'
    if (holds) this.#narrator.expect(true, 'LIMIT', what)
    else this.#fail('NO_LIMIT', `stated as a limit, but not true: ${what}`)
  }

  /** Checks that the attacker did not reach the goal. */
  withstood(holds: boolean, what: string): void {
    if (holds) this.#narrator.expect(true, 'WITHSTOOD', what)
    else this.#fail('SUCCEEDED', `expected, but not true: ${what}`)
  }

  #latest(): AttackerAction {
    const action = this.deeds.at(-1)
    if (action === undefined) throw new Error('Nothing was done yet that could be noticed.')
    return action
  }

  #fail(code: string, what: string): void {
    this.failures.push(what)
    this.#narrator.expect(false, code, what)
  }
}

/** Shortens digests, ids and paths for the terminal. The evidence files keep them whole. */
const shortened = (text: string) =>
  text
    .replace(/\b([0-9a-f]{8})[0-9a-f]{24,}\b/g, '$1…')
    .replace(/\/\S*\/countersign-stage-\w+\//g, '')

export const timeText = (ms: number) => (ms < 1000 ? `${ms} ms` : `${(ms / 1000).toFixed(1)} s`)
