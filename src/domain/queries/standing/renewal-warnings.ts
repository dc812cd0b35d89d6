/** Tells those who renew a suspended standing approval what has happened. */
import {
  restrictionsAgainst,
  everyMember,
  isRestrictedBy,
  sharesPath,
  type Id,
} from '../../../core/approval/index.js'
import { shortId } from '../../../base/short-id.js'
import { timeText } from '../../../base/time-text.js'
import { firstFew, truncate } from '../../../base/wording.js'
import { suspensionText } from '../../wording/index.js'
import { canonicalText } from '../../../core/signing/index.js'
import { filterFor } from '../access/state-filters.js'
import type { ReadContext } from '../../../core/state-machine/apply-context.js'
import {
  findStanding,
  type StandingInForce,
} from '../../../core/state-machine/standing/in-force.js'

const writesShown = 3
const valueColumns = 80

export function* warnOfSuspension(context: ReadContext, name: Id): Iterable<string> {
  const standing = findStanding(context.state, name)
  if (standing?.change.suspended === undefined) return
  const { suspended } = standing.change
  const { at, why, changeId = standing.change.changeId } = suspended
  const writes = why === 'person' ? '' : writesText(context, standing, changeId)
  yield `The standing approval ${name} has been suspended since ${timeText(at)}, ${suspensionText(suspended)}.${writes} This renewal lifts that. See why: countersign show ${shortId(changeId)}`
}

/** Everybody can read a renewal, so restricted paths are left out. */
function writesText(context: ReadContext, { document }: StandingInForce, changeId: string): string {
  const { state, reader } = context
  const change = state.changes.get(changeId)
  const restrictions = restrictionsAgainst(state.governance, everyMember)
  const isRedacted = filterFor(() => context, everyMember).redacted.has(changeId)
  const ops = (change === undefined || isRedacted ? [] : reader.body(change).ops).filter(
    ({ path }) => sharesPath(document, [path]) && !isRestrictedBy(restrictions, path),
  )
  if (ops.length === 0) return ''
  const writes = firstFew(ops, writesShown, (op) =>
    'value' in op
      ? `set ${op.path} to ${truncate(canonicalText(op.value), valueColumns)}`
      : `${op.action === 'delete' ? 'deleted' : 'written'} ${op.path}`,
  )
  return ` That change had ${writes}.`
}
