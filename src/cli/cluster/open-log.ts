/** The warning of `countersign status` about nodes whose audit log gives restricted values to everybody. */
import { documentsIn, type Readers } from '../../core/approval/index.js'
import { LogClient, type LogAccess } from '../../tasks/verify-log/index.js'
import type { ClusterDirectory, CountersignClient } from '../../client/api/index.js'

export async function restrictionsIfKnown(
  client: Pick<CountersignClient, 'list'>,
  deadlineMs: number,
): Promise<readonly Readers[] | undefined> {
  const read = await client
    .list('/sys/readers/', { local: true, deadlineMs })
    .catch(() => undefined)
  return read && documentsIn('readers', read.value)
}

/** A node that does not answer is left out, because the status of the others is still wanted. */
export async function openLogWarning(
  nodes: ClusterDirectory['nodes'],
  deadlineMs: number,
  access: LogAccess,
): Promise<string | null> {
  const asking = { signal: AbortSignal.timeout(deadlineMs), wait: () => Promise.resolve() }
  // A node that guards its log refuses the request before it finds that there is no such part.
  const answers = await Promise.allSettled(
    nodes.map(({ status }) =>
      new LogClient({ ...asking, access, url: `http://${status}/tlog` }).part('0'.repeat(64)),
    ),
  )
  const open = nodes.filter((_, at) => answers[at]?.status === 'fulfilled').map(({ id }) => id)
  if (open.length === 0) return null
  return `/tlog of ${open.join(', ')} shows restricted values to callers without a key. Set access.auditLog to "readers" in node.json: docs/operating/read-access.md#the-audit-log.`
}
