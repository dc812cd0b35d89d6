/** Words the view of services, the same for the terminal and the page. All results are safe to print. */
import { counted } from '../../base/wording.js'
import { requestHarmText } from '../incidents/index.js'
import { escapeLine, stageNumberText } from '../wording/index.js'
import type {
  ServiceCell,
  ServiceHealth,
  ServiceRollout,
  SourceComparison,
  ReplicaState,
} from '../queries/index.js'
import { stragglerStateText } from '../rollouts/words/index.js'

export type ServiceTone = 'bad' | 'warning' | 'busy' | 'good' | 'neutral'

export const serviceHealthTones: Readonly<Record<ServiceHealth, ServiceTone>> = {
  failing: 'bad',
  degraded: 'warning',
  drifted: 'warning',
  behind: 'warning',
  suspended: 'warning',
  updating: 'busy',
  unknown: 'neutral',
  'no-units': 'neutral',
  healthy: 'good',
  restricted: 'neutral',
}

/** In the order in which a sentence names them. */
export const replicaStateTones: Readonly<Record<ReplicaState, ServiceTone>> = {
  failing: 'bad',
  died: 'bad',
  refused: 'warning',
  reverted: 'warning',
  silent: 'warning',
  unknown: 'warning',
  drifted: 'warning',
  behind: 'warning',
  unready: 'busy',
  updating: 'busy',
  starting: 'busy',
  healthy: 'good',
  unreporting: 'neutral',
}

export const needsAttention = (health: ServiceHealth): boolean =>
  ['bad', 'warning'].includes(serviceHealthTones[health])

export const serviceHealthText = (health: ServiceHealth): string =>
  health === 'no-units' ? 'no replicas' : health

export function replicaStateText(state: ReplicaState): string {
  if (state === 'unready') return 'not healthy yet'
  return state === 'refused' ? 'refused a change' : stragglerStateText(state)
}

export const environmentText = (name: string): string => (name === '' ? 'other' : escapeLine(name))

/** Returns a phrase to follow the state, such as `3 replicas` or `1 of 3 replicas died, 1 behind`. It may be empty. */
export function healthReasonText({ health, units, states, requestHarm }: ServiceCell): string {
  if (health === 'restricted') return 'you may not read its settings'
  if (health === 'suspended') return 'its keys do not count'
  const readers = states.unreporting ?? 0
  if (health === 'unknown' && (units > 0 || readers === 0)) return 'the node has just started'
  const unwell = (Object.keys(replicaStateTones) as ReplicaState[])
    .filter((state) => state !== 'healthy' && state !== 'unreporting' && state in states)
    .map((state, at) => {
      const whole = at === 0 ? ` of ${counted(units, 'replica')}` : ''
      return `${states[state] ?? 0}${whole} ${replicaStateText(state)}`
    })
  return [
    ...(requestHarm === undefined ? [] : [requestHarmText(requestHarm)]),
    ...(unwell.length === 0 && units > 0 ? [counted(units, 'replica')] : unwell),
    ...(readers > 0 ? [`${counted(readers, 'reader')} without reports`] : []),
  ].join(', ')
}

export function serviceRolloutText({ stage, stages, state }: ServiceRollout): string {
  return `${state === 'running' ? '' : `${state} `}in ${stageNumberText({ stage, stages })}`
}

/** Returns a phrase such as `2 differ from staging`. */
export function comparisonText({ environment, differing }: SourceComparison): string {
  const how = differing === 0 ? 'same as' : `${counted(differing, 'differs', 'differ')} from`
  return `${how} ${environmentText(environment)}`
}

export function uncomparedText({ sealed }: SourceComparison): string | undefined {
  return sealed === 0 ? undefined : `${counted(sealed, 'secret')} not compared`
}

export function shareText(some: number, all: number): string {
  if (some !== all) return `${some} of ${counted(all, 'replica')}`
  return all === 1 ? '1 replica' : `${all === 2 ? 'both' : `all ${all}`} replicas`
}
