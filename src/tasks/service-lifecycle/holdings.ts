/** Reads all that the cluster holds for a service, in each of its environments. */
import {
  defaultPrefixesIn,
  deploymentsPrefix,
  documentsIn,
  globsOverlap,
  kindOfPath,
  overlapsSome,
  parsedGlobs,
  pathOf,
  restrictionsAgainst,
  serviceRecordsOf,
  type Glob,
  type Governed,
  type GovernedDocument,
  type Id,
  type ServiceRecord,
} from '../../core/approval/index.js'
import { badInput, failure, ignoring } from '../../base/failures.js'
import type { AuthorAccess } from '../../client/changes/index.js'
import type { CountersignClient } from '../../client/api/index.js'
import { requireLevel } from '../../client/api/internal.js'
import type { EntryView, ServiceCell } from '../../domain/queries/index.js'
import { decodeEntries, governedAfter, valuesOf } from '../../client/changes/governed-documents.js'

export interface Holdings {
  /** As the user gave it. */
  readonly name: string
  readonly records: readonly ServiceRecord[]
  /** The prefixes that belong to it alone. */
  readonly folders: readonly string[]
  readonly entries: readonly EntryView[]
  /** The other prefixes that it reads, and why they stay. */
  readonly shared: ReadonlyMap<string, string>
  /** Without the freezes that have ended. */
  readonly documents: readonly GovernedDocument[]
  /** The entries that hold the documents. */
  readonly sources: readonly EntryView[]
  readonly governed: Governed
  readonly lowRisk: readonly Glob[]
  /** The paths of the standing approvals that are suspended or have expired. Writing one would renew it. */
  readonly dormant: readonly string[]
  readonly runningUnits: number
  /** True if some of them refuse the latest values. */
  readonly isRefusing: boolean
}

export async function readHoldings(access: AuthorAccess, name: string): Promise<Holdings> {
  const { person } = await access.author()
  const client = await access.client()
  await requireLevel(client)
  const system = await readSystem(access)
  const { all } = system
  const cells = await readCells(client, name, all)
  const records = all.filter((one) =>
    one.status === 'removed'
      ? wasCalled(one, name)
      : cells.some(({ record }) => record === one.name),
  )
  if (records.length === 0) {
    throw failure(
      'UNKNOWN_SERVICE',
      `No service has joined as ${name}.`,
      '`countersign services` lists them.',
    )
  }
  const places = await readPlaces(client, records, all)
  refuseUnreadable({ ...system, ...places }, person)
  return {
    ...system,
    ...places,
    name,
    entries: await readEntries(client, places.folders),
    runningUnits: countRunning(cells),
    isRefusing: cells.some(({ states }) => (states.refused ?? 0) > 0),
  }
}

/** Reads the holdings of exactly these services, as if no replica ran. It needs no key. */
export async function readHoldingsOf(access: AuthorAccess, ids: readonly Id[]): Promise<Holdings> {
  const system = await readSystem(access)
  const places = await readPlaces(
    await access.client(),
    system.all.filter(({ name }) => ids.includes(name)),
    system.all,
  )
  const entries = await readEntries(await access.client(), places.folders)
  return { ...system, ...places, name: ids.join(), entries, runningUnits: 0, isRefusing: false }
}

export async function countRunningReplicas(
  client: CountersignClient,
  { records }: Holdings,
): Promise<number> {
  const cells = records.map(async ({ name }) =>
    (await readCells(client, name, [])).filter(({ record }) => record === name),
  )
  return countRunning((await Promise.all(cells)).flat())
}

export function refuseRunning({ name, runningUnits: count }: Holdings): void {
  if (count === 0) return
  throw badInput(
    `${count === 1 ? '1 replica' : `${count} replicas`} of ${name} still ${count === 1 ? 'runs' : 'run'}.`,
    `Stop ${count === 1 ? 'it' : 'them'} first. A job counts for a minute after its last read. To see where: countersign services ${name}`,
  )
}

interface System extends Pick<
  Holdings,
  'sources' | 'documents' | 'governed' | 'lowRisk' | 'dormant'
> {
  readonly all: readonly ServiceRecord[]
}

async function readSystem(access: AuthorAccess): Promise<System> {
  const client = await access.client()
  const { genesis } = await access.cluster()
  const { value: listing } = await client.list('/sys/')
  const sources = listing.filter(({ path }) => ![null, 'node'].includes(kindOfPath(path)))
  const documents = decodeEntries(sources).filter(
    ({ kind, value }) =>
      kind !== 'freeze' || (value !== 'deleted' && value.until > access.wallMs()),
  )
  const dormant = (await client.listStanding()).value.approvals
    .filter(({ state }) => ['suspended', 'expired', 'restored'].includes(state))
    .map(({ name }) => pathOf({ kind: 'standing', name }))
  const governed = governedAfter(genesis, documents)
  const all = serviceRecordsOf(governed.people(), valuesOf(documents, 'service'))
  return { sources, documents, governed, all, dormant, lowRisk: genesis.floor.lowRisk }
}

/** Reads them from the history, because a retirement deletes the description in its first part. */
async function readDefaultPrefixes(
  client: CountersignClient,
  name: Id,
): Promise<readonly string[]> {
  const { value: writes } = await client.history(pathOf({ kind: 'service', name }), { limit: 2 })
  return defaultPrefixesIn(documentsIn('service', writes)[0])
}

async function readPlaces(
  client: CountersignClient,
  records: readonly ServiceRecord[],
  all: readonly ServiceRecord[],
): Promise<Pick<Holdings, 'records' | 'folders' | 'shared'>> {
  const others = all.filter((one) => !records.includes(one) && one.status !== 'removed')
  const prefixes = [...new Set(records.flatMap((one) => one.prefixes))]
  const defaults = new Map<Id, readonly string[]>()
  for (const one of all)
    if (!others.includes(one) && one.prefixes.some((prefix) => prefixes.includes(prefix)))
      defaults.set(one.name, await readDefaultPrefixes(client, one.name))
  const shared = new Map<string, string>()
  for (const prefix of prefixes) {
    const why = whyShared(prefix, records, others, defaults)
    if (why !== undefined) shared.set(prefix, why)
  }
  const own = prefixes.filter((prefix) => !shared.has(prefix))
  const folders = own.filter(
    (inner) => !own.some((outer) => outer !== inner && inner.startsWith(outer)),
  )
  return { records, folders, shared }
}

export async function readEntries(
  client: CountersignClient,
  folders: readonly string[],
): Promise<readonly EntryView[]> {
  const listed = await Promise.all(folders.map((folder) => client.list(folder, { reader: 'tree' })))
  return listed.flatMap(({ value }) => value)
}

/** The name of a row stands for all its environments. A prefix, or another name under which it has joined, stands for one. */
async function readCells(
  client: CountersignClient,
  name: string,
  all: readonly ServiceRecord[],
): Promise<readonly ServiceCell[]> {
  const owners = all.filter(
    ({ prefixes, status }) => status !== 'removed' && prefixes.includes(name),
  )
  if (owners.length > 1) {
    throw badInput(
      `Several services read ${name}.`,
      `Name one: ${owners.map((one) => one.name).join(', ')}`,
    )
  }
  const asked = owners[0]?.name ?? name
  const row = (await client.getService({ name: asked }).catch(ignoring('UNKNOWN_SERVICE')))?.value
  return row?.cells.filter(({ record }) => row.name === name || record === asked) ?? []
}

/** A removed service has no row, but may have left something behind. */
function wasCalled({ name: id, prefixes }: ServiceRecord, name: string): boolean {
  return (
    id === name ||
    prefixes.some((prefix) => prefix === name || id === `${name}-${prefix.split('/')[1] ?? ''}`)
  )
}

export function overlapsFolder(glob: Glob, folder: string): boolean {
  const [one = [], other = []] = parsedGlobs([glob, `${folder}**`])
  return globsOverlap(one, other)
}

/** Programs that never joined may read a folder too. So it counts as the service's own only if nothing suggests otherwise. */
function whyShared(
  prefix: string,
  records: readonly ServiceRecord[],
  others: readonly ServiceRecord[],
  defaults: ReadonlyMap<Id, readonly string[]>,
): string | undefined {
  if (prefix.startsWith(deploymentsPrefix))
    return 'its pods may still need those approvals. See `countersign deployments revoke`'
  const reader = others.find(({ reads }) => reads.some((glob) => overlapsFolder(glob, prefix)))
  if (reader !== undefined) return `${reader.name} reads it too`
  const sharers = [...defaults].flatMap(([id, list]) => (list.indexOf(prefix) > 0 ? id : []))
  const readers = records.filter(({ prefixes }) => prefixes.includes(prefix))
  if (readers.some(({ name }) => !sharers.includes(name) && isNamedAfter(prefix, name)))
    return undefined
  if (sharers.length > 0) return 'it holds shared values'
  // An invitation may have named the shared prefix first by mistake.
  const isOwn = ({ name, prefixes }: ServiceRecord): boolean =>
    prefixes.length === 1 ||
    (defaults.get(name)?.[0] === prefix && !prefixes.some((one) => one.endsWith(`/${name}/`)))
  const isTopFolder = prefix.split('/').length === 3
  return !isTopFolder && readers.some(isOwn) ? undefined : 'it is not named after the service'
}

function isNamedAfter(prefix: string, name: Id): boolean {
  const [top, ...below] = prefix.split('/').slice(1, -1)
  return below.length === 0 ? top === name : below.some((one) => `-${name}-`.includes(`-${one}-`))
}

function refuseUnreadable(
  { governed, documents, folders }: Pick<Holdings, 'governed' | 'documents' | 'folders'>,
  person: Id,
): void {
  const restrictions = restrictionsAgainst(
    { ...governed, readers: valuesOf(documents, 'readers') },
    person,
  )
  const hidden = folders.find((folder) => overlapsSome(restrictions, `${folder}**`))
  if (hidden === undefined) return
  throw failure(
    'NOT_A_READER',
    `${person} may not read all of ${hidden}.`,
    'Let one of its readers run this command.',
  )
}

function countRunning(cells: readonly ServiceCell[]): number {
  const count = cells
    .flatMap(({ states }) => Object.entries(states))
    .reduce(
      (sum, [state, replicas]) => (state === 'silent' || state === 'died' ? sum : sum + replicas),
      0,
    )
  if (count > 0 || cells.every(({ health }) => health !== 'unknown')) return count
  throw failure(
    'NODE_STARTING',
    'The node has just started, and does not know yet which replicas run.',
    'Try again in a few seconds.',
  )
}
