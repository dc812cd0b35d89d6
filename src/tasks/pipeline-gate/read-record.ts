import { openStates, type Path, type Revision } from '../../core/approval/index.js'
import { releaseTargetAt } from '../../domain/kubernetes/index.js'
import { mapInGroups } from '../../base/map-in-groups.js'
import type { ChangeSummary } from '../../domain/queries/index.js'
import {
  approvedBy,
  deploymentAt,
  recordOf,
  releaseRows,
  releasesOf,
  type RecordedDeployment,
  type TargetReleases,
} from '../../domain/deployments/index.js'
import type { CountersignClient, ReadOptions } from '../../client/api/index.js'
import { productOf } from '../../domain/wording/review/index.js'

interface Query {
  readonly prefix: string
  readonly limit: number
  readonly onlyActive: boolean
  readonly local: boolean
}

/** Null for an ordinary approval. */
export type Emergency = { readonly isRatified: boolean } | null

interface DeploymentRecord {
  /** Newest first. */
  readonly deployments: readonly RecordedDeployment[]
  /** By the id of the change, for those deployments and releases that were emergencies. */
  readonly emergencies: ReadonlyMap<string, Emergency>
  /** By the id of an active deployment's change, the change of a version that was proposed later and took effect earlier. */
  readonly overtakers: ReadonlyMap<string, string>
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
  const newest = deployments.sort((a, b) => b.revision - a.revision).slice(0, limit)
  // The history of a path does not tell the kind of a change.
  const ids = new Set([...newest, ...releaseRows(releases)].map(({ changeId }) => changeId))
  const changes = await mapInGroups([...ids].filter(Boolean), (idPrefix) =>
    client.listChanges({ idPrefix, local, limit: 1 }),
  )
  const summaries = changes.flatMap(({ value }) => value)
  const urgent = summaries.filter(({ kind }) => kind === 'emergency')
  return {
    deployments: newest,
    emergencies: new Map(
      urgent.map(({ changeId, review }) => [
        changeId,
        { isRatified: review?.state === 'ratified' },
      ]),
    ),
    overtakers: overtakersAmong(newest, summaries),
    releases,
    waiting: open.value,
    revision: open.revision,
  }
}

/** `deployments` has the newest first. */
function overtakersAmong(
  deployments: readonly RecordedDeployment[],
  changes: readonly ChangeSummary[],
): ReadonlyMap<string, string> {
  const opened = new Map(changes.map(({ changeId, openedIndex }) => [changeId, openedIndex]))
  const overtakers = new Map<string, string>()
  const latest = new Map<string, { readonly changeId: string; readonly openedIndex: Revision }>()
  for (const { target, artifact, changeId, state, author } of deployments.toReversed()) {
    const openedIndex = opened.get(changeId)
    // What a rollback has restored has the id of another change.
    if (state !== 'active' || author === null || openedIndex === undefined) continue
    const thing = `${target} ${productOf(artifact)}`
    const ahead = latest.get(thing)
    if (ahead !== undefined && ahead.openedIndex > openedIndex)
      overtakers.set(changeId, ahead.changeId)
    else latest.set(thing, { changeId, openedIndex })
  }
  return overtakers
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
