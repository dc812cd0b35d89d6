/** What signing a rollback sets. The change's own difference runs the other way, and a plan may write other values. */
import type { ProposeBody } from '../../approval/index.js'
import type { ChangeView } from '../../state-machine/index.js'
import type { ShownDiff } from '../shown-diff.js'

export interface RollbackWrites {
  /** From what the change wrote to what the rollback writes. */
  readonly items: readonly ShownDiff[]
  /** A sentence, if one of the values that come back is not verified. */
  readonly doubt?: string
}

interface RolledBack {
  readonly change: Pick<ChangeView, 'wayBack' | 'activation'>
  readonly body: ProposeBody
  /** The diff of the change, against the values of its base. */
  readonly diff: readonly ShownDiff[]
  /** What the change names for its own rollback. */
  readonly planned: readonly ShownDiff[]
}

export function rollbackWrites({ change, body, diff, planned }: RolledBack): RollbackWrites {
  const stays = change.wayBack?.stays ?? []
  const written = new Map(diff.map(({ path, after }) => [path, after]))
  const base = new Map(body.base.map(({ path, modRevision }) => [path, modRevision]))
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
  if (why === undefined) return { items }
  return { items, doubt: `The values that come back are the word of one node: ${why}.` }
}

/** Only the signed base says that a path goes away. A value that the node keeps back is missing, with no digest. */
function restored(
  { before, modRevision }: ShownDiff,
  base: number | undefined,
): Pick<ShownDiff, 'after' | 'missing'> {
  if (base === 0) return {}
  return before !== undefined && modRevision === base ? { after: before } : { missing: '' }
}
