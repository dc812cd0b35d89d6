/** Finds what a change of the followed cluster would write here. */
import type { FederatedCluster, Op, Path, ProposeBody } from '../../core/approval/index.js'
import { readCurrent } from '../../client/api/index.js'
import { carriedOps } from '../../core/state-machine/index.js'
import type { FederationRoute } from './followed.js'

export interface LocalWrites {
  /** What the courier proposes. */
  readonly ops: readonly Op[]
  /** The paths at which people must add their own secret. */
  readonly secrets: readonly Path[]
}

export async function findLocalWrites(
  { here }: FederationRoute,
  cluster: Pick<FederatedCluster, 'carry'>,
  body: ProposeBody,
): Promise<LocalWrites> {
  const all = carriedOps(body.ops, cluster)
  const deleted = all.flatMap(({ action, path }) => (action === 'delete' ? [path] : []))
  const { entries } = await readCurrent(here, deleted)
  return {
    // Like the nodes, skip the deletion of a path that does not exist locally.
    ops: all.filter((op) => (op.action === 'put' ? !('sealed' in op) : entries.has(op.path))),
    secrets: all.flatMap((op) => ('sealed' in op ? [op.path] : [])),
  }
}
