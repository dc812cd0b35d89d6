/** Finds the approval to revoke, and whether a rollback can do that. */
import { failure, usage } from '../../base/failures.js'
import type { ChangeView, EntryView } from '../../domain/queries/index.js'
import {
  approvedBy,
  deploymentAt,
  deploymentsPrefix,
  shortDigest,
  type Deployment,
} from '../../domain/deployments/index.js'
import type { CountersignClient } from '../../client/api/index.js'

/** `digest` may be a prefix. */
export async function findApproval(
  client: CountersignClient,
  target: string,
  digest: string,
): Promise<{ readonly entry: EntryView; readonly deployment: Deployment }> {
  const { value: entries } = await client.list(`${deploymentsPrefix}${target}/`, { reader: 'tree' })
  const [found, ...others] = entries.flatMap((entry) => {
    const key = deploymentAt(entry.path)
    if (key?.target !== target || !key.digest.startsWith(digest)) return []
    const deployment = approvedBy(entry)
    return deployment === null ? [] : { entry, deployment }
  })
  if (others.length > 0) throw usage(`Several digests begin with ${digest}.`, 'Give more digits.')
  if (found !== undefined) return found
  throw failure(
    'UNKNOWN_PATH',
    `There is no approval of ${shortDigest(digest)} for ${target}.`,
    `See what is approved: countersign deployments ${target} --active`,
  )
}

/** Returns true if rolling the change back would delete this approval and nothing else. */
export function onlyAdded(
  { state, activation, wayBack: rollback }: ChangeView,
  entry: EntryView,
): boolean {
  const [write, ...others] = activation?.written ?? []
  return (
    state === 'ACTIVE' &&
    others.length === 0 &&
    write?.modRevision === entry.modRevision &&
    write.previousModRevision === 0 &&
    (rollback?.steps ?? []).every(({ does }) => does === 'deletes')
  )
}
