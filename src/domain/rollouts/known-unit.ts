/** What follows from a replica's own words. */
import type { Label, Revision } from '../../core/approval/index.js'
import type { KnownUnit, Problem } from './types.js'

/** True if new values reach its program only at the next start. */
export const takesAtRestart = ({ isOnlySignalled, isRestartDue }: KnownUnit): boolean =>
  isOnlySignalled === true || isRestartDue === true

/** Returns undefined unless the unit's files have drifted. Its clock may be wrong, so the time is kept within its run. */
export function driftedSince({ driftedAt, startedAt, heardAt }: KnownUnit): number | undefined {
  return driftedAt === undefined ? undefined : Math.max(startedAt, Math.min(driftedAt, heardAt))
}

export function whyUnready({ unready }: KnownUnit): string | undefined {
  return unready === undefined ? undefined : `it is starting, and its last health check ${unready}`
}

export function areSameLabels(a: readonly Label[] = [], b: readonly Label[] = []): boolean {
  if (a === b) return true
  return (
    a.length === b.length &&
    a.every(({ name, value }, at) => b[at]?.name === name && b[at].value === value)
  )
}

export function hasLabels(unit: KnownUnit, labels: readonly Label[]): boolean {
  return labels.every(({ name, value }) =>
    unit.labels?.some((own) => own.name === name && own.value === value),
  )
}

export const isTakingTurn = ({ turn }: KnownUnit): boolean => turn?.state === 'taking'

/** True if the unit keeps the values from before this revision until it is its turn. */
export const isAwaitingTurn = (unit: KnownUnit, revision: Revision): boolean =>
  unit.revision < revision && unit.turn?.state === 'waiting'

/**
 * Returns what tells a unit's service from others with the same key: its name, or else its prefixes. A name that only
 * stands in for the unit's says nothing, and an agent's list of paths may differ from host to host.
 */
export function roleOf({ unit, reads, readMode }: KnownUnit): string {
  const { kind = 'files', service = unit } = readMode ?? {}
  if (service !== unit) return service
  return reads.length === 1 || kind !== 'files' ? reads.join() : ''
}

/** Returns the same text for all replicas of a service, whichever relay reports them. */
export const serviceOf = (unit: KnownUnit): string => `${unit.person} ${roleOf(unit)}`

/** Returns the name under which people know its service. */
export const serviceNameOf = (unit: KnownUnit): string => unit.readMode?.service ?? unit.person

/** Returns its problem as people see it. `exec` ends with its program, so silence after a failure is a death with a known reason. */
export const shownProblemOf = ({ problem, diedOf }: KnownUnit): Problem | undefined =>
  diedOf === undefined ? problem : { ...diedOf, kind: 'died' }
