/** Makes the view of services from the state, and from what one node has heard of replicas. */
import { deploymentsPrefix, type Ms } from '../../../core/approval/index.js'
import { eachInSteps, sortInSteps } from '../../../base/lists-in-steps.js'
import { mapInSteps, type Steps } from '../../../base/steps.js'
import type { KnownReplica } from '../../rollouts/index.js'
import { compareCodeUnits } from '../../../core/signing/index.js'
import type { ReadContext } from '../../../core/state-machine/apply-context.js'
import type { ReadFilter } from '../access/read-filter.js'
import { openFilter } from '../access/state-filters.js'
import type { StandingView } from '../views.js'
import { gatherActivity, type Activity } from './activity.js'
import { artifactOf, countArtifacts, seesArtifacts } from './artifacts.js'
import { Configurations } from './configurations.js'
import { listDeployments } from './deployments.js'
import { compareSettings, type SharedSides, listDifferences } from './differences.js'
import { Environments } from '../../environments/index.js'
import { Folders } from './folders.js'
import { healthOf, healthOrder, overallHealthOf, replicaStateOrder } from './health.js'
import { cellItemsMax, serviceItemsMax, serviceListBytesMax, serviceReplicasMax } from './limits.js'
import { findMembers, type FleetMember } from './members.js'
import { rowsOf, type FleetRow } from './rows.js'
import { switchOf } from './switches.js'
import type {
  ServiceCell,
  ServiceDetail,
  ServiceList,
  ServiceQuery,
  ServiceRow,
  ServiceSwitch,
  SettingDifference,
  SourceComparison,
} from './types.js'
import { countReplicas, showReplica, type CountedReplica } from './replicas.js'
import { countUpdates } from './updates.js'

export interface FleetInput {
  readonly units: readonly KnownReplica[]
  /** False while the node may not have heard all replicas yet. */
  readonly isComplete: boolean
  readonly requestHarmOf?: (replica: KnownReplica) => string | undefined
  /** The standing approvals, as the caller may see them. */
  readonly standing: readonly StandingView[]
  readonly nowMs: Ms
  /** Absent if every path is readable. */
  readonly access?: ReadFilter
}

/** A name that fits no service gives the names that exist. */
export type FoundService = ServiceDetail | { readonly names: readonly string[] }

interface Scene {
  readonly folders: Folders
  readonly environments: Environments
  readonly rows: readonly FleetRow[]
  readonly activity: Activity
  readonly configurations: Configurations
  readonly isComplete: boolean
  readonly requestHarmOf: FleetInput['requestHarmOf']
}

export function* serviceList(current: () => ReadContext, input: FleetInput): Steps<ServiceList> {
  const scene = yield* sceneOf(current, input)
  const all: ServiceRow[] = []
  for (const row of scene.rows) {
    const cells: ServiceCell[] = []
    for (const member of row.members)
      cells.push((yield* cellOf(scene, row, member, cellItemsMax)).cell)
    all.push(withHealth(row, cells))
  }
  const services: ServiceRow[] = []
  let bytes = 0
  for (const row of yield* sortInSteps(all, troubleFirst)) {
    bytes += Buffer.byteLength(JSON.stringify(row))
    if (bytes > serviceListBytesMax) break
    services.push(row)
    yield 0
  }
  const names = new Set(services.flatMap(({ cells }) => cells.map((cell) => cell.environment)))
  return { environments: [...names].sort(scene.environments.compare), services, total: all.length }
}

export function* serviceDetail(
  current: () => ReadContext,
  input: FleetInput,
  { name, unit: wanted = '' }: ServiceQuery,
): Steps<FoundService> {
  const scene = yield* sceneOf(current, input)
  const row = scene.rows.find(
    (one) => one.name === name || one.members.some(({ record }) => record?.name === name),
  )
  if (row === undefined) return { names: scene.rows.map((one) => one.name) }
  const cells: ServiceCell[] = []
  const matching: (readonly [CountedReplica, FleetMember])[] = []
  let differences: readonly SettingDifference[] = []
  for (const member of row.members) {
    const { cell, units } = yield* cellOf(scene, row, member, serviceItemsMax)
    cells.push(cell)
    const shared = sharedSides(row.members, cell.source?.folder, cell.folder)
    differences = differences.concat(yield* listDifferences(scene.folders, cell, shared))
    yield* eachInSteps(units, (one) => {
      if (one.unit.unit.includes(wanted)) matching.push([one, member])
    })
  }
  const sorted = yield* sortInSteps(matching, ([a], [b]) => worstReplicaFirst(a, b))
  const units = yield* mapInSteps(sorted.slice(0, serviceReplicasMax), ([one, member]) => {
    const { access } = scene.folders
    const artifact = seesArtifacts(access, member) ? artifactOf(one.unit) : undefined
    return { ...showReplica(one, member.environment, access), ...(artifact && { artifact }) }
  })
  return { ...withHealth(row, cells), units, unitsTotal: matching.length, differences }
}

function* sceneOf(current: () => ReadContext, input: FleetInput): Steps<Scene> {
  const { access = openFilter(current), units, isComplete, requestHarmOf } = input
  const folders = new Folders(current, access)
  const policies = [...current().state.governance.policies()]
  const environments = new Environments(policies.flatMap(({ document }) => document.rules))
  const members = yield* findMembers(folders, environments, units)
  const rows = yield* rowsOf(members, environments)
  const places = new Set(members.flatMap(placesOf))
  const activity = yield* gatherActivity(folders, environments, places, input)
  const configurations = new Configurations(folders)
  return { folders, environments, rows, activity, configurations, isComplete, requestHarmOf }
}

function* cellOf(
  scene: Scene,
  row: FleetRow,
  member: FleetMember,
  itemsMax: number,
): Steps<{ readonly cell: ServiceCell; readonly units: readonly CountedReplica[] }> {
  const { folders, configurations } = scene
  const { environment, record, folder, reads } = member
  const { mayWatch, seesAllOf, titled } = folders.access
  const isPartial = !reads.every(seesAllOf)
  const isRestricted =
    isPartial && !seesAllOf(folder) && (yield* folders.visible(folder)).length === 0
  const prefixes = record?.defaultPrefixes?.filter((one, at) => at === 0 || mayWatch(one)) ?? []
  const census = yield* countReplicas(isRestricted ? [] : member.units, configurations, prefixes)
  const { states, running, unread } = census
  const units = census.units.length - (states.unreporting ?? 0)
  const updates = yield* countUpdates(census.units, itemsMax)
  const artifacts = seesArtifacts(folders.access, member)
    ? yield* countArtifacts(folders, member.targets, census.units, itemsMax)
    : undefined
  const { counts, ...underWay } = yield* activityOf(scene, member, itemsMax)
  const { rollouts } = underWay
  const source = isRestricted ? undefined : yield* compareWithSource(scene, row, member)
  const requestHarm = census.units.map(({ unit }) => scene.requestHarmOf?.(unit)).find(Boolean)
  const harm = requestHarm === undefined ? {} : { requestHarm }
  const health = isRestricted
    ? 'restricted'
    : healthOf({ states, units, rollouts, ...harm }, scene.isComplete)
  const cell: ServiceCell = {
    environment,
    ...(record && { record: record.name }),
    folder,
    reads,
    health: record?.status === 'suspended' ? 'suspended' : health,
    ...harm,
    units,
    states,
    running: running.slice(0, itemsMax).map(titled),
    ...(updates.total > 0 && { updates: updates.listed.map(titled) }),
    ...(unread.length > 0 && { unread }),
    ...(artifacts && { artifacts }),
    ...underWay,
    counts: {
      running: running.length,
      ...counts,
      ...(updates.total > 0 && { updates: updates.total }),
    },
    ...(source && { source }),
    isPartial,
  }
  yield 0
  return { cell, units: census.units }
}

const placesOf = ({ reads, targets }: FleetMember): readonly string[] => [...reads, ...targets]

interface CellActivity extends Pick<
  ServiceCell,
  'deployments' | 'rollouts' | 'waiting' | 'temporary' | 'switches'
> {
  readonly counts: Omit<ServiceCell['counts'], 'running' | 'updates'>
}

/** Returns the part of a cell that does not depend on its replicas. */
function* activityOf(
  { folders, activity }: Scene,
  member: FleetMember,
  itemsMax: number,
): Steps<CellActivity> {
  const places = placesOf(member)
  const deployments = yield* listDeployments(folders, member.targets)
  const rollouts = activity.rollouts.under(places)
  const waiting = activity.waiting.under(places)
  const temporary = activity.temporary.under(places)
  // The list is cut short, which must not hide a switch that needs a renewal.
  const standing = activity.standing
    .under(places)
    .filter(({ state }) => state !== 'ended')
    .toSorted(
      (a, b) =>
        Number(a.state === 'in-force') - Number(b.state === 'in-force') ||
        a.document.until - b.document.until,
    )
  const switches: ServiceSwitch[] = []
  for (const view of standing.slice(0, itemsMax))
    switches.push(yield* switchOf(folders, activity, view, member))
  return {
    ...(deployments.length > 0 && { deployments: deployments.slice(0, itemsMax) }),
    rollouts: rollouts.slice(0, itemsMax),
    waiting: waiting.slice(0, itemsMax),
    temporary: temporary.slice(0, itemsMax),
    switches,
    counts: {
      rollouts: rollouts.length,
      waiting: waiting.length,
      temporary: temporary.length,
      switches: standing.length,
      ...(deployments.length > 0 && { deployments: deployments.length }),
    },
  }
}

/** Without a rule, the source is the environment to the left in the row. */
function* compareWithSource(
  { environments, folders }: Scene,
  { members }: FleetRow,
  member: FleetMember,
): Steps<SourceComparison | undefined> {
  const { folder: to } = member
  const from = environments.sourceOf(to) ?? members[members.indexOf(member) - 1]?.folder
  // Releases and approvals of artifacts name their targets, so they always differ.
  if (!from || to === '' || to.startsWith(deploymentsPrefix)) return undefined
  const compared = yield* compareSettings(folders, { from, to }, sharedSides(members, from, to))
  if (compared === undefined) return undefined
  return {
    environment: environments.locate(from).environment,
    folder: from,
    differing: compared.differing.length,
    sealed: compared.sealed.length,
  }
}

/** If no service has joined for one side, its prefixes are unknown, and only the two folders are compared. */
function sharedSides(
  members: readonly FleetMember[],
  from: string | undefined,
  to: string,
): SharedSides {
  const [source, target] = [from, to].map((side) => {
    const record = members.find(({ folder }) => folder === side)?.record
    const [own = side, ...shared] = record?.defaultPrefixes ?? []
    return record !== undefined && record.status !== 'described' && own === side
      ? shared
      : undefined
  })
  return source && target ? { from: source, to: target } : { from: [], to: [] }
}

const withHealth = ({ name }: FleetRow, cells: readonly ServiceCell[]): ServiceRow => ({
  name,
  health: overallHealthOf(cells),
  cells,
})

const troubleFirst = (a: ServiceRow, b: ServiceRow): number =>
  healthOrder.indexOf(a.health) - healthOrder.indexOf(b.health) || compareCodeUnits(a.name, b.name)

const worstReplicaFirst = (a: CountedReplica, b: CountedReplica): number =>
  replicaStateOrder.indexOf(a.state) - replicaStateOrder.indexOf(b.state) ||
  compareCodeUnits(a.unit.unit, b.unit.unit)
