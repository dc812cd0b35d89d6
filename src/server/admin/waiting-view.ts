/** What waits for one person and what waits for others, out of all open changes: the top of the overview. */
import { setTimeout } from 'node:timers/promises'
import type { Steps } from '../../base/steps.js'
import type { ConfigReads } from '../../node/ports/index.js'
import type { WaitingChange, WaitingPage } from '../../state-machine/index.js'
import { readForAll, readInTurns, type Caller } from '../reading/index.js'
import { changeRows, type ChangeRow } from './changes-view.js'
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

/** Changes in one step. */
const portion = 2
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
    {
      person,
      limit,
      caller,
    }: { readonly person?: string; readonly limit: number; readonly caller: Caller },
    nowMs: number,
  ): Promise<WaitingAnswer> {
    const ranked = byUrgency(await this.#seenBy(reader), nowMs)
    const isOwn = ({ change }: Ranked): boolean =>
      person !== undefined && change.from.includes(person)
    const others = ranked.filter((one) => !isOwn(one))
    const how = { consistency: 'local', caller } as const
    const { value, revision } = await readInTurns(
      reader.node,
      how,
      function* (now: () => ConfigReads) {
        return {
          own: yield* listOf(now, ranked.filter(isOwn), limit),
          others: yield* listOf(now, others, limit),
          keys: (person === undefined ? [] : now().keysOf(person)).filter(
            ({ state }) => state === 'pending' || state === 'waiting',
          ),
        }
      },
    )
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
    let workedMs = 0
    const { value: changes } = await readInTurns(
      node,
      readForAll,
      function* (now: () => ConfigReads) {
        const found: WaitingChange[] = []
        for (let after: number | null = 0; after !== null;) {
          const beganMs = performance.now()
          const page: WaitingPage = now().waiting({ limit: portion, after })
          workedMs += performance.now() - beganMs
          found.push(...page.changes)
          after = page.next
          yield 0
        }
        return found
      },
    )
    this.#restsUntilMs =
      Math.max(this.#restsUntilMs, performance.now() - savedMsMax) + workedMs / timeShare
    return changes
  }
}

function* listOf(
  now: () => ConfigReads,
  ranked: readonly Ranked[],
  limit: number,
): Steps<WaitingList> {
  const shown = ranked.slice(0, limit)
  const rows = yield* changeRows(
    now,
    shown.map(({ change }) => change.changeId),
  )
  const changes = shown.flatMap(({ change, due, isUrgent }) => {
    const row = rows.find(({ changeId }) => changeId === change.changeId)
    return row === undefined ? [] : { ...row, needs: change.needs, due, isUrgent }
  })
  return { count: ranked.length, changes }
}
