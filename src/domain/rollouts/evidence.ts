/**
 * Says whether the failures of one service are evidence against a change (docs/reference/unit-reports.md). There are two kinds of
 * evidence. Anything else is a doubt, about which people decide.
 */
import type { Ms } from '../../core/approval/index.js'
import { minOf } from '../../base/lists.js'
import {
  endedRunsOf,
  failedWithOf,
  firstHarmOf,
  harmedAtOf,
  hasRunWell,
  isControl,
  isDown,
  isFailing,
  isLost,
  togetherMs,
  troubleOf,
} from './accidents.js'
import type { History } from './blame.js'
import { isTakingTurn } from './own-labels.js'
import { provenMs } from './services.js'
import type { Standing } from './standing.js'
import type { Doubt, KnownUnit } from './types.js'

/** Units that fail for one reason have all said so within this time: a check, its repeats, and a report. */
const reportedWithinMs = 4000
/** A failure this soon after a unit took the change is no coincidence. */
const atOnceMs = 500
/** A restart or a failover of something that the units call is usually over by then. */
const lastingMs = 60_000
/** Two crashes may be two accidents. */
const relapsesMin = 2
/** In a large fleet, some unit is always failing. */
const unwellShareMax = 1 / 10

export interface Observation {
  /** The readers of the change in one service. */
  readonly service: readonly Standing[]
  /** Those of them whose problem came after it. */
  readonly failed: readonly Standing[]
  /** The units of all services that are healthy with it. */
  readonly healthyAnywhere: number
  /** True if another service that reads the change is running. */
  readonly isShared: boolean
  readonly isLastStage: boolean
  /** True for a secret, a choice or an emergency. One that has run well needs no finding. */
  readonly isTrusted: boolean
  /** Another suspect, if the nodes know of one. */
  readonly otherCause: 'later-change' | 'callee' | undefined
  readonly history: History
  readonly nowMs: Ms
}

/**
 * `sudden` is the evidence while a change goes out, and `lasting` that after it has run well. `early` means that the
 * other units have not had the time to say how they do.
 */
export type Finding = 'sudden' | 'lasting' | 'early' | Doubt['kind']

export function findingOf(seen: Observation): Finding {
  const { service, failed, isTrusted, nowMs } = seen
  if (isNewcomer(seen)) return 'new'
  const harmedAt = firstHarmOf(failed)
  const isProven = hadRunWell(service, harmedAt)
  const found = whileItGoesOut(seen, isProven) ?? afterItRanWell(seen)
  if (found !== 'sudden' || failed.length === service.length) return found
  const isAtOnce = failed.some(({ unit }) => (unit.trouble?.healthyMs ?? 0) < atOnceMs)
  const mayBeShared =
    failed.every(({ unit }) => isDown(unit)) && (!isAtOnce || isProven || isTrusted)
  return mayBeShared && nowMs < harmedAt + reportedWithinMs ? 'early' : found
}

/**
 * True for a service that shares values, and has never run without the change. It may lack its own values, or the key
 * of an older secret. A rollback would not help it, and would take values from the services that run.
 */
function isNewcomer({ service, isShared, history }: Observation): boolean {
  const hasSeveralPrefixes = ({ unit }: Standing): boolean =>
    unit.reads.filter((read) => read.endsWith('/')).length > 1
  const hasRunWithout = ({ at = Infinity, unit }: Standing): boolean => {
    const trouble = troubleOf(unit)
    if (trouble !== undefined) return trouble.earliestRevision > 0 && trouble.earliestRevision < at
    return unit.revision > 0 && history.revisionAt(unit.startedAt) < at
  }
  return (isShared || service.every(hasSeveralPrefixes)) && !service.some(hasRunWithout)
}

/** Units with it fail or refuse it, and those without it are healthy. If there are none, a unit fails as it takes it. */
function whileItGoesOut(seen: Observation, isProven: boolean): Finding | undefined {
  const { service, failed, isLastStage, history } = seen
  const from = firstHarmOf(failed) - togetherMs
  // A unit that is still starting, or that has long been broken, shows nothing.
  const controls = service
    .filter(isControl)
    .filter(({ unit }) => (isFailing(unit) ? harmedAtOf(unit) >= from : unit.revision > 0))
  const isGoingOut = controls.length > 0 || !isProven
  // A unit that refuses it is itself well without it.
  const refuses = ({ at = 0, unit }: Standing): boolean =>
    !isDown(unit) && (isGoingOut || history.revisionAt(unit.startedAt) < at)
  if (failed.some(refuses)) return 'sudden'
  const { length: unwell } = controls.filter(({ unit }) => isFailing(unit))
  if (unwell > controls.length * unwellShareMax) return 'alike'

  // In the last stage, the units that are healthy with it outweigh one that vanishes or is new, and fewer that fail late.
  const { length: well } = service.filter(
    (one) =>
      isLastStage && (isHealthyWith(one) || (isTakingTurn(one.unit) && !isFailing(one.unit))),
  )
  const witnesses = failed.filter(
    (one) =>
      well === 0 ||
      (!isLost(one.unit) && (failsLate(one) ? failed.length > well : hasTakenIt(one))),
  )
  if (controls.length > 0) return witnesses.length > 0 ? 'sudden' : undefined
  // Some programs take a change by a restart, so the first ones to run it need not have run before.
  const takesIt = (one: Standing): boolean => hasTakenIt(one) || (!isProven && ranWithout(one))
  return witnesses.some(takesIt) && !failed.some(failsLate) ? 'sudden' : undefined
}

/** Most of the units that ran it well fail, and go on failing. One that has only vanished says nothing. */
function afterItRanWell({
  service,
  failed,
  healthyAnywhere: well,
  otherCause,
  nowMs,
}: Observation): Finding {
  const present = service.filter((one) => !isControl(one) && !one.unit.isReplaced)
  // A run that has crashed stands for its successor with a new name, until that one has lasted.
  const heirs = present.filter(({ unit }) => unit.isSettling === true && !isFailing(unit))
  const replaced = failed
    .filter(({ unit }) => unit.isReplaced)
    .sort((a, b) => b.unit.heardAt - a.unit.heardAt)
  const having = [...present, ...replaced.slice(0, heirs.length)]
  const failing = having.filter(
    (one) =>
      keepsCrashing(one) ||
      (isFailing(one.unit) && !isLost(one.unit) && (failsLate(one) || hasTakenIt(one))),
  )
  if (!failed.some(ranWithout)) return 'new'
  if (failing.length <= well) return 'few'
  if (otherCause !== undefined) return otherCause
  const lasting = failing.filter(
    (one) => keepsCrashing(one) || failingMsOf(one.unit, nowMs) >= lastingMs,
  )
  return 2 * lasting.length > failing.length + well ? 'lasting' : 'brief'
}

export const isHealthyWith = (one: Standing): boolean =>
  one.state === 'applied' && !one.unit.isSettling && !isFailing(one.unit) && !keepsCrashing(one)

/** A unit with a leak looks well for minutes between its crashes. */
function keepsCrashing({ at = Infinity, unit }: Standing): boolean {
  const { first, relapses = 0 } = unit.follows ?? {}
  return relapses >= relapsesMin && (first?.revision ?? 0) >= at
}

const failsLate = ({ at = Infinity, unit }: Standing): boolean =>
  hasRunWell(unit) && failedWithOf(unit) >= at

/** Without its first values, a service could not even start. */
const ranWithout = ({ at = 0, unit }: Standing): boolean =>
  (troubleOf(unit)?.earliestRevision ?? 0) < at

/** True if the unit had run other values before. One that dies of a change may never say that it got it. */
function hasTakenIt({ at = 0, unit }: Standing): boolean {
  const revision = failedWithOf(unit)
  return troubleOf(unit)?.hasTakenChange === true || (revision > 0 && revision < at)
}

/** True if one of these units, also one that is gone, had run the change well by that time. */
export function hadRunWell(service: readonly Standing[], atMs: Ms): boolean {
  const firstAt = minOf(service.map(({ at = Infinity }) => at))
  return service.some((one) => {
    const { at = Infinity, unit } = one
    if (isHealthyWith(one) && unit.revisionSince + provenMs <= atMs) return true
    return [unit, ...endedRunsOf(unit)].some(
      (run) =>
        failsLate({ ...one, unit: run }) ||
        (failedWithOf(run) >= at && provenRevisionOf(run) >= firstAt),
    )
  })
}

/** A node that has not listened for long knows only `wellRevision`. */
function provenRevisionOf(unit: KnownUnit): number {
  const { provenRevision = 0, wellRevision = 0 } = troubleOf(unit) ?? {}
  return Math.max(provenRevision, wellRevision)
}

/** A unit that has been started again may be well, so only the time up to its last crash counts. */
function failingMsOf(unit: KnownUnit, nowMs: Ms): number {
  const last = unit.trouble ?? unit.follows ?? endedRunsOf(unit).at(-1)?.trouble
  const isStillDown = isDown(unit) && !unit.isReplaced && unit.problem?.kind !== 'died'
  const lastMs = Math.max(last?.lastAt ?? 0, unit.problem?.since ?? 0)
  return (isStillDown ? nowMs : lastMs) - harmedAtOf(unit)
}
