/** Lists a page of flags, each with its value in every environment. It scans only paths, and reads only that page's values. */
import { documentsIn, openStates } from '../../../../core/approval/index.js'
import { groupedBy } from '../../../../base/grouped-by.js'
import { pushAll } from '../../../../base/lists.js'
import type { Steps } from '../../../../base/steps.js'
import { compareCodeUnits, type Json } from '../../../../core/signing/index.js'
import {
  flagKeyOf,
  flagsAmong,
  flagsFolder,
  flagsFolderOf,
  isUnderFlags,
  joinFolder,
} from '../../../../domain/flags/index.js'
import type { ChangeSummary, EntryView } from '../../../../domain/queries/index.js'
import { Environments, type Location } from '../../../../domain/environments/index.js'
import { valueIn } from '../../../../domain/differences/index.js'
import type { ConfigReads } from '../../../node/ports/index.js'
import { changesPage } from '../../reading/index.js'
import { pathsSearchedMax } from '../limits.js'
import { bytesOf, pathsInStep, pathsUnder } from './values-view.js'

export interface FlagCell {
  readonly path: string
  readonly environment: string
  /** `unset`: the service has other values in this environment, or a change waits to add this one. */
  readonly state: 'set' | 'unset' | 'sealed' | 'large'
  /** The latest write, as readers get it. Present if the state is `set`. */
  readonly value?: Json
  readonly isFolder: boolean
  readonly isRollingOut: boolean
  /** The open changes that write it, newest first. */
  readonly waiting: readonly Pick<ChangeSummary, 'changeId' | 'title'>[]
}

export interface FlagRow {
  readonly key: string
  /** The folder over `flags/`, without its environment. */
  readonly service: string
  readonly cells: readonly FlagCell[]
  /** The number of cells that are left out. */
  readonly more: number
}

export interface FlagsAnswer {
  readonly rows: readonly FlagRow[]
  /** The environments of these rows, sources first. */
  readonly environments: readonly string[]
  /** The number of rows on all pages. */
  readonly total: number
  /** From 1. A page that does not exist gives the last. */
  readonly page: number
  readonly pageSize: number
  /** Folders in which a new flag could go, each with a final slash. Those with flags come first. */
  readonly folders: readonly string[]
  /** True if the scan stopped before the last path. */
  readonly isCut: boolean
}

export interface FlagsQuery {
  /** Words that must all be in the path. */
  readonly q: string
  readonly page: number
}

const pageSize = 25
const cellsInRowMax = 12
const cellBytesMax = 16 * 1024
const cellPathsMax = 100
const waitingInCellMax = 3
const changesReadMax = 1000
const foldersMax = 1000

type Now = () => ConfigReads

interface Place extends Location {
  /** The folder `flags/`. */
  readonly folder: string
}

interface Found extends Place {
  readonly path: string
  readonly paths: readonly string[]
}

export function* listFlags(now: Now, query: FlagsQuery): Steps<FlagsAnswer> {
  const { paths, tops, isCut } = yield* scan(now)
  const waiting = yield* readWaiting(now)
  const environments = yield* readEnvironments(now)
  const places: Place[] = []
  const found: Found[] = []
  const words = query.q.toLowerCase().match(/\S+/g) ?? []
  const all = new Set([...paths, ...waiting.keys()])
  for (const [folder = '', inside] of groupedBy(all, flagsFolderOf)) {
    const place = { folder, ...environments.locate(parentOf(folder)) }
    places.push(place)
    // A flag never spans two names in the folder, so each name is a step of its own.
    for (const named of groupedBy(
      inside,
      (path) => path.slice(folder.length).split('/')[0],
    ).values()) {
      for (const [path, own] of flagsAmong(named)) {
        if (words.every((word) => path.toLowerCase().includes(word)))
          found.push({ ...place, path, paths: own })
      }
      yield 0
    }
  }
  const byName = groupedBy(
    found,
    ({ rest, folder, path }) => `${rest} ${path.slice(folder.length)}`,
  )
  const page = Math.min(query.page, Math.max(1, Math.ceil(byName.size / pageSize)))
  const names = [...byName.keys()].sort(compareCodeUnits)
  const known = new Set(places.map(({ folder }) => parentOf(folder)))
  for (const top of tops) {
    if (!known.has(top)) places.push({ folder: top + flagsFolder, ...environments.locate(top) })
  }
  const ofService = groupedBy(places, ({ rest }) => rest)
  const rows: FlagRow[] = []
  for (const name of names.slice((page - 1) * pageSize, page * pageSize)) {
    const own = byName.get(name) ?? []
    const [first] = own
    if (first === undefined) continue
    // A search for one environment must not show the flag as missing in the others.
    const missing = words.length > 0 ? [] : missingAmong(own, ofService.get(first.rest) ?? [])
    const cells: FlagCell[] = []
    const wanted = [...own, ...missing]
    for (const one of wanted.slice(0, cellsInRowMax)) cells.push(yield* cellOf(now, one, waiting))
    const more = wanted.length - cells.length
    rows.push({ key: flagKeyOf(first.path), service: first.rest, cells, more })
  }
  const shown = new Set(rows.flatMap(({ cells }) => cells.map(({ environment }) => environment)))
  return {
    rows,
    environments: [...shown].sort(environments.compare),
    total: byName.size,
    page,
    pageSize,
    folders: places.slice(0, foldersMax).map(({ folder }) => parentOf(folder)),
    isCut,
  }
}

const parentOf = (folder: string): string => folder.slice(0, -flagsFolder.length)

function missingAmong(own: readonly Found[], places: readonly Place[]): readonly Found[] {
  const name = own[0]?.path.slice(own[0].folder.length) ?? ''
  const taken = new Set(own.map(({ folder }) => folder))
  return places
    .filter(({ folder }) => !taken.has(folder))
    .map((place) => ({ ...place, path: place.folder + name, paths: [] }))
}

/** `tops` are the folders of two segments, such as `/prod/shop/`. */
function* scan(now: Now): Steps<{
  readonly paths: readonly string[]
  readonly tops: ReadonlySet<string>
  readonly isCut: boolean
}> {
  const paths: string[] = []
  const tops = new Set<string>()
  let after: string | undefined
  for (let seen = 0; seen < pathsSearchedMax; seen += pathsInStep) {
    const step = yield* pathsUnder(now, '/', after, pathsInStep)
    pushAll(paths, step.filter(isUnderFlags))
    for (const path of tops.size < foldersMax ? step : []) {
      const [top] = /^\/(?!sys\/|deployments\/|flags\/)[^/]+\/(?!flags\/)[^/]+\//.exec(path) ?? []
      if (top !== undefined) tops.add(top)
    }
    if (step.length < pathsInStep) return { paths, tops, isCut: false }
    after = step.at(-1)
  }
  return { paths, tops, isCut: true }
}

type Waiting = ReadonlyMap<string, FlagCell['waiting']>

function* readWaiting(now: Now): Steps<Waiting> {
  const filter = { states: openStates, limit: changesReadMax }
  const changes = yield* changesPage(now, filter, ({ changeId, title, paths }) =>
    paths.filter(isUnderFlags).map((path) => ({ path, changeId, title })),
  )
  return groupedBy(changes.flat(), ({ path }) => path)
}

function* readEnvironments(now: Now): Steps<Environments> {
  const paths = yield* pathsUnder(now, '/sys/policies/', undefined, Infinity)
  const policies = documentsIn('policy', yield* readEntries(now, paths))
  return new Environments(policies.flatMap(({ rules }) => rules))
}

function* readEntries(now: Now, paths: readonly string[]): Steps<readonly EntryView[]> {
  const entries: EntryView[] = []
  for (const path of paths) {
    const entry = now().get(path, 'tree')
    if (entry !== undefined) entries.push(entry)
    yield 0
  }
  return entries
}

function* cellOf(now: Now, { path, paths, environment }: Found, open: Waiting): Steps<FlagCell> {
  const entries = yield* readEntries(now, paths.slice(0, cellPathsMax))
  const own = entries.find((entry) => entry.path === path)
  const changes = new Map(
    paths.flatMap((one) => open.get(one) ?? []).map(({ changeId, title }) => [changeId, title]),
  )
  const cell = {
    path,
    environment,
    isFolder: own === undefined && entries.length > 0,
    isRollingOut: entries.some(({ rollout }) => rollout !== undefined),
    waiting: [...changes]
      .slice(0, waitingInCellMax)
      .map(([changeId, title]) => ({ changeId, title })),
  }
  if (entries.length === 0) return { ...cell, state: 'unset' }
  if (entries.some(({ content }) => content.kind === 'sealed')) return { ...cell, state: 'sealed' }
  const bytes = entries.reduce((sum, { content }) => sum + bytesOf(content), 0)
  if (paths.length > cellPathsMax || bytes > cellBytesMax) return { ...cell, state: 'large' }
  const values = new Map(entries.map((entry) => [entry.path, valueIn(entry.content)]))
  const value = own === undefined ? joinFolder(path, values) : (values.get(path) ?? null)
  return { ...cell, state: 'set', value }
}
