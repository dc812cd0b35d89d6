/**
 * Collects the part of the configuration that the analysis of one change reads. Its size is bounded, however large the
 * configuration is.
 */
import type { Path, Revision } from '../../../core/approval/index.js'
import { groupedBy } from '../../../base/grouped-by.js'
import type { Steps } from '../../../base/steps.js'
import {
  editWeight,
  weightOf,
  type RiskEdit,
  type InputLimit,
  type PastChange,
} from '../../risk/index.js'
import type { Json } from '../../../core/signing/index.js'
import { StoreCache } from '../../../core/state-machine/state/cache.js'
import { valueIn } from '../../../core/state-machine/state/config-tree.js'
import type { State } from '../../../core/state-machine/state/state.js'
import type { ReadFilter } from '../access/read-filter.js'
import { scopePathsOf } from '../services.js'

const servicesPrefix = '/sys/services/'
const schemasPrefix = '/sys/schemas/'

/** The most values from one folder or environment, and the most documents of one kind. */
const valuesMax = 2000
/** The most values from all folders of a change together. Each folder gets an equal share. */
const inFoldersMax = 6000
/** The most values from a folder over its share: the written paths' neighbours, which help to detect a typo. */
const nearestMax = 400
/** The most paths that services name, and separately the most that have changed together with the written ones. */
const relatedMax = 4000
/** The most values from the rest of the written services, and separately from their copies in other environments. */
const inServicesMax = 300
const environmentsMax = 8
/** A value of another path with more weight (approximate bytes) is passed as null, so only its name counts. */
const valueWeightMax = 16_000
/** The weight limit for each kind of related value. */
const weightMax = 2_000_000

interface Surroundings {
  readonly values: ReadonlyMap<Path, Json>
  /** What was left out. */
  readonly limits: ReadonlySet<InputLimit>
}

/** `edits` are those of the change and of its rollback plan. */
export function* surroundingsOf(
  state: State,
  edits: readonly RiskEdit[],
  history: readonly PastChange[],
  filter: ReadFilter,
): Steps<Surroundings> {
  const paths = [...new Set(edits.map(({ path }) => path))]
  const values = new Values(state, edits, filter)
  const { writeIndex } = state
  const { limits } = values
  const cut = (limit: InputLimit) => (): void => void limits.add(limit)
  const documentsIn = (prefix: string) =>
    first(valuesMax, writeIndex.paths(prefix), cut('documents'))
  const services = [...documentsIn(servicesPrefix)]
  yield* values.take(services, weightMax, cut('documents'))
  const scopes = first(valuesMax, scopePathsOf(state), cut('documents'))
  yield* values.take(scopes, weightMax, cut('documents'))
  yield* values.take(documentsIn(schemasPrefix), weightMax, cut('documents'))
  yield* values.take(first(relatedMax, yield* amountsOfServices(values, services, edits)))
  yield* values.take(first(relatedMax, companionsOf(new Set(paths), history)))

  // Documents under /sys/ are checked by their own schemas, not against their neighbours.
  const plain = paths.filter((path) => !path.startsWith('/sys/'))
  const folders = groupedBy(plain, parentOf)
  for (const [folder, written] of folders) {
    const share = Math.min(valuesMax, Math.floor(inFoldersMax / folders.size))
    const children = yield* childrenOf(state, folder, share)
    if (children === null) limits.add('folder')
    const near = children ?? nearest(state, folder, written, share)
    yield* values.take(near, weightMax / folders.size, cut('folder'))
  }
  const known = values.byPath.size
  yield* takeServices(state, values, plain)
  const left = valuesMax - (values.byPath.size - known)
  const environments = new Set(plain.map(environmentOf))
  for (const environment of environments) {
    const share = Math.floor(left / environments.size)
    const some = first(share, writeIndex.paths(environment), cut('environment'))
    yield* values.take(some, weightMax / environments.size, cut('environment'))
  }
  return { values: values.byPath, limits }
}

/** Relations reach across the folders of a service, and count for more if they hold in its other environments. */
function* takeServices(state: State, values: Values, paths: readonly Path[]): Steps<void> {
  const services = new Set(paths.flatMap((path) => /^(\/[^/]+){2}\//.exec(path)?.[0] ?? []))
  const environments = [...first(environmentsMax, environmentsOf(state))]
  const share = Math.floor(inServicesMax / services.size)
  const room = weightMax / 4 / services.size
  for (const service of services) {
    const own = [...first(share, state.writeIndex.paths(service))]
    yield* values.take(own, room)
    const home = environmentOf(service)
    const copies = environments
      .filter((environment) => environment !== home && environment !== '/sys/')
      .flatMap((environment) => own.map((path) => environment + path.slice(home.length)))
    yield* values.take(
      first(
        share,
        copies.filter((path) => values.isOpen(path)),
      ),
      room,
    )
  }
}

function* environmentsOf({ writeIndex }: State): Iterable<string> {
  let [path] = writeIndex.paths('/')
  while (path !== undefined) {
    const environment = environmentOf(path)
    yield environment
    const next = environment === '/' ? `${path}\0` : `${environment.slice(0, -1)}0`
    ;[path] = writeIndex.paths('/', next)
  }
}

/** Returns the paths of the numbers that the load model needs. It runs only if a service or such a number changes. */
function* amountsOfServices(
  values: Values,
  services: readonly Path[],
  edits: readonly RiskEdit[],
): Steps<Iterable<Path>> {
  const described = edits.filter(({ path }) => path.startsWith(servicesPrefix))
  const named = new Set(described.flatMap(({ after }) => pathsIn(after)))
  for (const service of services) {
    for (const path of pathsIn(values.byPath.get(service))) named.add(path)
    yield 0
  }
  return described.length > 0 || edits.some(({ path }) => named.has(path)) ? named : []
}

function pathsIn(value: Json | undefined): readonly Path[] {
  if (typeof value === 'string') return value.startsWith('/') && !value.includes('*') ? [value] : []
  if (typeof value !== 'object' || value === null) return []
  return Object.values(value).flatMap(pathsIn)
}

/** Returns the paths that have changed together with these, and so may have to change now. Newest first. */
function companionsOf(paths: ReadonlySet<Path>, history: readonly PastChange[]): Iterable<Path> {
  const together = history.filter(({ edits }) => edits.some(({ path }) => paths.has(path)))
  return new Set(together.reverse().flatMap(({ edits }) => edits.map(({ path }) => path)))
}

/** Returns the paths directly in a folder, or null if it has more than `most` paths and subfolders. */
function* childrenOf(state: State, folder: string, most: number): Steps<readonly Path[] | null> {
  const children: Path[] = []
  let paths = state.writeIndex.paths(folder)[Symbol.iterator]()
  for (let looked = 0; looked <= most; looked++) {
    const next = paths.next()
    if (next.done === true) return children
    const slash = next.value.indexOf('/', folder.length)
    if (slash < 0) children.push(next.value)
    // `0` is the character after `/`, so this skips the subfolder.
    else paths = state.writeIndex.paths(folder, `${next.value.slice(0, slash)}0`)[Symbol.iterator]()
    yield 0
  }
  return null
}

function* nearest(
  { writeIndex }: State,
  folder: string,
  written: readonly Path[],
  share: number,
): Iterable<Path> {
  const aside = 1 + Math.ceil(Math.min(share, nearestMax) / written.length / 2)
  for (const path of written) {
    yield* first(aside, writeIndex.pathsBefore(folder, path))
    yield* first(aside, writeIndex.paths(folder, `${path}\0`))
  }
}

export function* first<Item>(
  count: number,
  items: Iterable<Item>,
  onCut?: () => void,
): Iterable<Item> {
  let left = count
  for (const item of items) {
    if (left-- <= 0) {
      onCut?.()
      return
    }
    yield item
  }
}

const environmentOf = (path: Path): string => path.slice(0, path.indexOf('/', 1) + 1) || '/'

const parentOf = (path: Path): string => path.slice(0, path.lastIndexOf('/') + 1)

interface CachedValue {
  readonly revision: Revision | undefined
  readonly value: Json | undefined
  readonly isDropped: boolean
  readonly bytes: number
}

/**
 * Consecutive changes often have the same surroundings. The cache also avoids rereading a large value only to drop it.
 */
const caches = new WeakMap<State, StoreCache<Path, CachedValue>>()
const cacheBytes = 8 * 1024 * 1024

class Values {
  readonly byPath = new Map<Path, Json>()
  readonly limits = new Set<InputLimit>()
  readonly #state: State
  readonly #cache: StoreCache<Path, CachedValue>
  readonly #seen = new Set<Path>()
  readonly #filter: ReadFilter

  /** The written paths keep the values that their edits name, whatever is applied between two steps. */
  constructor(state: State, edits: readonly RiskEdit[], filter: ReadFilter) {
    this.#state = state
    this.#filter = filter
    this.#cache = caches.get(state) ?? new StoreCache(cacheBytes)
    caches.set(state, this.#cache)
    for (const { path, before } of edits) {
      this.#seen.add(path)
      if (before !== undefined) this.byPath.set(path, before)
    }
  }

  /** Returns true if the path has been written, and every reader of the report may see it. */
  isOpen(path: Path): boolean {
    return this.#state.writeIndex.lastRevision(path) !== undefined && this.#filter.sees(path)
  }

  /** Adds the values at these paths until they weigh more than `room`. */
  *take(paths: Iterable<Path>, room = weightMax, onCut?: () => void): Steps<void> {
    let left = room
    for (const path of paths) {
      if (left < 0) {
        onCut?.()
        return
      }
      if (!this.#seen.has(path)) {
        this.#seen.add(path)
        const { value, isDropped, bytes } = this.#read(path)
        if (value !== undefined && !this.#filter.sees(path)) this.limits.add('restricted')
        else if (value !== undefined) {
          if (isDropped) this.limits.add('large-values')
          this.byPath.set(path, this.#filter.value(path, value) ?? null)
        }
        left -= bytes
      }
      yield 0
    }
  }

  #read(path: Path): CachedValue {
    const revision = this.#state.writeIndex.lastRevision(path)
    const cached = this.#cache.get(path)
    if (cached !== undefined && cached.revision === revision) return cached
    const whole = valueIn(this.#state.entries.get(path)?.content)
    const isKept = path.startsWith('/sys/') || weightOf(whole) <= valueWeightMax
    const value = isKept ? whole : null
    const known = { revision, value, isDropped: !isKept, bytes: editWeight + weightOf(value) }
    this.#cache.add(path, known)
    return known
  }
}
