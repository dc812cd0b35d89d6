/** What waits for a person and what waits for others, the most urgent first. The page and the API both list this. */
import { setTimeout } from 'node:timers/promises'
import { pushAll } from '../../../base/lists.js'
import type { ConfigReads, NodePort } from '../../node/ports/index.js'
import type { RolloutWait, WaitingChange, WaitingPage } from '../../../domain/queries/index.js'
import { readForAll, readInSlices } from './read-in-slices.js'
import { byUrgency, type Ranked } from './urgency.js'

export interface WaitingReader {
  /** The node, restricted to what this reader may see. */
  readonly node: Pick<NodePort, 'read' | 'present'>
  /** Readers with the same name see the same changes, and share a scan. Empty for an anonymous reader. */
  readonly name: string
}

interface Scanned {
  readonly changes: readonly WaitingChange[]
  /** For each active change that waits, what it waits for. */
  readonly rollouts: readonly (readonly RolloutWait[])[]
}

/** All ports of a node share its scans, and so their share of its time. */
const scansOf = new WeakMap<NodePort['present'], WaitingScans>()

export async function rankWaiting(
  reader: WaitingReader,
  person: string | undefined,
  nowMs: number,
): Promise<{
  readonly own: readonly Ranked[]
  readonly others: readonly Ranked[]
  readonly rollouts: readonly RolloutWait[]
}> {
  const scans = scansOf.get(reader.node.present) ?? new WaitingScans()
  scansOf.set(reader.node.present, scans)
  const isAmong = (people: readonly string[]): boolean =>
    person !== undefined && people.includes(person)
  const scanned = await scans.queueScan(reader)
  const changes = scanned.changes.map((change) =>
    isAmong(change.answerFrom)
      ? { ...change, needs: 'answer' as const, from: change.answerFrom }
      : change,
  )
  const ranked = byUrgency(changes, nowMs)
  return {
    own: ranked.filter(({ change }) => isAmong(change.from)),
    others: ranked.filter(({ change }) => !isAmong(change.from)),
    rollouts: scanned.rollouts
      .flatMap((waits) => waits.find(({ from }) => isAmong(from)) ?? [])
      .sort((a, b) => Number(isStop(b)) - Number(isStop(a)) || a.openedIndex - b.openedIndex),
  }
}

/** A request to stop a change is urgent, because the change goes on meanwhile. */
export const isStop = ({ needs }: RolloutWait): boolean => needs === 'rollback' || needs === 'pause'

const changesInStep = 2
/** Scans of the waiting changes take at most this share of the node's time, however many pages are open. */
const timeShare = 0.2
/** Unused scan time is saved up to this limit, so that a newly opened page does not have to wait. */
const savedMsMax = 10_000

class WaitingScans {
  /**
   * Scans that have not started yet, by the reader's name. A request never joins a running scan, which may have missed
   * what the reader has just done.
   */
  readonly #queued = new Map<string, Promise<Scanned>>()
  #latest: Promise<unknown> = Promise.resolve()
  #nextScanAtMs = -Infinity

  queueScan({ node, name }: WaitingReader): Promise<Scanned> {
    const queued = this.#queued.get(name)
    if (queued !== undefined) return queued
    const scan = this.#latest.then(async () => {
      const waitMs = this.#nextScanAtMs - performance.now()
      if (waitMs > 0) await setTimeout(waitMs)
      this.#queued.delete(name)
      return this.#scan(node)
    })
    this.#queued.set(name, scan)
    // Keep the queue going after a failure. Only the requests that wait for this scan get its error.
    this.#latest = scan.catch(() => undefined)
    return scan
  }

  /** Scans all waiting changes. `limits.openChanges` in the genesis bounds their number. */
  async #scan(node: WaitingReader['node']): Promise<Scanned> {
    let workedMs = 0
    const { value: scanned } = await readInSlices(
      node,
      readForAll,
      function* (now: () => ConfigReads) {
        const found: WaitingChange[] = []
        for (let after: number | null = 0; after !== null;) {
          const beganMs = performance.now()
          const page: WaitingPage = now().waiting({ limit: changesInStep, after })
          workedMs += performance.now() - beganMs
          pushAll(found, page.changes)
          after = page.next
          yield 0
        }
        const rollouts: (readonly RolloutWait[])[] = []
        for (const changeId of now().steerable()) {
          const beganMs = performance.now()
          const waits = now().rolloutWaits(changeId)
          workedMs += performance.now() - beganMs
          if (waits.length > 0) rollouts.push(waits)
          yield 0
        }
        return { changes: found, rollouts }
      },
    )
    this.#nextScanAtMs =
      Math.max(this.#nextScanAtMs, performance.now() - savedMsMax) + workedMs / timeShare
    return scanned
  }
}
