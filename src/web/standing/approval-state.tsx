import { standingStateText } from '../../domain/changes/index.js'
import type { StandingView } from '../../domain/queries/index.js'
import { Badge } from '../parts/badge.js'

export function ApprovalState({ approval }: { readonly approval: StandingView }) {
  return (
    <span class="standing-state">
      <Badge tone={approval.state === 'in-force' ? 'good' : 'warn'}>
        {standingStateText(approval)}
      </Badge>
    </span>
  )
}
