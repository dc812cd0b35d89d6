/** Lists standing approvals with one sentence each. A name leads to the buttons. */
import { standingText } from '../../domain/governance/index.js'
import type { StandingView } from '../../domain/queries/index.js'
import { Panel } from '../parts/layout.js'
import { shortTimeText } from '../parts/replicas.js'
import { linkTo } from '../routes.js'
import { ApprovalState } from './approval-state.js'

export function ApprovalRows({
  title,
  approvals,
  shownMax,
  path,
}: {
  readonly title: string
  readonly approvals: readonly StandingView[]
  readonly shownMax?: number
  /** The links then lead to the choices for this path. */
  readonly path?: string | undefined
}) {
  if (approvals.length === 0) return null
  return (
    <Panel
      title={title}
      count={approvals.length}
      actions={
        shownMax !== undefined && <a href={linkTo(['standing'], { q: path })}>See and use them</a>
      }
    >
      <ul class="standing-rows" aria-label={title}>
        {approvals.slice(0, shownMax).map((approval) => (
          <li key={approval.name}>
            <p class="row">
              <a href={linkTo(['standing'], { q: path ?? approval.name })}>{approval.name}</a>
              <ApprovalState approval={approval} />
            </p>
            <p>{standingText(approval.document, shortTimeText)}</p>
          </li>
        ))}
      </ul>
    </Panel>
  )
}
