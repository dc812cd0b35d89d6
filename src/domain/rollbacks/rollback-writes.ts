/** The writes of a rollback, for its signer. They need not be the inverse of the change's own diff. */
import type { ProposeBody } from '../../core/approval/index.js'
import type { ChangeView } from '../queries/index.js'
import type { ShownDiff } from '../differences/index.js'

export interface RollbackWrites {
  /** The diff from what the change wrote to what the rollback writes. */
  readonly items: readonly ShownDiff[]
  /** A warning about the restored values, such as that one is not verified. */
  readonly doubt?: string
}

interface RolledBack {
  readonly change: Pick<ChangeView, 'wayBack' | 'activation'>
  readonly body: ProposeBody
  /** The diff of the change, against the values of `restoredBase`. */
  readonly diff: readonly ShownDiff[]
  /** The writes of the change's explicit rollback plan. */
  readonly planned: readonly ShownDiff[]
}

/** Returns the revisions that come back: the signed base, except where that is a temporary value which has ended. */
export function restoredBase({
  change,
  body,
}: Pick<RolledBack, 'change' | 'body'>): ProposeBody['base'] {
  const skips = new Map(change.wayBack?.steps.map(({ path, skipsTo }) => [path, skipsTo]))
  return body.base.map((one) => ({ ...one, modRevision: skips.get(one.path) ?? one.modRevision }))
}

export const skipsEndedValues = ({ wayBack: rollback }: RolledBack['change']): boolean =>
  rollback?.steps.some(({ skipsTo }) => skipsTo !== undefined) === true

const skipped =
  'The node says that this change replaced temporary values whose time is over, so the values from before those come back.'

export function rollbackWrites({ change, body, diff, planned }: RolledBack): RollbackWrites {
  const stays = change.wayBack?.stays ?? []
  const written = new Map(diff.map(({ path, after }) => [path, after]))
  const base = new Map(
    restoredBase({ change, body }).map(({ path, modRevision }) => [path, modRevision]),
  )
  const isInverse = body.rollback?.ops === undefined
  const going = (isInverse ? diff : planned).filter(({ path }) => !stays.includes(path))
  const items = going.map((item): ShownDiff => {
    const { path } = item
    const before = written.get(path)
    const { after, missing } = isInverse ? restored(item, base.get(path)) : item
    return {
      path,
      modRevision: change.activation?.index ?? 0,
      ...(before !== undefined && { before }),
      ...(after !== undefined && { after }),
      ...(missing !== undefined && { missing }),
    }
  })
  const why = going.find(
    ({ path, unverified }) => unverified !== undefined && base.get(path) !== 0,
  )?.unverified
  if (why === undefined) return skipsEndedValues(change) ? { items, doubt: skipped } : { items }
  return { items, doubt: `The values that come back are the word of one node: ${why}.` }
}

/**
 * Shows a deletion only if the base says that the path did not exist. A value that the node withholds is
 * `missing`, with an empty digest.
 */
function restored(
  { before, modRevision }: ShownDiff,
  base: number | undefined,
): Pick<ShownDiff, 'after' | 'missing'> {
  if (base === 0) return {}
  return before !== undefined && modRevision === base ? { after: before } : { missing: '' }
}
