/** Finds what an earlier run has proposed, so that a series of rewrites goes on where it stopped. */
import { isOpen, openStates, type Hex16, type Path } from '../../../core/approval/index.js'
import { groupedBy } from '../../../base/grouped-by.js'
import { readPartTitle } from '../../../base/stored-marks.js'
import { detachedDigest } from '../../../core/signing/index.js'
import { isSameWritten, writtenAt, type WrittenContent } from '../../../domain/differences/index.js'
import { openRevision, type CountersignClient, type ProposedOp } from '../../../client/api/index.js'
import type { ChangeRequest } from '../../../client/changes/index.js'
import type { Rewrite, RewritePlan } from './plan-rewrite.js'
import { titleOfRewrites } from './rewrite-requests.js'

type Reads = Pick<CountersignClient, 'listChanges' | 'getChange'>
type Writing = Pick<ChangeRequest, 'ops'>

const keyOf = (paths: readonly Path[]): string => paths.toSorted().join()
const keyOfOps = ({ ops }: Writing): string => keyOf(ops.map(({ path }) => path))

/**
 * Returns the open changes, of any author, that write exactly what one of `wanted` does. One that writes more would not
 * keep the readers apart, and a temporary one would not last.
 */
export async function findOpenAlready<Wanted extends Writing>(
  client: Reads,
  clusterId: string,
  wanted: readonly Wanted[],
): Promise<ReadonlyMap<Wanted, Hex16>> {
  const { value: open } = await client.listChanges({ states: openStates })
  const lasting = open.filter(({ end }) => end === undefined)
  const byPaths = groupedBy(lasting, ({ paths }) => keyOf(paths))
  const found = new Map<Wanted, Hex16>()
  for (const one of wanted) {
    for (const { changeId } of byPaths.get(keyOfOps(one)) ?? []) {
      const { value: change } = await client.getChange(changeId)
      const { body, values } = openRevision(change, { clusterId })
      const written = writtenAt(body.ops, values)
      if (one.ops.every((op) => isWrittenBy(op, written.get(op.path)))) found.set(one, changeId)
    }
  }
  return found
}

function isWrittenBy(op: ProposedOp, written: WrittenContent | undefined): boolean {
  if (op.action === 'delete') return written?.kind === 'deleted'
  if ('value' in op) return isSameWritten(written, { kind: 'value', value: op.value })
  if ('sealed' in op) return isSameWritten(written, { kind: 'sealed', ...op.sealed })
  return written?.kind === 'detached' && written.digest === detachedDigest(op.part)
}

/** How many other changes an author may propose between two runs. After more, the series begins again. */
const othersMax = 1000

/**
 * Returns the active rewrites of a series that the author has not finished. A rewrite alters no value, so only the
 * numbers in the titles tell a second run from a new request. A series is finished once its last part is active and none
 * is open.
 */
export async function findActiveAlready(
  client: Reads,
  author: string,
  request: ChangeRequest,
  { entries, rewrites }: RewritePlan,
): Promise<ReadonlyMap<Rewrite, Hex16>> {
  const count = rewrites.length
  const byPaths = new Map(rewrites.map((rewrite) => [keyOfOps(rewrite), rewrite]))
  const { value: latest } = await client.listChanges({
    author,
    states: [...openStates, 'ACTIVE'],
    limit: count + othersMax,
  })
  const parts = latest.flatMap((change) => {
    const part = readPartTitle(change.title)
    const rewrite = byPaths.get(keyOf(change.paths))
    const isOfPlan = part?.whole === titleOfRewrites(request) && part.count === count
    return isOfPlan && rewrite ? { change, rewrite, isLast: part.number === count } : []
  })
  const former = parts.findIndex(({ isLast }, at) => isLast && at > 0)
  const series = former < 0 ? parts : parts.slice(0, former)
  if (series[0]?.isLast === true && !series.some(({ change }) => isOpen(change))) return new Map()
  const writers = new Map(entries.map(({ path, changeId }) => [path, changeId]))
  const active = series.filter(({ rewrite, change }) =>
    rewrite.ops.every(({ path }) => writers.get(path) === change.changeId),
  )
  const isWhole = active.length === count
  return new Map(isWhole ? [] : active.map(({ rewrite, change }) => [rewrite, change.changeId]))
}
