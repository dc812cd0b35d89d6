/** Decides the state of a replica, and that of a service in one environment and in all. */
import {
  driftedSince,
  isUnwell,
  shownProblemOf,
  whyUnready,
  type KnownReplica,
} from '../../rollouts/index.js'
import type { ServiceCell, ServiceHealth, ReplicaState } from './types.js'

/** The worst comes first. */
export const healthOrder: readonly ServiceHealth[] = [
  'failing',
  'degraded',
  'drifted',
  'behind',
  'suspended',
  'updating',
  'unknown',
  'no-units',
  'restricted',
  'healthy',
]

/** What one replica in each state makes of its service. The worst comes first. */
const consequences: Readonly<Record<ReplicaState, ServiceHealth>> = {
  failing: 'failing',
  died: 'failing',
  refused: 'degraded',
  reverted: 'degraded',
  silent: 'degraded',
  unknown: 'degraded',
  drifted: 'drifted',
  behind: 'behind',
  unready: 'updating',
  updating: 'updating',
  starting: 'updating',
  healthy: 'healthy',
  unreporting: 'unknown',
}

export const replicaStateOrder = Object.keys(consequences) as readonly ReplicaState[]

export function replicaStateOf(replica: KnownReplica, isBehind: boolean): ReplicaState {
  const { presence, revision } = replica
  if (presence === 'unreporting' || presence === 'unknown') return presence
  if (isUnwell(replica)) return shownProblemOf(replica)?.kind ?? 'died'
  if (revision === 0) return 'starting'
  if (driftedSince(replica) !== undefined) return 'drifted'
  if (whyUnready(replica) !== undefined) return 'unready'
  if (replica.turn !== undefined) return 'updating'
  return isBehind ? 'behind' : 'healthy'
}

/** `isComplete` is false while the node may not have heard all replicas yet. */
export function healthOf(
  {
    states,
    units,
    rollouts,
    requestHarm,
  }: Pick<ServiceCell, 'states' | 'units' | 'rollouts' | 'requestHarm'>,
  isComplete: boolean,
): ServiceHealth {
  if (states.silent === units) return 'failing'
  const worst = replicaStateOrder.find((state) => state in states)
  const health = worst === undefined ? 'no-units' : consequences[worst]
  if (requestHarm !== undefined && health !== 'failing') return 'degraded'
  if (!isComplete && (health === 'healthy' || health === 'no-units')) return 'unknown'
  return health === 'healthy' && rollouts.length > 0 ? 'updating' : health
}

/** `cells` are sorted with sources first. Staging may well be switched off, but replicas there never excuse production. */
export function overallHealthOf(cells: readonly ServiceCell[]): ServiceHealth {
  const lastRunning = cells.findLastIndex(({ units }) => units > 0)
  const counting = cells.filter(({ health }, at) => health !== 'no-units' || at > lastRunning)
  return healthOrder.find((health) => counting.some((cell) => cell.health === health)) ?? 'unknown'
}
