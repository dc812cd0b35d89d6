/** `countersign propose --allow`: flags, their steps and their kill switches, for one round of approvals. */
import { standingPathOf } from '../../core/approval/index.js'
import { definedFields } from '../../base/defined-fields.js'
import { usage } from '../../base/failures.js'
import {
  composeChange,
  flagsWrittenBy,
  planSwitches,
  type ChangeRequest,
} from '../../client/changes/index.js'
import { putDocument } from '../../client/changes/governed-documents.js'
import { proposeEach } from '../changes/propose-several.js'
import { ratingAuthor } from '../changes/rating-author.js'
import type { Awaited } from '../changes/wait.js'
import type { Session } from '../session.js'
import { approveAllLine } from './renew.js'

export async function proposeWithSwitches(
  session: Session,
  request: ChangeRequest,
  by: readonly string[],
): Promise<readonly Awaited[]> {
  const flags = flagsWrittenBy(request.ops)
  if (flags.length === 0) {
    throw usage(
      '--allow needs a flag: a boolean under flags/, or a value with variants.',
      'For any other value, use `countersign allow`.',
    )
  }
  const client = await session.client()
  const author = await ratingAuthor(session)
  const switches = await planSwitches(client, flags, by)
  const requests = switches.map(({ name, title, document }): ChangeRequest => ({
    ops: [putDocument(standingPathOf(name), document)],
    title,
    ...definedFields(request, ['ticket']),
    asserts: [],
    dependsOn: [],
  }))
  const proposed = await proposeEach(session, [request, ...requests], (one) =>
    composeChange(client, one, author),
  )
  const ids = proposed.map(({ changeId }) => changeId)
  session.output.note(
    ids.length > 1
      ? approveAllLine(session, ids)
      : 'No switch was added. `countersign allow` lists those that exist.',
  )
  return proposed
}
