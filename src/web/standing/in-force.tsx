/** The temporary changes, for the overview. The view of a value shows those of its path, and its standing approvals. */
import { sharesPath } from '../../core/approval/index.js'
import { useSigner } from '../keys/signer.js'
import { onDemand } from '../parts/on-demand.js'
import { ownFirst, useStandingList } from './standing-list.js'

// A cluster that has neither does not load their code.
const ApprovalRows = onDemand(async () => (await import('./approval-rows.js')).ApprovalRows)
const TemporaryChanges = onDemand(
  async () => (await import('./temporary-changes.js')).TemporaryChanges,
)

const approvalsShown = 3

export function InForce({ path }: { readonly path?: string }) {
  const answer = useStandingList()
  const person = useSigner()?.person
  if (answer.kind !== 'ready') return null
  const approvals = answer.value.approvals.filter(
    ({ document }) => path !== undefined && sharesPath(document, [path]),
  )
  const temporary = answer.value.temporary.filter(
    ({ holds }) => path === undefined || holds?.includes(path) === true,
  )
  return (
    <>
      {temporary.length > 0 && <TemporaryChanges approvals={approvals} temporary={temporary} />}
      {approvals.length > 0 && (
        <ApprovalRows
          title="Switches"
          approvals={ownFirst(approvals, person)}
          shownMax={approvalsShown}
          path={path}
        />
      )}
    </>
  )
}
