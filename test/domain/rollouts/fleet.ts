/** Replicas and a staged change, for tests of the pure evaluation. The change is activated at revision 10. */
import type {
  Delivery,
  Selection,
  ReadMode,
  Stage,
  ReplicaProblemKind,
} from '../../../src/core/approval/index.js'
import { atOnce, mapInSteps, type Steps } from '../../../src/base/steps.js'
import type { History } from '../../../src/domain/rollouts/blame.js'
import { Reach } from '../../../src/domain/rollouts/reach.js'
import { progressOfReplicas } from '../../../src/domain/rollouts/replica-progress.js'
import type { KnownReplica } from '../../../src/domain/rollouts/types.js'
import { reportersOf } from '../../../src/domain/rollouts/stage-evidence.js'

export const canary = [{ name: 'canary', value: 'yes' }]
export const ofService = (service: string): ReadMode => ({
  kind: 'environment',
  service,
  hasIdentity: false,
})
export const shares = (...percents: number[]): Stage[] =>
  [...percents, 100].map((share) => ({ share, bake: '1m' }))

export function replica(name: string, fields: Partial<KnownReplica> = {}): KnownReplica {
  const person = fields.person ?? 'shop'
  return {
    unit: name,
    signer: person,
    person,
    reads: ['/prod/'],
    presence: 'reporting',
    revision: 5,
    startedAt: 0,
    revisionSince: 0,
    heardAt: 100_000,
    ...fields,
  }
}

export const fleet = (count: number, fields: Partial<KnownReplica> = {}): KnownReplica[] =>
  Array.from({ length: count }, (_, n) => replica(`${fields.person ?? 'shop'}-${n}`, fields))

/** These replicas, as a registry gives them. */
export const listed = (replicas: readonly KnownReplica[]): Steps<KnownReplica[]> =>
  mapInSteps(replicas, (one) => one)

/** A problem that began at that revision, and in the second after it. */
export const problem = (kind: ReplicaProblemKind, revision: number, since = revision * 1000) => ({
  problem: { kind, revision, since },
})

/** The same, for a replica that had been healthy with that revision for some time. */
export function trouble(
  kind: ReplicaProblemKind,
  revision: number,
  healthyMs: number,
  since = 50_000,
): Required<Pick<KnownReplica, 'revision' | 'problem' | 'trouble'>> {
  const { problem: first } = problem(kind, revision, since)
  return {
    revision,
    problem: first,
    trouble: {
      first,
      revisions: [revision],
      lastAt: since,
      isRepeated: false,
      lifeMs: healthyMs,
      healthyMs,
      hasTakenChange: true,
      wellRevision: 5,
      earliestRevision: 5,
    },
  }
}

export const inTurn = (state: 'waiting' | 'taking', revision: number) => ({
  turn: { state, revision },
})

/** A change in the first of the stages 10 % and 100 %, with nobody selected. */
export function rollout(fields: Partial<Delivery> = {}, rolledBackAt?: number): Reach {
  const delivery = {
    changeId: 'c'.repeat(32),
    stages: shares(10),
    moves: [{ index: 10 }],
    selections: [],
    ...fields,
  }
  return new Reach({ delivery, paths: ['/prod/a'], ...(rolledBackAt && { rolledBackAt }) })
}

/** The selection of these names at revision 11. */
export const naming = (...units: string[]): Pick<Delivery, 'selections'> => ({
  selections: [{ cutPpm: 0, units, index: 11 }],
})

export function plainChange(index: number, path = '/prod/a', rolledBackAt?: number): Reach {
  const delivery = { changeId: String(index).padStart(32, '0'), moves: [{ index }] }
  return new Reach({ delivery, paths: [path], ...(rolledBackAt && { rolledBackAt }) })
}

/** Adds a selection as the state machine does. */
export function selecting(reach: Reach, added: Selection | null, index: number): Reach {
  if (added === null) return reach
  const { delivery } = reach.change
  const { selections = [] } = delivery
  const units = [...(selections.at(-1)?.units ?? []), ...added.units]
  return rollout({ ...delivery, selections: [...selections, { ...added, units, index }] })
}

/** Revision n is applied in second n. Everybody counts but `stranger`. */
export function evaluated(reach: Reach, replicas: readonly KnownReplica[], ...others: Reach[]) {
  const revisionAt = (time: number): number => Math.floor(time / 1000)
  const history: History = { changes: [reach, ...others], revisionAt }
  const criteria = { delivery: reach.change.delivery, applied: 90, history }
  const standings = atOnce(progressOfReplicas(reach, replicas))
  const reporters = atOnce(reportersOf(standings, ({ person }) => person !== 'stranger', criteria))
  return { standings, reporters, criteria, history }
}
