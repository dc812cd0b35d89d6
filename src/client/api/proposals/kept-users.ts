/** Completes the flags that an author has edited, so that their users stay in their variants. */
import { flagOfRulesPath, isUnderFlags, keepUsers } from '../../../domain/flags/index.js'
import { valueIn } from '../../../domain/differences/index.js'
import type { CurrentEntries } from '../../../domain/changes/index.js'
import type { ProposalRequest } from './request.js'

/** A value that is copied from another change stays as it is, because a promotion must repeat it exactly. */
export function withUsersKept(
  { ops, copied = [] }: Pick<ProposalRequest, 'ops' | 'copied'>,
  { entries }: CurrentEntries,
): ProposalRequest['ops'] {
  const old = new Set(copied)
  const losesVariants = (folder: string): boolean =>
    ops.some(
      ({ action, path }) =>
        path === `${folder}/variants` || (action === 'delete' && path.startsWith(`${folder}/`)),
    )
  return ops.map((op) => {
    if (!('value' in op) || !isUnderFlags(op.path) || old.has(op.path)) return op
    // A list of rules does not show which variants are left, and an added rule must name one.
    const folder = flagOfRulesPath(op.path)
    if (folder !== undefined && losesVariants(folder)) return op
    return { ...op, value: keepUsers(op.path, valueIn(entries.get(op.path)?.content), op.value) }
  })
}
