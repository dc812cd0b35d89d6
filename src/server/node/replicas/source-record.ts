/** Counts how long the replicas of one change have been healthy, as far as this node has watched them (docs/guides/rollouts.md#promote-a-change). */
import type { Ms, ReplicaCounts, HealthRecord } from '../../../core/approval/index.js'
import { filterInSteps } from '../../../base/lists-in-steps.js'
import { maxOf } from '../../../base/lists.js'
import type { Steps } from '../../../base/steps.js'
import {
  allOf,
  countingReporters,
  reportersOf,
  progressOfReplicas,
  type KnownReplica,
  type Reach,
} from '../../../domain/rollouts/index.js'
import type { MachineReads, RecordedSource } from '../../../domain/queries/index.js'

export interface SourceSight {
  /** `behind`: too few replicas run the values, and not because they fail. */
  readonly units: 'well' | 'unwell' | 'behind' | 'absent'
  readonly counts: ReplicaCounts
}

export function* lookAtReplicas(
  { reports, change: { delivery }, revision }: RecordedSource,
  reach: Reach,
  replicas: readonly KnownReplica[],
  reads: Pick<MachineReads, 'get'>,
): Steps<SourceSight> {
  const readers = yield* filterInSteps(
    yield* progressOfReplicas(reach, replicas),
    ({ unit, state }) => {
      if (state === 'elsewhere' || unit.isReplaced === true) return false
      if (unit.problem === undefined)
        return unit.presence === 'reporting' || unit.presence === 'unknown'
      // A replica that failed on earlier values, and never got these, says nothing about them.
      return (
        Math.max(unit.revision, unit.problem.revision) >= revision ||
        unit.problem.kind !== 'failing'
      )
    },
  )
  const history = { changes: [], revisionAt: (time: Ms) => reach.loggedAt(time) }
  const criteria = { delivery, applied: reports.applied, history }
  const isCounting = countingReporters(reads, reports)
  const reporters = yield* reportersOf(readers, isCounting, criteria)
  const count = (some: readonly (typeof readers)[number][]): ReplicaCounts => {
    // A replica that a rolled-back change never reached has had the restored values all along.
    const others = some.filter(
      ({ state, unit }) =>
        unit.isSettling ?? (state !== 'applied' && (state !== 'unreached' || unit.problem)),
    )
    const failed = others.filter(({ unit }) => unit.problem !== undefined).length
    return { reached: some.length, applied: some.length - others.length, failed }
  }
  const each = reporters.map(count)
  const counts = count(allOf(reporters))
  const isShort = (good: number, all: number): boolean => good * 100 < all * reports.applied
  if (each.some(({ reached, failed }) => isShort(reached - failed, reached)))
    return { units: 'unwell', counts }
  if (each.some(({ reached, applied }) => isShort(applied, reached)))
    return { units: 'behind', counts }
  if (counts.reached > 0) return { units: 'well', counts }
  // Replicas that are still down from earlier values have not tried these, and are no absent service either.
  const { length: down } = yield* filterInSteps(
    replicas,
    (replica) =>
      replica.problem !== undefined &&
      replica.presence !== 'left' &&
      replica.isReplaced !== true &&
      isCounting(replica),
  )
  return down === 0
    ? { units: 'absent', counts }
    : { units: 'behind', counts: { ...counts, reached: down } }
}

/** After a failure the replicas must be healthy for this long in a row, so that a crash loop collects no time. */
const recoveryMsMax = 60_000

export class SourceRecord {
  record: HealthRecord
  #last: SourceSight['units'] | undefined
  #recoveredMs = 0

  constructor(record: HealthRecord) {
    this.record = record
  }

  /** Time counts only between two sights that agree. */
  add(units: SourceSight['units'], passedMs: Ms, { needsUnit, timesMs }: RecordedSource): void {
    const { record } = this
    const ms = units === this.#last ? passedMs : 0
    this.#last = units
    if (units === 'unwell') {
      this.record = { ...record, units, unwellMs: record.unwellMs + this.#recoveredMs + ms }
      this.#recoveredMs = 0
    } else if (record.units === 'well') {
      const counts = units === 'well' || (units === 'absent' && !needsUnit)
      if (counts) this.record = { ...record, wellMs: record.wellMs + ms }
    } else if (units === 'well') {
      // Only healthy replicas end a failure. It is not over because the failed ones are forgotten.
      this.#recoveredMs += ms
      if (this.#recoveredMs < Math.min(recoveryMsMax, maxOf(timesMs))) return
      this.record = { ...record, units, wellMs: record.wellMs + this.#recoveredMs }
      this.#recoveredMs = 0
    }
  }
}
