/** Reads and verifies the changes that a person is about to decide on. */
import { mapInGroups } from '../../base/map-in-groups.js'
import type { CountersignClient } from '../../client/api/index.js'
import { restoredBase, rollbackWrites, type RollbackWrites } from '../../domain/rollbacks/index.js'
import type { ShownDiff } from '../../domain/differences/index.js'
import { withRevokedImages } from '../../tasks/pipeline-gate/revoked-images.js'
import {
  changesAtOnce,
  readChange,
  readReplicas,
  deliveredDiff,
  verifiedDiff,
  awaitTrials,
  type OpenChange,
} from '../../client/changes/index.js'
import type { Session } from '../session.js'
import type { Decider } from './decider.js'

export async function readOne(
  { session, client, author, word }: Decider,
  id: string,
): Promise<OpenChange> {
  const showsDiff = !session.output.json
  const found = await readChange(session, client, id, { asker: author.person, showsDiff })
  if (word === 'resume' && found.change.waiver !== undefined) {
    return { ...found, ...(await readReplicas(client, found.change)) }
  }
  if (word !== 'rollback' || !showsDiff || found.change.wayBack?.state !== 'open') return found
  const writes = await readRollbackWrites(session, client, found)
  return { ...found, rollbackWrites: await withRevokedImages(client, writes) }
}

export function readAll(decider: Decider, ids: readonly string[]): Promise<readonly OpenChange[]> {
  return mapInGroups(ids, (id) => readOne(decider, id), changesAtOnce)
}

/** The author has waited already, so a trial that takes longer than this is a slow one. */
const trialWaitMs = 5_000

export async function readTried(
  decider: Decider,
  ids: readonly string[],
): Promise<readonly OpenChange[]> {
  const { session, client } = decider
  const read = await readAll(decider, ids)
  const views = read.map(({ change }) => change)
  const latest = new Set(
    await awaitTrials(client, views, {
      waitMs: trialWaitMs,
      onWait: (line) => {
        session.output.progress(line)
      },
    }),
  )
  return mapInGroups(
    read,
    async (found) => (latest.has(found.change) ? found : readOne(decider, found.change.changeId)),
    changesAtOnce,
  )
}

async function readRollbackWrites(
  session: Session,
  client: CountersignClient,
  { change, reviewed, writers }: OpenChange,
): Promise<RollbackWrites> {
  const { body, rollbackDiff: planned } = reviewed
  const writesOf = async (diff: readonly ShownDiff[]): Promise<RollbackWrites> => {
    const writes = rollbackWrites({ change, body, diff, planned })
    return { ...writes, items: await deliveredDiff(session, writes.items) }
  }
  if (planned.length > 0) return writesOf(reviewed.diff)
  const restored = restoredBase({ change, body })
  const base = new Map(restored.map(({ path, modRevision }) => [path, modRevision]))
  const diff: ShownDiff[] = []
  for (const item of await verifiedDiff(session, {
    diff: reviewed.diff,
    base: restored,
    writers,
  })) {
    diff.push(
      item.unverified === undefined
        ? item
        : await claimedAt(client, item, base.get(item.path) ?? 0),
    )
  }
  return writesOf(diff)
}

/** Falls back to the node's unverified history for display. The rollback writes the same values either way. */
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
