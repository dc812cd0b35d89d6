import {
  healthReasonText,
  serviceHealthText,
  serviceHealthTones,
  replicaStateText,
  replicaStateTones,
  type ServiceTone,
} from '../../domain/services/index.js'
import type { ServiceCell, ServiceHealth, ReplicaState } from '../../domain/queries/index.js'
import { Badge, type Tone } from '../parts/badge.js'

const tones: Readonly<Record<ServiceTone, Tone>> = {
  bad: 'bad',
  warning: 'warn',
  busy: 'open',
  good: 'good',
  neutral: 'plain',
}

export const toneOfHealth = (health: ServiceHealth): Tone => tones[serviceHealthTones[health]]

export function HealthBadge({ of }: { readonly of: ServiceHealth }) {
  return <Badge tone={toneOfHealth(of)}>{serviceHealthText(of)}</Badge>
}

export function ReplicaBadge({ of }: { readonly of: ReplicaState }) {
  return <Badge tone={tones[replicaStateTones[of]]}>{replicaStateText(of)}</Badge>
}

/** Up to this many replicas get a mark each. More are drawn as shares of one bar. */
const marksMax = 8

/** The marks only repeat the words, so screen readers skip them. */
export function CellHealth({ cell }: { readonly cell: ServiceCell }) {
  const shares = Object.entries(replicaStateTones)
    .map(([state, tone]) => ({ tone: tones[tone], count: cell.states[state as ReplicaState] ?? 0 }))
    .filter(({ count }) => count > 0)
  const isBar = shares.reduce((sum, { count }) => sum + count, 0) > marksMax
  const marks = shares.flatMap((share) =>
    Array.from({ length: isBar ? 1 : share.count }, () => share),
  )
  return (
    <p class="service-health">
      <span>
        <HealthBadge of={cell.health} /> <span class="quiet">{healthReasonText(cell)}</span>
      </span>
      <span class={isBar ? 'unit-marks bar' : 'unit-marks'} aria-hidden="true">
        {marks.map(({ tone, count }, at) => (
          <span key={at} class={tone} style={{ flexGrow: count }} />
        ))}
      </span>
    </p>
  )
}
