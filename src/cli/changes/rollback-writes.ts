/** The values that an approved rollback would set, read and verified like the old values of a change. */
import type { CountersignClient } from '../../client/index.js'
import { rollbackWrites, type RollbackWrites, type ShownDiff } from '../../client/review/index.js'
import type { Session } from '../session.js'
import { verifiedDiff, type OpenChange } from '../../client/changes/index.js'

export async function readRollbackWrites(
  session: Session,
  client: CountersignClient,
  { change, reviewed, writers }: OpenChange,
): Promise<RollbackWrites> {
  const { body, rollbackDiff: planned } = reviewed
  if (planned.length > 0) return rollbackWrites({ change, body, diff: reviewed.diff, planned })
  const base = new Map(body.base.map(({ path, modRevision }) => [path, modRevision]))
  const diff: ShownDiff[] = []
  for (const item of await verifiedDiff(session, {
    diff: reviewed.diff,
    base: body.base,
    writers,
  })) {
    diff.push(
      item.unverified === undefined
        ? item
        : await claimedAt(client, item, base.get(item.path) ?? 0),
    )
  }
  return rollbackWrites({ change, body, diff, planned })
}

/**
 * Falls back to the node's unverified history, which is better than no value. The rollback writes the same either way.
 */
async function claimedAt(
  client: CountersignClient,
  item: ShownDiff,
  modRevision: number,
): Promise<ShownDiff> {
  const rows = await client
    .history(item.path, { limit: 1, before: modRevision + 1 })
    .catch(() => undefined)
  const [row] = rows?.value ?? []
  if (row === undefined || row.content.kind === 'deleted') return item
  return { ...item, modRevision: row.modRevision, before: row.content }
}
