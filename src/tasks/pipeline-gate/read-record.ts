import { openStates, type Path, type Revision } from '../../core/approval/index.js'
import { releaseTargetAt } from '../../domain/kubernetes/index.js'
import { ignoring } from '../../base/failures.js'
import { mapInGroups } from '../../base/map-in-groups.js'
import type { ChangeSummary } from '../../domain/queries/index.js'
import {
  approvedBy,
  deploymentAt,
  originalAmong,
  originalsSearchedMax,
  recordOf,
  releaseRows,
  releasesOf,
  type OrderEvidence,
  type RecordedDeployment,
  type TargetReleases,
} from '../../domain/deployments/index.js'
import type { CountersignClient, ReadOptions } from '../../client/api/index.js'
import {
  contestedAmong,
  markDeployments,
  markReleases,
  proposalEvidenceIn,
  type DeployingChange,
  type MarkedDeployment,
  type MarkedReleases,
} from '../../domain/deployments/words/index.js'

interface Query {
  readonly prefix: string
  readonly limit: number
  readonly onlyActive: boolean
  readonly local: boolean
}

interface DeploymentRecord {
  /** Newest first. */
  readonly deployments: readonly MarkedDeployment[]
  /** Sorted by target. */
  readonly releases: readonly MarkedReleases[]
  readonly waiting: readonly ChangeSummary[]
  readonly revision: Revision
}

export async function readRecord(
  client: CountersignClient,
  query: Query,
): Promise<DeploymentRecord> {
  const { prefix, limit, onlyActive, local } = query
  const open = await client.listChanges({ prefix, local, limit, states: openStates })
  const found = await (onlyActive ? activePaths : writtenPaths)(client, query)
  const paths = found.filter((path) => !isRelease(path))
  const releases: TargetReleases[] = []
  for (const path of found.filter(isRelease).sort()) {
    const target = releasesOf((await client.history(path, { local, limit: 2 })).value)
    if (target !== null) releases.push(target)
  }
  const read = await mapInGroups(paths, (path) => approvalsAt(client, path, { local }))
  const deployments = read.flat().filter(({ state }) => !onlyActive || state === 'active')
  const newest = deployments.sort((a, b) => b.revision - a.revision).slice(0, limit)
  // The history of a path does not tell the kind of a change.
  const ids = new Set([...newest, ...releaseRows(releases)].map(({ changeId }) => changeId))
  const changes = await mapInGroups([...ids].filter(Boolean), (idPrefix) =>
    client.listChanges({ idPrefix, local, limit: 1 }),
  )
  const summaries = changes.flatMap(({ value }) => value)
  const evidence = await mapInGroups(
    contestedAmong(newest, summaries),
    async ({ row, by }) => [by.changeId, await readEvidence(client, row.path, by, local)] as const,
  )
  return {
    deployments: markDeployments(newest, summaries, new Map(evidence)),
    releases: markReleases(releases, summaries),
    waiting: open.value,
    revision: open.revision,
  }
}

async function readEvidence(
  client: CountersignClient,
  prefix: Path,
  by: DeployingChange,
  local: boolean,
): Promise<OrderEvidence | undefined> {
  const query = { prefix, local, limit: originalsSearchedMax }
  const rows = by.kind === 'emergency' ? (await client.listChanges(query)).value : []
  const { changeId } = originalAmong(rows, by) ?? by
  const read = await client.getChange(changeId, { local }).catch(ignoring('NOT_A_READER'))
  return read && proposalEvidenceIn(read.value)
}

const isRelease = (path: Path): boolean => releaseTargetAt(path) !== null

async function activePaths(client: CountersignClient, query: Query): Promise<Path[]> {
  const { value: entries } = await client.list(query.prefix, { local: query.local, reader: 'tree' })
  const approvals = entries
    .filter((entry) => approvedBy(entry) !== null)
    .sort((a, b) => b.modRevision - a.modRevision)
    .slice(0, query.limit)
  return [...approvals, ...entries.filter(({ path }) => isRelease(path))].map(({ path }) => path)
}

/** Returns the paths of the latest changes. Revocations are changes too, so it reads until it has enough paths. */
async function writtenPaths(client: CountersignClient, query: Query): Promise<Path[]> {
  const { prefix, local } = query
  const states = ['ACTIVE', 'ROLLED_BACK'] as const
  for (let limit = 2 * query.limit; ; limit *= 2) {
    const { value: changes } = await client.listChanges({ prefix, local, limit, states })
    const paths = new Set(changes.flatMap((change) => change.paths))
    const under = [...paths].filter((path) => path.startsWith(prefix))
    const found = under.filter((path) => deploymentAt(path))
    if (found.length >= query.limit || changes.length < limit) {
      return [...found, ...under.filter(isRelease)]
    }
  }
}

async function approvalsAt(
  client: CountersignClient,
  path: Path,
  options: ReadOptions,
): Promise<RecordedDeployment[]> {
  const { value: writes } = await client.history(path, options)
  return writes.flatMap((write, place) => recordOf(write, writes[place - 1]) ?? [])
}
