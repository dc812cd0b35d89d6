/** A renamed service's settings look like new ones, so the node tells the approvers whether they equal the old ones. */
import { counted } from '../../../base/wording.js'
import { trueCopyText } from '../../wording/documents/index.js'
import type { ReadContext } from '../../../core/state-machine/apply-context.js'
import { equalsOriginals, findRename } from '../../../core/state-machine/services/unread.js'
import type { ChangeRow } from '../../../core/state-machine/state/records.js'

export function warnOfCopies(context: ReadContext, change: ChangeRow): readonly string[] {
  const { reader } = context
  const body = reader.body(change)
  const rename = findRename(context, body)
  if (rename === undefined) return []
  if (!equalsOriginals(context, body, rename, () => reader.parts(change))) {
    return [
      `This is no true copy of ${rename.from}: a value differs, or is not final there. Its author should withdraw it, and run the command again.`,
    ]
  }
  const secrets = body.ops.filter((op) => 'sealed' in op).length
  const except = secrets === 0 ? '' : `, but cannot compare ${counted(secrets, 'secret')}`
  return [trueCopyText(rename.from, except)]
}
