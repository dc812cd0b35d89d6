/** What waits for one person and what waits for others, out of all open changes: the top of the overview. */
import { setImmediate, setTimeout } from 'node:timers/promises'
import type { ConfigReads } from '../../node/ports/index.js'
import type { WaitingChange } from '../../state-machine/index.js'
import { rowIfOpen, type ChangeRow } from './changes-view.js'
import type { PageReader } from './page-reader.js'
import { byUrgency, type Due, type Ranked } from './urgency.js'

export interface WaitingAnswer {
  /** Empty when nobody is named. */
  readonly own: WaitingList
  readonly others: WaitingList
  /** Of that person: those that have to be acknowledged, or are in their cool-off. */
  readonly keys: ReturnType<ConfigReads['keysOf']>
  readonly revision: number
}

export interface WaitingList {
  readonly count: number
  /** The most urgent of them, in that order. */
  readonly changes: readonly WaitingRow[]
}

export interface WaitingRow extends ChangeRow {
  readonly needs: WaitingChange['needs']
  readonly due: Due | null
  readonly isUrgent: boolean
}

/** Changes between two turns of the event loop. */
const portion = 50
/** However many pages ask, passes take this share of the node's time at most. */
const timeShare = 0.2
/** Of a quiet time this much is saved up, so that a page that has just been opened does not wait. */
const savedMsMax = 10_000

export class WaitingChanges {
  /**
   * By the reader's token: passes that have not begun. One that is under way may have missed what its asker has
   * just done.
   */
  readonly #queued = new Map<string, Promise<readonly WaitingChange[]>>()
  #latest: Promise<unknown> = Promise.resolve()
  #restsUntilMs = -Infinity

  async answer(
    reader: PageReader,
    { person, limit }: { readonly person?: string; readonly limit: number },
    nowMs: number,
  ): Promise<WaitingAnswer> {
    const ranked = byUrgency(await this.#seenBy(reader), nowMs)
    const isOwn = ({ change }: Ranked): boolean =>
      person !== undefined && change.from.includes(person)
    const others = ranked.filter((one) => !isOwn(one))
    const { value, revision } = await reader.node.read('local', (reads) => ({
      own: listOf(reads, ranked.filter(isOwn), limit),
      others: listOf(reads, others, limit),
      keys: (person === undefined ? [] : reads.keysOf(person)).filter(
        ({ state }) => state === 'pending' || state === 'waiting',
      ),
    }))
    return { ...value, revision }
  }

  #seenBy({ node, token = '' }: PageReader): Promise<readonly WaitingChange[]> {
    const queued = this.#queued.get(token)
    if (queued !== undefined) return queued
    const pass = this.#latest.then(async () => {
      const restMs = this.#restsUntilMs - performance.now()
      if (restMs > 0) await setTimeout(restMs)
      this.#queued.delete(token)
      return this.#pass(node)
    })
    this.#queued.set(token, pass)
    // Those who asked get its failure.
    this.#latest = pass.catch(() => undefined)
    return pass
  }

  /** Bounded by `limits.openChanges` of the genesis. */
  async #pass(node: PageReader['node']): Promise<readonly WaitingChange[]> {
    const changes: WaitingChange[] = []
    let [after, workedMs] = [0, 0]
    while (true) {
      const beganMs = performance.now()
      const { value } = await node.read('local', (reads) =>
        reads.waiting({ limit: portion, after }),
      )
      workedMs += performance.now() - beganMs
      changes.push(...value.changes)
      if (value.next === null) break
      after = value.next
      await setImmediate()
    }
    this.#restsUntilMs =
      Math.max(this.#restsUntilMs, performance.now() - savedMsMax) + workedMs / timeShare
    return changes
  }
}

function listOf(reads: ConfigReads, ranked: readonly Ranked[], limit: number): WaitingList {
  const changes = ranked.slice(0, limit).flatMap(({ change, due, isUrgent }) => {
    const row = rowIfOpen(reads, change.changeId)
    return row === undefined ? [] : { ...row, needs: change.needs, due, isUrgent }
  })
  return { count: ranked.length, changes }
}
