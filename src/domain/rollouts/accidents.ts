/** Tells the harm of a change from an accident that came during it, by comparing the units of one service. */
import type { Ms, Revision } from '../../core/approval/index.js'
import { isAwaitingTurn } from './known-unit.js'
import { provenMs, settleMsOf, triedRevisionOf } from './services.js'
import { keepsOldValues, type Standing } from './standing.js'
import type { KnownUnit, Trouble } from './types.js'

/** Failures that begin further apart than this have different causes. */
export const togetherMs = 30_000
/** Units that fail for one reason have all said so within this time: a check, its repeats, and a report. */
export const reportedWithinMs = 4000
/** When a cause is gone, some units take this much longer to recover than others. */
export const recoveredWithinMs = 60_000

/** Returns the runs in the unit's place that were stopped in quick succession, with its own if it has left. */
export const endedRunsOf = (unit: KnownUnit): readonly KnownUnit[] =>
  unit.presence === 'left' ? [...(unit.stops ?? []), unit] : (unit.stops ?? [])

/** True if the run has lived much longer than the one that was stopped before it. */
export function hasOutlived(
  { presence, revision, heardAt, revisionSince }: KnownUnit,
  last: Trouble,
): boolean {
  return presence !== 'left' && revision > 0 && heardAt - revisionSince > settleMsOf(last)
}

/** Returns the trouble with which a loop of clean exits or of stops by a probe began, while the loop lasts. */
export function loopOf(unit: KnownUnit): Trouble | undefined {
  if (unit.stops === undefined) return undefined
  const [first, ...later] = endedRunsOf(unit)
  const last = later.at(-1)?.trouble
  return last === undefined || hasOutlived(unit, last) ? undefined : first?.trouble
}

export const troubleOf = (unit: KnownUnit): Trouble | undefined =>
  loopOf(unit) ?? unit.trouble ?? (unit.isSettling && unit.follows)

export const failedWithOf = (unit: KnownUnit): Revision => troubleOf(unit)?.first.revision ?? 0

/** Returns the revisions with which the unit, or a run before it, has failed in its present trouble. */
export function triedRevisionsOf(unit: KnownUnit): readonly Revision[] {
  return [unit, ...endedRunsOf(unit)].flatMap((run) => {
    const trouble = troubleOf(run)
    return trouble ? [triedRevisionOf(trouble), ...trouble.revisions] : []
  })
}

export const hasRunWell = (unit: KnownUnit): boolean =>
  (troubleOf(unit)?.healthyMs ?? 0) >= provenMs

export const harmedAtOf = (unit: KnownUnit): Ms =>
  (troubleOf(unit)?.first ?? unit.problem)?.since ?? Infinity

export const firstHarmOf = (failed: readonly Standing[]): Ms =>
  failed.reduce((first, { unit }) => Math.min(first, harmedAtOf(unit)), Infinity)

/** A unit that refuses values still serves with its old ones. */
export const isDown = ({ problem }: KnownUnit): boolean =>
  problem !== undefined && !keepsOldValues(problem)

/** A unit in a loop of restarts has no problem just after each start. */
export const isFailing = (unit: KnownUnit): boolean =>
  isDown(unit) || loopOf(unit) !== undefined || (unit.isSettling && unit.follows) !== undefined

/** True if its last run has started, and has ended without a problem. */
export function isJob(unit: KnownUnit): boolean {
  const last = endedRunsOf(unit).at(-1)
  return last !== undefined && last.revision > 0 && (last.problem ?? unit.problem) === undefined
}

/** True for a unit that has vanished once without a word, as with its host. */
export function isLost(unit: KnownUnit): boolean {
  if (loopOf(unit) !== undefined) return false
  const trouble = troubleOf(unit)
  const { kind } = trouble?.first ?? unit.problem ?? {}
  return (kind === 'silent' || kind === 'died') && trouble?.isRepeated !== true
}

/** True for a reader that did not have the change: it is unreached, waits for its turn, or failed before it got it. */
export function isControl({ at, state, unit, hasOlderProblem }: Standing): boolean {
  if (state === 'elsewhere') return false
  return at === undefined || hasOlderProblem === true || isAwaitingTurn(unit, at)
}

/**
 * True if the failed units had run the change well, and at least as many still do. Hosts can be lost together, but two
 * units that fail or crash are a pattern.
 */
export function isIsolatedLoss(service: readonly Standing[], failed: readonly Standing[]): boolean {
  if (!failed.every(({ at = 0, unit }) => failedWithOf(unit) >= at)) return false
  const { length: healthy } = service.filter(
    ({ state, unit }) => state === 'applied' && !isFailing(unit),
  )
  const { length: failing } = failed.filter(({ unit }) => !isLost(unit))
  // A process that is back at once has not lost its host. Crashes add up, also if the first have been restarted.
  const crashed = service.filter(({ at = 0, unit }) => {
    const { kind = 'silent', revision = 0 } = (unit.trouble ?? unit.follows)?.first ?? {}
    return kind !== 'silent' && revision >= at && unit.presence !== 'left'
  })
  if (crashed.length > 1 && failed.some(({ unit }) => unit.trouble?.first.kind !== 'silent'))
    return false
  const isProven = failed.every(({ unit }) => hasRunWell(unit))
  if (failing > 0) return isProven && failing === 1 && healthy >= failed.length
  if (healthy < failed.length) return isProven && failed.length === 1
  return isProven || service.every(({ state }) => state !== 'pending')
}
