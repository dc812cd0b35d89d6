/**
 * Evaluates a change by its replicas. Each reporter's replicas are counted on their own, so that replicas which one reporter invents
 * cannot outvote those of another.
 */
import type { Delivery, Id, Ms, Revision, ReplicaCounts } from '../../core/approval/index.js'
import { filterInSteps, groupInSteps } from '../../base/lists-in-steps.js'
import { pushAll } from '../../base/lists.js'
import { mapInSteps, type Steps } from '../../base/steps.js'
import { withFields } from '../../base/with-fields.js'
import { harmedAtOf, isFailing, isJob, isLost } from './accidents.js'
import {
  countsAgainst,
  isGoneBefore,
  isProblemOlder,
  lackedFirstValues,
  type History,
} from './blame.js'
import { hasLabels, isAwaitingTurn, roleOf, serviceOf } from './known-replica.js'
import { withPlaces } from './places.js'
import type { KnownReporter } from './reporters.js'
import type { ServiceRequests } from './requests/types.js'
import { isReached, type ReplicaProgress } from './replica-progress.js'
import type { KnownReplica } from './types.js'

/** The standings of each reporter's replicas, one list for each of its services. */
export type Reporters = readonly (readonly ReplicaProgress[])[]

/** Returns the standings of all reporters. With a large fleet, `flat` would take too long for one step. */
export function allOf(reporters: Reporters): readonly ReplicaProgress[] {
  const all: ReplicaProgress[] = []
  for (const own of reporters) pushAll(all, own)
  return all
}

/** Returns those of each reporter's standings that pass the test. */
export function* filterEach(
  reporters: Reporters,
  isKept: (one: ReplicaProgress) => boolean,
): Steps<Reporters> {
  const kept: ReplicaProgress[][] = []
  for (const own of reporters) {
    kept.push(yield* filterInSteps(own, isKept))
    yield 0
  }
  return kept
}

export interface Criteria {
  readonly delivery: Delivery
  /** The percentage of a reporter's replicas that must have applied the change. */
  readonly applied: number
  readonly history: History
}

/**
 * Groups the replicas of the reporters that count. Replicas that were no longer heard before the change was activated are left
 * out: they are gone, and say nothing about it. So are those that have been replaced, unless the change is to blame,
 * or they have failed without it meanwhile.
 */
export function* reportersOf(
  standings: readonly ReplicaProgress[],
  counts: (reporter: KnownReporter) => boolean,
  { delivery, history }: Criteria,
): Steps<Reporters> {
  const activatedAt = delivery.moves[0]?.index ?? 0
  const present = yield* filterInSteps(standings, (one) => {
    const { unit } = one
    if (unit.presence === 'unreporting' || isGoneBefore(unit, activatedAt, history)) return false
    if (unit.isReplaced !== true || countsAgainst(one, history)) return true
    return one.state === 'unreached' && history.revisionAt(harmedAtOf(unit)) >= activatedAt
  })
  const hasOtherCause = (one: ReplicaProgress): boolean =>
    one.unit.isReplaced === true ||
    isProblemOlder(one, history) ||
    (isReached(one) && lackedFirstValues(one.unit, history))
  // A replica that has fallen silent since then is waited for, so that a stage cannot pass because reports have stopped.
  const marked = (one: ReplicaProgress): ReplicaProgress =>
    one.state !== 'silent' && hasOtherCause(one) && !countsAgainst(one, history)
      ? withFields(one, { hasOlderProblem: true })
      : one
  const reporters: ReplicaProgress[][] = []
  for (const [signer, all] of yield* groupInSteps(present, ({ unit }) => unit.signer)) {
    for (const [person, own] of yield* groupInSteps(all, ({ unit }) => unit.person)) {
      yield 0
      if (!counts({ signer, person })) continue
      const services = yield* groupInSteps(
        own,
        ({ state, unit }) => state !== 'elsewhere' && roleOf(unit),
      )
      for (const service of services.values()) {
        reporters.push(yield* mapInSteps(yield* withPlaces(service, delivery, history), marked))
      }
    }
  }
  return reporters
}

/** True for a reached replica whose state says something about the change. */
export const isEvidence = (one: ReplicaProgress): boolean =>
  isReached(one) && one.hasOlderProblem !== true

export function countsOf(standings: readonly ReplicaProgress[]): ReplicaCounts {
  const counts = { reached: 0, applied: 0, failed: 0 }
  for (const standing of standings) {
    if (!isReached(standing)) continue
    counts.reached += 1
    if (standing.state === 'applied') counts.applied += 1
    if (standing.state === standing.unit.problem?.kind) counts.failed += 1
  }
  return counts
}

export interface StageFailure {
  /** The replicas whose problem counts against the change, of the reporters that have too many of them. */
  readonly failed: readonly ReplicaProgress[]
  /** How many replicas of those reporters the change has reached. */
  readonly reached: number
  /** True if it would be no failure without the silent replicas. */
  readonly restsOnSilence: boolean
  /** Set if it rests on these. `failed` then has all replicas of that service with the change. */
  readonly requests?: ServiceRequests
}

/** Returns null unless more of some reporter's reached replicas have failed than the rule allows. */
export function* failureOf(
  reporters: Reporters,
  { applied, history }: Criteria,
): Steps<StageFailure | null> {
  const failures: StageFailure[] = []
  for (const own of reporters) {
    yield 0
    const evidence = own.filter((one) => isEvidence(one) && !isAwaitingTurn(one.unit, one.at ?? 0))
    const blamed = yield* filterInSteps(evidence, (one) => countsAgainst(one, history))
    if (blamed.length === 0) continue
    const reached = evidence.length
    const isTooMany = ({ length }: readonly ReplicaProgress[]): boolean =>
      !isEnough(reached - length, reached, applied)
    const failed = yield* filterInSteps(blamed, isTelling(reporters, blamed, reached))
    if (!isTooMany(failed)) continue
    const restsOnSilence = !isTooMany(failed.filter(({ state }) => state !== 'silent'))
    failures.push({ failed, reached, restsOnSilence })
  }
  if (failures.length === 0) return null
  return {
    failed: allOf(failures.map(({ failed }) => failed)),
    reached: failures.reduce((sum, { reached }) => sum + reached, 0),
    restsOnSilence: failures.every(({ restsOnSilence }) => restsOnSilence),
  }
}

/** Silence and death tell nothing about the change if they are at least half as common among the replicas without it. */
function isTelling(
  reporters: Reporters,
  blamed: readonly ReplicaProgress[],
  reached: number,
): (standing: ReplicaProgress) => boolean {
  const isGone = ({ unit }: ReplicaProgress): boolean =>
    unit.problem?.kind === 'silent' || unit.problem?.kind === 'died'
  const lost = blamed.filter(isGone)
  const since = lost.reduce((first, { unit }) => Math.min(first, missedAt(unit)), Infinity)
  if (lost.length === 0) return () => true
  // A network failure also silences the reporter's other services.
  const own = reporters.filter((service) => keysOf(service).join() === keysOf(lost).join())
  const others = allOf(own).filter(({ at, unit }) => at === undefined && !unit.isReplaced)
  // A replica that has not been heard since then may be about to pass its own limit of silence.
  const alike = others.filter((one) => isGone(one) || one.unit.heardAt < since)
  const isCommon = alike.length > 0 && 2 * alike.length * reached >= lost.length * others.length
  return (standing) => !isCommon || !isGone(standing)
}

/** One report may be lost by chance, so a silent replica is missed from its second missing report on. */
function missedAt({ problem, heardAt }: KnownReplica): Ms {
  if (problem?.kind !== 'silent') return problem?.since ?? Infinity
  return problem.since + Math.max(0, problem.since - heardAt)
}

export const isEnough = (good: number, all: number, percent: number): boolean =>
  good * 100 >= all * percent

/** Returns the replicas that the current stage has added, or that have its labels, except those with an older problem. */
function replicasOfStage(reporters: Reporters, delivery: Delivery): Steps<Reporters> {
  const stage = delivery.stages?.[delivery.moves.length - 1]
  const begunAt: Revision = delivery.moves.at(-1)?.index ?? 0
  const isOfStage = ({ at = 0, unit }: ReplicaProgress): boolean =>
    stage === undefined || 'share' in stage ? at >= begunAt : hasLabels(unit, stage.labels)
  return filterEach(reporters, (one) => isEvidence(one) && isOfStage(one))
}

/** True for a reader that a later selection may add. One that has fallen silent is waited for. */
function isAwaited({ at, state, hasOlderProblem, unit: { problem } }: ReplicaProgress): boolean {
  if (state === 'elsewhere' || at !== undefined || hasOlderProblem) return false
  return problem === undefined || problem.kind === 'silent'
}

const keysOf = (own: readonly ReplicaProgress[]): readonly Id[] =>
  own.slice(0, 1).flatMap(({ unit }) => [unit.signer, unit.person])

/**
 * If one key could have invented all the replicas that have the change, returns the readers that do not depend on that key.
 * A share stage needs one of them, so that no key passes it alone.
 */
export function* independentOf(
  reporters: Reporters,
  hasChange: (one: ReplicaProgress) => boolean = isEvidence,
): Steps<readonly ReplicaProgress[]> {
  const having = (yield* filterEach(reporters, hasChange)).filter(({ length }) => length > 0)
  const [first = [], ...others] = having.map(keysOf)
  const sole = first.filter((key) => others.every((keys) => keys.includes(key)))
  const independent = reporters.filter((own) => sole.some((key) => !keysOf(own).includes(key)))
  return allOf(yield* filterEach(independent, isAwaited))
}

const isShare = ({ stages, moves }: Delivery): boolean =>
  'share' in (stages?.[moves.length - 1] ?? {})

export const isHeir = ({ state }: ReplicaProgress): boolean => state === 'heir'

/** True if the current stage has no replica, or needs an heir or an independent one. */
export function* lacksReplica(reporters: Reporters, delivery: Delivery): Steps<boolean> {
  if ((yield* replicasOfStage(reporters, delivery)).every(({ length }) => length === 0)) return true
  if (reporters.some((own) => own.some(isHeir))) return true
  return isShare(delivery) && (yield* independentOf(reporters)).length > 0
}

/**
 * Returns what the current stage lacks, or null if its replicas have applied the change. Only replicas that were heard at
 * `heardSince` or later count as applied.
 */
export function* lackOf(
  reporters: Reporters,
  { delivery, applied }: Pick<Criteria, 'delivery' | 'applied'>,
  heardSince: Ms = -Infinity,
): Steps<string | null> {
  const ofStage = yield* replicasOfStage(reporters, delivery)
  const unproven = yield* findUnproven(reporters, delivery)
  const untried =
    unproven &&
    `no replica of ${unproven.readMode?.service ?? unproven.person} has been healthy with it, and some fail`
  if (ofStage.every(({ length }) => length === 0)) {
    // The stage has its replicas then, but they failed before they got it.
    if (untried !== undefined && isShare(delivery) && reporters.some((own) => own.some(isReached)))
      return untried
    const lack = yield* emptinessOf(reporters, delivery)
    if (lack !== null) return lack
  }
  for (const replicas of [...ofStage, ...(yield* filterEach(reporters, isEvidence))]) {
    const good = yield* filterInSteps(
      replicas,
      ({ state, unit }) => state === 'applied' && unit.heardAt >= heardSince,
    )
    if (isEnough(good.length, replicas.length, applied)) continue
    const person = replicas[0]?.unit.person ?? ''
    return `${good.length} of ${replicas.length} replicas of ${person} have applied it, and ${applied} % must${leftText(replicas)}`
  }
  if (untried !== undefined) return untried
  const others = isShare(delivery) ? yield* independentOf(reporters) : []
  if (others.length === 0) return null
  return `all its replicas depend on one key, so it needs one that does not: ${awaitedText(others)}`
}

/** Returns a replica of a service that fails, for whatever reason, and so cannot show that the change is safe for it. */
function* findUnproven(reporters: Reporters, delivery: Delivery): Steps<KnownReplica | undefined> {
  const isApplied = ({ state, unit }: ReplicaProgress): boolean =>
    state === 'applied' && !isFailing(unit)
  const fails = ({ state, unit }: ReplicaProgress): boolean =>
    state !== 'elsewhere' && isFailing(unit) && !isLost(unit) && !isJob(unit)
  const tried = yield* groupInSteps(yield* filterInSteps(allOf(reporters), isApplied), ({ unit }) =>
    roleOf(unit),
  )
  for (const own of (yield* groupInSteps(allOf(reporters), ({ unit }) =>
    serviceOf(unit),
  )).values()) {
    const failing = own.filter(fails)
    const { unit } = failing[0] ?? {}
    if (unit === undefined || own.some(isApplied)) continue
    // Each replica may have a key of its own.
    if (own.length === 1 && tried.has(roleOf(unit))) continue
    if (isShare(delivery) || failing.some(isReached)) return unit
    yield 0
  }
  return undefined
}

function leftText(replicas: readonly ReplicaProgress[]): string {
  const names = replicas.filter(({ state }) => state === 'left').map(({ unit }) => unit.unit)
  if (names.length === 0) return ''
  return `; ${names.slice(0, 3).join(', ')} stopped with it, and may have been harmed`
}

/** Returns since when half of each reporter's replicas in the stage have run. Others may have been restarted unseen. */
export function* runningSince(reporters: Reporters, delivery: Delivery): Steps<Ms> {
  let since = -Infinity
  for (const all of yield* replicasOfStage(reporters, delivery)) {
    const starts = Float64Array.from(all, ({ unit }) => unit.startedAt).sort()
    since = Math.max(since, starts[Math.ceil(all.length / 2) - 1] ?? -Infinity)
    yield 0
  }
  return since
}

function awaitedText(awaited: readonly ReplicaProgress[]): string {
  const isHeard = ({ unit }: ReplicaProgress): boolean =>
    unit.presence === 'reporting' && unit.problem === undefined
  if (awaited.some(isHeard)) return 'the nodes have not selected the replicas of this stage yet'
  const names = awaited.slice(0, 3).map(({ unit }) => unit.unit)
  return `the replicas that it could select are silent or out of contact, such as ${names.join(', ')}`
}

/** A share stage that adds nobody has its evidence only if the earlier stages have reached every healthy replica. */
function* emptinessOf(reporters: Reporters, { stages, moves }: Delivery): Steps<string | null> {
  const readers = yield* filterInSteps(allOf(reporters), ({ state }) => state !== 'elsewhere')
  if (readers.length === 0) return 'no replica that reads its paths reports with a key that counts'
  const stage = stages?.[moves.length - 1]
  if (stage !== undefined && 'labels' in stage) {
    const labels = stage.labels.map(({ name, value }) => `${name}=${value}`)
    const kind = readers.some(({ hasOlderProblem }) => hasOlderProblem) ? 'healthy' : 'reporting'
    return `no ${kind} replica has ${labels.join(' and ')}`
  }
  const awaited = yield* filterInSteps(readers, isAwaited)
  if (awaited.length > 0) return awaitedText(awaited)
  return readers.some(isEvidence) ? null : 'all its replicas had a problem before they got it'
}
