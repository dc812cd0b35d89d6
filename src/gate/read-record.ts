import { openStates, type Path, type Revision } from '../approval/index.js'
import { releaseTargetAt } from '../kubernetes/index.js'
import { mapInGroups } from '../base/map-in-groups.js'
import type { ChangeSummary } from '../queries/index.js'
import {
  approvedBy,
  deploymentAt,
  recordOf,
  releasesOf,
  type RecordedDeployment,
  type TargetReleases,
} from '../deployments/index.js'
import type { CountersignClient, ReadOptions } from '../client/index.js'

interface Query {
  readonly prefix: string
  readonly limit: number
  readonly onlyActive: boolean
  readonly local: boolean
}

interface DeploymentRecord {
  /** Newest first. */
  readonly deployments: readonly RecordedDeployment[]
  /** Sorted by target. */
  readonly releases: readonly TargetReleases[]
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
  return {
    deployments: deployments.sort((a, b) => b.revision - a.revision).slice(0, limit),
    releases,
    waiting: open.value,
    revision: open.revision,
  }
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
