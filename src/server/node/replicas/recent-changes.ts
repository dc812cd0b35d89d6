/** The changes that reports of replicas are compared with, and when this node applied them. */
import type { Hex16 } from '../../../core/approval/index.js'
import { maxOf } from '../../../base/lists.js'
import { paced } from '../../../base/pacing.js'
import type { Steps } from '../../../base/steps.js'
import { Reach, type History } from '../../../domain/rollouts/index.js'
import type { DeliveredChange, MachineReads } from '../../../domain/queries/index.js'
import type { MachineEvent } from '../../../core/state-machine/index.js'

export interface RecentChange extends DeliveredChange {
  readonly reach: Reach
}

/** The times of this many deliveries are remembered. */
const deliveriesMax = 1000
const deliveringEvents: readonly MachineEvent['kind'][] = ['activated', 'staged', 'selected']

export class RecentChanges {
  readonly #reads: Pick<MachineReads, 'deliveries'>
  readonly #times: { readonly atMs: number; readonly index: number }[] = []
  #changes: readonly RecentChange[] = []
  #isOutdated = true

  constructor(reads: Pick<MachineReads, 'deliveries'>) {
    this.#reads = reads
  }

  applied(events: readonly MachineEvent[], index: number, atMs: number): void {
    if (events.some(({ kind }) => kind !== 'certified')) this.#isOutdated = true
    if (!events.some(({ kind }) => deliveringEvents.includes(kind))) return
    if (this.#times.push({ atMs, index }) > deliveriesMax) this.#times.shift()
  }

  readonly revisionAt: History['revisionAt'] = (time) =>
    this.#times.findLast(({ atMs }) => atMs <= time)?.index ?? this.#loggedRevisionAt(time)

  /** Log time stands in for what was applied before this node started, so that a restart excuses no silence. */
  #loggedRevisionAt(time: number): number {
    const firstHeard = this.#times[0]?.index
    return maxOf([0, ...this.#changes.map(({ reach }) => reach.loggedAt(time, firstHeard))])
  }

  *read(): Steps<readonly RecentChange[]> {
    if (!this.#isOutdated) return this.#changes
    const delivered = yield* paced(() => this.#reads.deliveries())
    const known = new Map<Hex16, Reach>(this.#changes.map((one) => [one.changeId, one.reach]))
    this.#changes = delivered.map((change) => {
      const { changeId, delivery, paths, overwritten, addsValues, rollback } = change
      const now = {
        delivery,
        paths,
        overwritten,
        addsValues,
        rolledBackAt: rollback?.index,
        restored: rollback?.paths,
        isEnd: rollback?.isEnd,
      }
      const before = known.get(changeId)
      return { ...change, reach: before?.isCurrent(now) === true ? before : new Reach(now) }
    })
    this.#isOutdated = false
    return this.#changes
  }

  /** Call it if the state may have changed without events, as by a snapshot. */
  outdate(): void {
    this.#isOutdated = true
  }
}
