/** Decides which failures of units are evidence against a change, and remembers why the others are not. */
import type { Ms } from '../../approval/index.js'
import { filterInSteps, groupInSteps } from '../../base/lists-in-steps.js'
import { paced } from '../../base/pacing.js'
import type { Steps } from '../../base/steps.js'
import {
  allOf,
  countsAgainst,
  failsAlike,
  firstHarmOf,
  hasRunWell,
  isControl,
  isFailing,
  isIsolatedLoss,
  isLost,
  isOutweighed,
  recoveredWithinMs,
  unitForgottenAfterMs,
  reportedServiceOf,
  serviceOf,
  suspectsOf,
  type Documents,
  type Doubt,
  type Failure,
  type History,
  type OutsideCause,
  type Reach,
  type Register,
  type Reporters,
  type Standing,
} from '../../incidents/index.js'

/** Units that fail for one reason have all said so within this time: a check, its repeats, and a report. */
const reportedWithinMs = 4000
/** A failure this soon after a unit took the change is no coincidence. */
const atOnceMs = 500
/** Callers may fail for this long while a service restarts with a good change. */
const restartMs = 10_000
/** A service that lives this long has at least started with its first values. */
const startedMs = 3000
/** A busy cluster always has a later change, so one that no document connects with the failure excuses it only this long. */
const coincidenceMsMax = 60_000
/** How long the failure of one unrelated service holds a stage. */
const strangerMsMax = 120_000

export interface Circumstances {
  readonly nowMs: Ms
  readonly listensSince: Ms
  readonly history: History
  readonly reads: Documents
  readonly outsideCauses: ReadonlyMap<string, OutsideCause>
}

/** One change's doubts. */
export class Doubts {
  /** Why the latest failures were not counted. */
  current: readonly Doubt[] = []
  /** For each service, when a shared cause of its failures was last seen. */
  readonly #shared = new Map<string, { readonly doubt: Doubt; readonly atMs: Ms }>()

  add(kind: Doubt['kind']): void {
    this.current = [...this.current, { kind, changeIds: [] }]
  }

  /** Returns the failure without the units that something else explains, or null if none is left. */
  *weigh(
    reach: Reach,
    failure: Failure | null,
    reporters: Reporters,
    circumstances: Circumstances,
  ): Steps<Failure | null> {
    const { nowMs, history } = circumstances
    for (const [key, { atMs }] of this.#shared)
      if (nowMs > atMs + 2 * unitForgottenAfterMs) this.#shared.delete(key)
    const readers = yield* filterInSteps(allOf(reporters), ({ state }) => state !== 'elsewhere')
    // Units that are too few for a rollback are looked at too, because people want to know of them.
    const suspected = yield* filterInSteps(readers, (one) => countsAgainst(one, history))
    const keyOf = ({ unit }: Standing): string => serviceOf(unit)
    const services = yield* groupInSteps(suspected.length === 0 ? [] : readers, keyOf)
    const doubts: Doubt[] = []
    const certain = new Set<string>()
    for (const [key, failed] of yield* groupInSteps(suspected, keyOf)) {
      const service = services.get(key) ?? []
      const doubt = yield* this.#doubtOf(key, { reach, service, failed }, circumstances)
      if (doubt !== undefined) doubts.push(doubt)
      else if (!isTooEarly(service, failed, nowMs)) certain.add(key)
      yield 0
    }
    this.current = doubts
    const failed = yield* filterInSteps(failure?.failed ?? [], (one) => certain.has(keyOf(one)))
    return failure === null || failed.length === 0 ? null : { ...failure, failed }
  }

  *#doubtOf(key: string, seen: Seen, circumstances: Circumstances): Steps<Doubt | undefined> {
    const { reach, service, failed } = seen
    const { nowMs, history } = circumstances
    // A unit that fails again after another change's rollback is asked about each of its suspects in turn.
    const [first] = failed
    if (first === undefined || suspectsOf(first.unit, history).length > 0) return undefined
    const doubt = yield* sharedCauseOf(seen, circumstances)
    if (doubt !== undefined) this.#shared.set(key, { doubt, atMs: nowMs })
    const shared = this.#shared.get(key)
    if (shared !== undefined && firstHarmOf(failed) <= shared.atMs) {
      // Only a unit that goes on failing after the others have recovered does worse than they.
      if (failed.every(({ unit }) => unit.heardAt <= shared.atMs + recoveredWithinMs))
        return shared.doubt
    }
    const { moves, stages } = reach.change.delivery
    const isEverywhere = moves.length >= (stages?.length ?? 1)
    if (isEverywhere && isIsolatedLoss(service, failed)) return { kind: 'lost', changeIds: [] }
    const isProven = isEverywhere && failed.every(({ unit }) => hasRunWell(unit))
    if (isProven && (yield* setsSecret(reach, circumstances)))
      return { kind: 'secret', changeIds: [] }
    return hasNoBefore(failed, circumstances) ? { kind: 'new', changeIds: [] } : undefined
  }
}

interface Seen {
  readonly reach: Reach
  readonly service: readonly Standing[]
  readonly failed: readonly Standing[]
}

function* sharedCauseOf(
  { reach, service, failed }: Seen,
  { outsideCauses, nowMs }: Circumstances,
): Steps<Doubt | undefined> {
  const cause = failed[0] && outsideCauses.get(reportedServiceOf(failed[0].unit))
  const others = (cause?.changes ?? []).filter((one) => one !== reach)
  const changeIds = others.map(({ change }) => change.delivery.changeId)
  if (yield* failsAlike(service, failed)) return { kind: 'alike', changeIds }
  const isCompared = service.some((one) => isControl(one) && !isFailing(one.unit))
  if (isCompared || !failed.every(({ unit }) => hasRunWell(unit))) return undefined
  const isLikely =
    (cause?.called.length ?? 0) > 0 ||
    others.some(({ change }) => change.rolledBackAt !== undefined) ||
    nowMs < firstHarmOf(failed) + coincidenceMsMax
  if (changeIds.length > 0 && isLikely) return { kind: 'later-change', changeIds }
  return cause?.isCalleeDown === true ? { kind: 'callee', changeIds } : undefined
}

/** A secret that has worked seldom stops working, but the one before it is retired soon. */
function* setsSecret({ change }: Reach, { reads }: Circumstances): Steps<boolean> {
  for (const path of change.paths) {
    if ((yield* paced(() => reads.get(path, 'tree')))?.content.kind === 'sealed') return true
    yield 0
  }
  return false
}

/** A unit that was healthy with the change may only be the first to notice an accident. */
function isTooEarly(service: readonly Standing[], failed: readonly Standing[], nowMs: Ms): boolean {
  if (nowMs >= firstHarmOf(failed) + reportedWithinMs) return false
  if (failed.some(({ unit }) => (unit.trouble?.healthyMs ?? 0) < atOnceMs)) return false
  return service.some(isControl) || failed.every(({ unit }) => hasRunWell(unit) && !isLost(unit))
}

/** True for a service that has started well with the change, and that never ran without it while this node listened. */
function hasNoBefore(
  failed: readonly Standing[],
  { history, listensSince }: Circumstances,
): boolean {
  const unheardUpTo = history.revisionAt(listensSince)
  return failed.every(({ at = 0, unit: { trouble } }) => {
    if (trouble === undefined || at <= unheardUpTo || trouble.earliestRevision < at) return false
    return trouble.healthyMs >= startedMs
  })
}

/** Returns the services that do not read the change, and of which half have failed since just after it went out. */
export function callersHarmedBy(
  reach: Reach,
  { outsideCauses }: Pick<Circumstances, 'outsideCauses'>,
): readonly OutsideCause[] {
  return [...outsideCauses.values()].filter(
    ({ failed, units, changes }) =>
      changes.includes(reach) &&
      2 * failed.filter((one) => !isLost(one)).length >= units &&
      !failed.some((one) => reach.isReadBy(one)),
  )
}

/** Only an approved document makes one service a witness against another's change, and only against a sole suspect. */
export function failureOfCallers(
  callers: readonly OutsideCause[],
  reporters: Reporters,
  nowMs: Ms,
): Failure | null {
  const witnesses = callers.filter(
    ({ changes, called, since }) =>
      changes.length === 1 && called.length === 1 && nowMs >= since + restartMs,
  )
  const isRestarting = ({ state, unit, at }: Standing): boolean =>
    at !== undefined && (state === 'pending' || nowMs < unit.revisionSince + restartMs)
  if (witnesses.length === 0 || allOf(reporters).some(isRestarting)) return null
  const reached = witnesses.reduce((sum, { units }) => sum + units, 0)
  return { failed: failedOf(witnesses), reached, restsOnSilence: false, isOfCallers: true }
}

/** One service that no document connects with the change holds its stage only long enough for people to pause it. */
export function* isHeldBy(
  callers: readonly OutsideCause[],
  reach: Reach,
  reporters: Reporters,
  { nowMs, reads }: { readonly nowMs: Ms; readonly reads: Register },
): Steps<boolean> {
  if (callers.some(({ called, since }) => called.includes(reach) || nowMs < since + strangerMsMax))
    return true
  return callers.length > 0 && !(yield* isOutweighed(failedOf(callers), reach, reporters, reads))
}

function failedOf(callers: readonly OutsideCause[]): readonly Standing[] {
  return allOf(
    callers.map(({ failed }) =>
      failed.map((unit) => ({ unit, at: undefined, state: unit.problem?.kind ?? 'failing' })),
    ),
  )
}
