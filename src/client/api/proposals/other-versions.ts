/** Warns the approvers of a deployment of the target's other versions, unless those are known to be older. */
import { deploymentsPrefix, isOpen, openStates, type Path } from '../../../core/approval/index.js'
import { mapInGroups } from '../../../base/map-in-groups.js'
import { gateRequestIn } from '../../../base/stored-marks.js'
import {
  areDifferentBuilds,
  areVersions,
  deploymentIn,
  evidenceIn,
  hasLowerVersion,
  mayBeVersions,
  orderOf,
  originalAmong,
  originalsSearchedMax,
  type OrderEvidence,
} from '../../../domain/deployments/index.js'
import { releaseTargetAt } from '../../../domain/kubernetes/index.js'
import type { ChangeSummary, ChangeView } from '../../../domain/queries/index.js'
import {
  mayGoBackText,
  newerVersionText,
  unorderedText,
} from '../../../domain/deployments/words/index.js'
import { openRevision, type OpenedRevision } from '../../../domain/changes/index.js'
import type { ChangesQuery, CountersignClient, ReadOptions } from '../types.js'

type Row = Pick<ChangeSummary, 'changeId' | 'paths' | 'kind' | 'openedIndex'>

interface Source extends Pick<CountersignClient, 'getChange'> {
  listChanges(query: ChangesQuery): Promise<{ readonly value: readonly Row[] }>
}

/** The changes of one target. */
interface Target {
  readonly list: (query: ChangesQuery) => Promise<readonly Row[]>
  /** Returns undefined unless the change may deploy a version of the same thing. */
  readonly versionIn: (row: Row) => Promise<OrderEvidence | undefined>
}

/** Each is read whole, and more warnings than these would not be read. */
const waitingReadMax = 10
/** Other artifacts of the target may have been approved since the last version of this one. */
const approvedReadMax = 30

const folderOf = (path: Path): Path => path.slice(0, path.lastIndexOf('/') + 1)

/** The sentences are not escaped. */
export async function warnOfOtherVersions(
  source: Source,
  change: ChangeView,
  opened: OpenedRevision,
  read: Pick<ReadOptions, 'local'> = {},
): Promise<readonly string[]> {
  const { body, rationale = '' } = opened
  const path = body.ops[0]?.path ?? ''
  const prefix = folderOf(path)
  if (!isOpen(change) || !prefix.startsWith(deploymentsPrefix)) return []
  if (gateRequestIn(rationale) === 'renewal' || !mayCompete(opened, opened)) return []
  const target: Target = {
    list: async (query) =>
      (await source.listChanges({ ...read, prefix, ...query })).value.filter(
        ({ changeId, paths: [other = ''] }) =>
          changeId !== body.changeId && folderOf(other) === prefix,
      ),
    async versionIn({ changeId }) {
      const { value: other } = await source.getChange(changeId, read)
      const signed = openRevision(other, { clusterId: body.clusterId })
      return mayCompete(opened, signed) ? evidenceIn(other, signed) : undefined
    },
  }
  const own = await withCopied(target, change, evidenceIn(change, opened))
  return [...(await ofWaiting(target, own, body.person)), ...(await ofApproved(target, own, path))]
}

function mayCompete({ body: one }: OpenedRevision, { body: other }: OpenedRevision): boolean {
  const isRelease = ({ ops: [op] }: typeof one): boolean =>
    op?.action === 'put' && releaseTargetAt(op.path) !== null
  if (isRelease(one)) return isRelease(other)
  const ours = deploymentIn(one)
  const theirs = deploymentIn(other)
  if (!ours || !theirs || ours.plan !== undefined) return false
  return mayBeVersions(ours.artifact, theirs.artifact)
}

/** An emergency signs no ancestors, so it counts as the proposal that it has copied. */
async function withCopied(target: Target, row: Row, own: OrderEvidence): Promise<OrderEvidence> {
  const [prefix = ''] = row.paths
  if (row.kind !== 'emergency') return own
  const original = originalAmong(await target.list({ prefix, limit: originalsSearchedMax }), row)
  const copied = original && (await target.versionIn(original))
  return copied && !areDifferentBuilds(copied.build, own.build) ? copied : own
}

async function ofWaiting(
  target: Target,
  own: OrderEvidence,
  author: string,
): Promise<readonly string[]> {
  const rows = (await target.list({ author, states: openStates })).slice(0, waitingReadMax)
  const said = await mapInGroups(
    rows,
    async (row) => {
      const theirs = await target.versionIn(row)
      if (theirs === undefined || theirs.openedIndex === own.openedIndex) return []
      const order = orderOf(own, theirs)
      if (order === 'unknown') return [unorderedText(row.changeId, theirs.build)]
      const isVersion = areVersions(own.build.name ?? '', theirs.build.name ?? '')
      return order === 'older' && isVersion ? [newerVersionText(row.changeId)] : []
    },
    4,
  )
  return said.flat()
}

/** Compares with the version that was approved last. */
async function ofApproved(
  target: Target,
  own: OrderEvidence,
  path: Path,
): Promise<readonly string[]> {
  // A later change of a digest's path may have revoked it.
  const passed = new Set(releaseTargetAt(path) === null ? [path] : [])
  for (const row of await target.list({ states: ['ACTIVE'], limit: approvedReadMax })) {
    const [other = ''] = row.paths
    const theirs = passed.has(other) ? undefined : await target.versionIn(row)
    passed.add(other)
    if (theirs === undefined) continue
    // Somebody who starts a job by hand can give an old image, which then bears the newest commit.
    const isNewer =
      orderOf({ ...own, goesBack: false }, theirs) === 'newer' &&
      !hasLowerVersion(own.build, theirs.build)
    return isNewer ? [] : [mayGoBackText(row.changeId, theirs.build)]
  }
  return []
}
