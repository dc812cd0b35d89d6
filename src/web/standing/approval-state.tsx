import { isStandingValid, standingStateText } from '../../domain/wording/review/index.js'
import type { StandingView } from '../../domain/queries/index.js'
import { Badge } from '../parts/badge.js'
import type { OutdatedSteps } from './outdated-steps.js'

export function ApprovalState({
  approval,
  outdated = [],
}: {
  readonly approval: StandingView
  readonly outdated?: readonly OutdatedSteps[]
}) {
  const isOutdated =
    isStandingValid(approval) && outdated.some(({ name }) => name === approval.name)
  return (
    <span class="standing-state">
      <Badge tone={approval.state === 'in-force' && !isOutdated ? 'good' : 'warn'}>
        {isOutdated ? 'needs renewing' : standingStateText(approval)}
      </Badge>
    </span>
  )
}
