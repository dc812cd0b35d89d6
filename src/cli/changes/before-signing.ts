import { reviewLines, signatoryLines } from '../present/review.js'
import {
  isDrillFolder,
  refuseProductionChange,
  refuseUnchanged,
  type Reviewed,
} from '../../client/changes/index.js'
import type { Session } from '../session.js'

/** Shows what the signature will cover, then `remarks`, and asks for confirmation. */
export async function reviewBeforeSigning(
  session: Session,
  reviewed: Reviewed,
  question: string,
  remarks: readonly string[] = [],
): Promise<void> {
  const { output } = session
  refuseUnchanged(reviewed.diff)
  const cluster = await session.cluster()
  if (isDrillFolder(cluster)) refuseProductionChange(reviewed.body)
  output.note(
    ...reviewLines(reviewed, output.remarkStyle),
    ...signatoryLines(reviewed.body, cluster.name),
    '',
  )
  if (remarks.length > 0) output.note(...remarks, '')
  await session.confirm(question)
}
