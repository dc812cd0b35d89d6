/** Opens a change that is to be tried, and computes the values that it would leave. */
import { isOpen, type ProposeBody } from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { ignoring } from '../../base/failures.js'
import { pushAll } from '../../base/lists.js'
import {
  diffOps,
  valueOf,
  type CountersignClient,
  type OpenedRevision,
} from '../../client/api/index.js'
import { openChange } from '../../domain/review/index.js'
import type { Json } from '../../core/signing/index.js'

export type RunnerValues = ReadonlyMap<string, Json>

type ChangeWithAwaited = ReturnType<typeof openChange> & {
  /** The open changes that must take effect first, each after those that it waits for itself. */
  readonly earlier: readonly OpenedRevision[]
}

/** Takes the content from the signed bytes, whose digest a result names. A node cannot swap it for another. */
export async function openWithAwaited(
  client: CountersignClient,
  { changeId, clusterId }: { readonly changeId: string; readonly clusterId: string },
): Promise<ChangeWithAwaited> {
  const open = async (id: string): Promise<ReturnType<typeof openChange>> =>
    openChange((await client.getChange(id)).value, { changeId: id, clusterId })
  const seen = new Set([changeId])
  const awaitedBy = async ({ body }: OpenedRevision): Promise<readonly OpenedRevision[]> => {
    const found: OpenedRevision[] = []
    for (const id of body.dependsOn ?? []) {
      if (seen.has(id)) continue
      seen.add(id)
      // A change that it may not read, such as the source of a promotion, writes none of its values.
      const awaited = await open(id).catch(ignoring('NOT_A_READER'))
      if (awaited === undefined || !isOpen(awaited.change)) continue
      pushAll(found, [...(await awaitedBy(awaited.opened)), awaited.opened])
    }
    return found
  }
  const own = await open(changeId)
  return { ...own, earlier: await awaitedBy(own.opened) }
}

/** Returns the values after `ops`, which are those of the change, of its rollback plan or of one of its choices. */
export function written(
  values: RunnerValues,
  opened: OpenedRevision,
  ops: ProposeBody['ops'],
): RunnerValues {
  const result = new Map(values)
  for (const { path: at, after, missing } of diffOps({ ...opened, ops }, { entries: new Map() })) {
    if (missing !== undefined) {
      throw new CountersignError('CONTENT_MISMATCH', `The node did not send the value of ${at}.`)
    }
    if (after === undefined) result.delete(at)
    else result.set(at, valueOf(after) ?? null)
  }
  return result
}

export const writtenBy = (changes: readonly OpenedRevision[], values: RunnerValues): RunnerValues =>
  changes.reduce((now, each) => written(now, each, each.body.ops), values)
