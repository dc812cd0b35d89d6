/** Answers to "is it live?", for tests of how they are shown. */
import type { Adoption, KnownReplica, Straggler } from '../../src/domain/rollouts/index.js'

export const since = Date.UTC(2026, 2, 4, 9, 12)

export function straggler(unit: string, state: Straggler['state'], why?: string): Straggler {
  return { unit, person: 'shop', state, revision: 1, since, ...(why !== undefined && { why }) }
}

/** Returns the adoption of `units` reached replicas, of which all but the stragglers have applied the change. */
export function adoption(
  units: number,
  stragglers: readonly Straggler[] = [],
  more: Partial<Adoption> = {},
): Adoption {
  const states: Partial<Record<Straggler['state'], number>> = {}
  for (const { state } of stragglers) states[state] = (states[state] ?? 0) + 1
  const missing = stragglers.length - (states.unreporting ?? 0)
  return {
    changeId: 'ab'.repeat(16),
    of: 'change',
    units,
    reached: units,
    applied: units - missing,
    failed: missing - (states.pending ?? 0),
    states,
    stragglers,
    isComplete: units > 0 && missing === 0,
    ...more,
  }
}

/** A healthy replica that reports with the reporter's key. */
export function knownReplica(
  unit: string,
  read: string,
  revision: number,
  more: Partial<KnownReplica> = {},
): KnownReplica {
  const times = { startedAt: 1, revisionSince: 1, heardAt: 1 }
  const { person = 'reporter' } = more
  return {
    unit,
    reads: [read],
    revision,
    person,
    signer: person,
    presence: 'reporting',
    ...times,
    ...more,
  }
}
