/** What follows from a replica's own words. */
import type { Label, Revision } from '../../core/approval/index.js'
import type { KnownReplica, RolloutProblem } from './types.js'

/** True if new values reach its program only at the next start. */
export const takesAtRestart = ({ isOnlySignalled, isRestartDue }: KnownReplica): boolean =>
  isOnlySignalled === true || isRestartDue === true

/** Returns undefined unless the replica's files have drifted. Its clock may be wrong, so the time is kept within its run. */
export function driftedSince({ driftedAt, startedAt, heardAt }: KnownReplica): number | undefined {
  return driftedAt === undefined ? undefined : Math.max(startedAt, Math.min(driftedAt, heardAt))
}

export function whyUnready({ unready }: KnownReplica): string | undefined {
  return unready === undefined ? undefined : `it is starting, and its last health check ${unready}`
}

export function areSameLabels(a: readonly Label[] = [], b: readonly Label[] = []): boolean {
  if (a === b) return true
  return (
    a.length === b.length &&
    a.every(({ name, value }, at) => b[at]?.name === name && b[at].value === value)
  )
}

export function hasLabels(replica: KnownReplica, labels: readonly Label[]): boolean {
  return labels.every(({ name, value }) =>
    replica.labels?.some((own) => own.name === name && own.value === value),
  )
}

export const isTakingTurn = ({ turn }: KnownReplica): boolean => turn?.state === 'taking'

/** True if the replica keeps the values from before this revision until it is its turn. */
export const isAwaitingTurn = (replica: KnownReplica, revision: Revision): boolean =>
  replica.revision < revision && replica.turn?.state === 'waiting'

/**
 * Returns what tells a replica's service from others with the same key: its name, or else its prefixes. A name that only
 * stands in for the replica's says nothing, and an agent's list of paths may differ from host to host.
 */
export function roleOf({ unit, reads, readMode }: KnownReplica): string {
  const { kind = 'files', service = unit } = readMode ?? {}
  if (service !== unit) return service
  return reads.length === 1 || kind !== 'files' ? reads.join() : ''
}

/** Returns the same text for all replicas of a service, whichever relay reports them. */
export const serviceOf = (replica: KnownReplica): string => `${replica.person} ${roleOf(replica)}`

/** Returns the name under which people know its service. */
export const serviceNameOf = (replica: KnownReplica): string =>
  replica.readMode?.service ?? replica.person

/** Returns its problem as people see it. `exec` ends with its program, so silence after a failure is a death with a known reason. */
export const shownProblemOf = ({ problem, diedOf }: KnownReplica): RolloutProblem | undefined =>
  diedOf === undefined ? problem : { ...diedOf, kind: 'died' }
