/** The top of the overview page: all waiting changes, split into those that need the given person and the rest. */
import { setTimeout } from 'node:timers/promises'
import type { Steps } from '../../base/steps.js'
import type { ConfigReads } from '../../node/ports/index.js'
import type { WaitingChange, WaitingPage } from '../../state-machine/index.js'
import { readForAll, readInTurns, type Caller } from '../reading/index.js'
import { changeRows, type ChangeRow } from './changes-view.js'
import type { PageReader } from './page-reader.js'
import { byUrgency, type Due, type Ranked } from './urgency.js'

export interface WaitingAnswer {
  /** Empty if the request names no person. */
  readonly own: WaitingList
  readonly others: WaitingList
  /** The person's keys that cannot approve yet: they must acknowledge the log first, or are too new. */
  readonly keys: ReturnType<ConfigReads['keysOf']>
  readonly revision: number
}

export interface WaitingList {
  readonly count: number
  /** The most urgent changes, in order of urgency. */
  readonly changes: readonly WaitingRow[]
}

export interface WaitingRow extends ChangeRow {
  readonly needs: WaitingChange['needs']
  readonly due: Due | null
  readonly isUrgent: boolean
}

const changesInStep = 2
/** Scans of the waiting changes take at most this share of the node's time, however many pages are open. */
const timeShare = 0.2
/** Unused scan time is saved up to this limit, so that a newly opened page does not have to wait. */
const savedMsMax = 10_000

export class WaitingChanges {
  /**
   * Scans that have not started yet, by the reader's token. A request never joins a running scan, which may have missed
   * what the reader has just done.
   */
  readonly #queued = new Map<string, Promise<readonly WaitingChange[]>>()
  #latest: Promise<unknown> = Promise.resolve()
  #nextScanAtMs = -Infinity

  async answer(
    reader: PageReader,
    {
      person,
      limit,
      caller,
    }: { readonly person?: string; readonly limit: number; readonly caller: Caller },
    nowMs: number,
  ): Promise<WaitingAnswer> {
    const ranked = byUrgency(await this.#queueScan(reader), nowMs)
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

  #queueScan({ node, token = '' }: PageReader): Promise<readonly WaitingChange[]> {
    const queued = this.#queued.get(token)
    if (queued !== undefined) return queued
    const scan = this.#latest.then(async () => {
      const waitMs = this.#nextScanAtMs - performance.now()
      if (waitMs > 0) await setTimeout(waitMs)
      this.#queued.delete(token)
      return this.#scan(node)
    })
    this.#queued.set(token, scan)
    // Keep the queue going after a failure. Only the requests that wait for this scan get its error.
    this.#latest = scan.catch(() => undefined)
    return scan
  }

  /** Scans all waiting changes. `limits.openChanges` in the genesis bounds their number. */
  async #scan(node: PageReader['node']): Promise<readonly WaitingChange[]> {
    let workedMs = 0
    const { value: changes } = await readInTurns(
      node,
      readForAll,
      function* (now: () => ConfigReads) {
        const found: WaitingChange[] = []
        for (let after: number | null = 0; after !== null;) {
          const beganMs = performance.now()
          const page: WaitingPage = now().waiting({ limit: changesInStep, after })
          workedMs += performance.now() - beganMs
          found.push(...page.changes)
          after = page.next
          yield 0
        }
        return found
      },
    )
    this.#nextScanAtMs =
      Math.max(this.#nextScanAtMs, performance.now() - savedMsMax) + workedMs / timeShare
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
