/** The configuration as a service sees it. */
import { isLayoutPath, listOfPart, type LayoutPlace } from '../../core/approval/index.js'
import { copyJson } from '../../base/copy-json.js'
import { CountersignError } from '../../base/errors.js'
import { covers, type ReadPrefixes } from '../../base/prefixes.js'
import { isObject } from '../../base/unknown-json.js'
import { flagsFolderOf } from '../../domain/flags/index.js'
import { hasPlaceholder, openWithParts } from '../../domain/formats/settings/sealed-parts.js'
import {
  isEmptyMapping,
  jsonOf,
  treeAt,
  withoutFilledMappings,
  withPartsJoined,
} from '../../domain/formats/settings/tree.js'
import { canonicalText, type Json } from '../../core/signing/index.js'
import { freshText, type Freshness, type FreshnessEvents } from '../api/follow/index.js'
import { sealedIn } from '../api/secrets/sealed-mark.js'
import { openSealed, openSealedJson } from '../api/index.js'
import type { OpenedSecrets, UserSample, VersionedValue } from '../replica/index.js'
import { joinedTreeOf } from '../../domain/formats/settings/several-prefixes.js'
import { SettingNames, type ValuesView } from './setting-names.js'

export interface ConfigChange {
  readonly revision: number
  readonly paths: readonly string[]
}

/** How current the values are. */
export interface ConfigStatus extends Freshness {
  /** The revision of the latest activation that the values include. */
  readonly revision: number
  /** Set while the service runs with older values than the cluster's, because of the change at `revision`. */
  readonly problem?: {
    readonly kind: 'refused' | 'reverted'
    readonly revision: number
    readonly why: string
  }
}

export interface ConfigEvents {
  /** Paths were changed or deleted. `get` already returns the new values. */
  readonly change: ConfigChange
  /**
   * The values may be out of date. They stay available, and the client keeps trying. The message says why, and what to
   * do. Without a listener it is a `problem`, and without one for that a warning of the process.
   */
  readonly stale: CountersignError
  /** The values are up to date, for the first time or again. */
  readonly fresh: ConfigStatus
  /**
   * Not fatal, but log it: a value with another type than its default (VALUE_TYPE), an answer that cannot be
   * verified (UNPROVEN), a cache that cannot be written (CACHE_FAILED), values that the service does not run
   * with (VALUES_REFUSED, VALUES_REVERTED), reports that are refused.
   */
  readonly problem: CountersignError
}

/**
 * Values to read. Names are relative to the service's prefixes; a name that begins with `/` is a full path. Each object
 * or list that is returned is a copy, so changing it has no effect on the configuration. A name may be spelled as in
 * the imported file (`orders:refund`), or as in its path (`orders~3Arefund`).
 */
export interface ConfigValues {
  /** The name of a folder gives its values as one object. Throws UNKNOWN_PATH when nothing is set. */
  get(name: string): Json
  /** Returns the default if nothing is set. Also if the value has another type, which emits a `problem`. */
  get<T>(name: string, fallback: T): Plain<T>
  /**
   * Decrypts a sealed value with the `identity` of the options. The value stays encrypted in memory and in the cache.
   * A list or mapping with secrets in it is returned whole, as JSON. Throws UNKNOWN_PATH or CANNOT_OPEN.
   */
  secret(name: string): Promise<string>
  /** All values under a prefix (ending in `/`), keyed by the rest of their paths. Default: everything. */
  list(prefix?: string): ReadonlyMap<string, Json>
  /**
   * The values under a folder as one nested object, with the names and the order of the imported file. Default:
   * everything. The name of a value gives that value. Throws INPUT_INVALID if a path is both a value and a folder.
   */
  tree(name?: string): Json
  /** The full path of a name: under the prefix that has it, or else under the first. */
  pathOf(name: string): string
}

/** The configuration of a service. */
export interface Config extends ConfigValues {
  /** Calls `use` with the value now, and after each change. Returns a function that stops it. */
  watch<T>(name: string, fallback: T, use: (value: Plain<T>) => unknown): () => void
  /**
   * Returns a function that removes the listener. A change is reported as applied when its listeners have run, and the
   * promises that they return are fulfilled.
   */
  on<E extends keyof ConfigEvents>(
    event: E,
    listener: (payload: ConfigEvents[E]) => unknown,
  ): () => void
  readonly status: ConfigStatus
  /** Reports that the replica has left, closes connections, and caches the last values for the next start. */
  close(): Promise<void>
}

type Listeners = { readonly [E in keyof ConfigEvents]: Set<(payload: ConfigEvents[E]) => unknown> }

/** What keeps the values of a configuration up to date. */
export interface ValuesSource {
  status(): Omit<ConfigStatus, 'revision'>
  sampleFor?(folders: readonly string[]): UserSample
  close(): Promise<void>
}

export class LiveConfig implements Config, FreshnessEvents {
  readonly #prefixes: readonly string[]
  #values: ValuesView
  readonly #secrets: OpenedSecrets | undefined
  readonly #listeners: Listeners = {
    change: new Set(),
    stale: new Set(),
    fresh: new Set(),
    problem: new Set(),
  }
  /** Values whose wrong type has been reported, so that each is reported once. */
  readonly #reported = new WeakSet<VersionedValue>()
  /** The latest problem of each code and change that had no listener, as at the start. The first listener gets them. */
  readonly #unheard = new Map<string, CountersignError>()
  #names: SettingNames | undefined
  #source: ValuesSource | null = null
  /** Why the values are stale, for a listener that comes later. */
  #stale: CountersignError | null = null
  /** False until the service has had the chance to add its listeners. */
  #isOpen = false
  #isWarned = false

  constructor(prefixes: ReadPrefixes, values: ValuesView, secrets?: OpenedSecrets) {
    this.#prefixes = [prefixes].flat()
    this.#values = values
    this.#secrets = secrets
  }

  followedBy(source: ValuesSource): void {
    this.#source = source
  }

  use(values: ValuesView): void {
    this.#values = values
    this.#names = undefined
  }

  get status(): ConfigStatus {
    const status = this.#source?.status() ?? { isFresh: false, ageMs: Date.now() }
    return copyJson({ revision: this.#values.revision, ...status })
  }

  get(name: string): Json
  get<T>(name: string, fallback: T): Plain<T>
  get(name: string, ...fallback: readonly unknown[]): unknown {
    const path = this.#settingPathOf(name)
    if (fallback.length === 0) {
      return copyJson((this.#storedAt(path) ?? this.#mappingAt(name) ?? refuseUnset(path)).value)
    }
    const [usual] = fallback
    const stored = this.#storedAt(path) ?? (takesMapping(usual) ? this.#mappingAt(name) : undefined)
    if (stored === undefined) return usual
    if (hasFormOf(stored.value, usual)) return copyJson(stored.value)
    if (!this.#reported.has(stored)) {
      this.#reported.add(stored)
      const message = `${path} is ${canonicalText(stored.value).slice(0, 100)}, which does not have the type of the default. Using the default, ${JSON.stringify(usual)}.`
      this.problem(new CountersignError('VALUE_TYPE', message, { details: { path } }))
    }
    return usual
  }

  async secret(name: string): Promise<string> {
    const path = this.#settingPathOf(name)
    const stored = this.#values.get(path)?.value ?? null
    if (hasPlaceholder(stored)) return this.#openList(path, stored)
    const sealed = sealedIn((this.#storedAt(path) ?? refuseUnset(path)).value)
    if (sealed === null) {
      throw new CountersignError('CANNOT_OPEN', `The value at ${path} is not sealed.`)
    }
    const secret = await openSealed(path, sealed, this.#secrets?.identity ?? '')
    this.#secrets?.opened(path, sealed)
    return Buffer.from(secret).toString('utf8')
  }

  list(prefix = ''): ReadonlyMap<string, Json> {
    const values = withoutFilledMappings(this.stored())
    const found = this.pathsOf(prefix).flatMap((all) =>
      [...withPartsJoined(values, all)]
        .filter(([path]) => path.startsWith(all) && !isLayoutPath(path))
        .map(([path, value]) => [path.slice(all.length), copyJson(value)] as const),
    )
    return new Map(withoutFilledMappings(found))
  }

  tree(name = ''): Json {
    const path = this.pathOf(name)
    const values = new Map(withoutFilledMappings(this.stored()))
    const value = path.endsWith('/') ? undefined : treeAt(path, values)
    const folders = this.pathsOf(name).map((one) => one.replace(/\/?$/, '/'))
    return jsonOf(value === undefined ? joinedTreeOf(folders, values) : value)
  }

  /** All values by their full paths, with the layouts. They are no copies, so this is not part of {@link Config}. */
  stored(): readonly (readonly [path: string, value: Json])[] {
    return Array.from(this.#values, ([path, { value }]) => [path, value])
  }

  watch<T>(name: string, fallback: T, use: (value: Plain<T>) => unknown): () => void {
    let path = this.#settingPathOf(name)
    use(this.get(name, fallback))
    return this.on('change', ({ paths }) => {
      // The path of a name with a slash is known only while it is set.
      const before = path
      path = this.#settingPathOf(name)
      const isMapping = takesMapping(fallback) && isEmptyMapping(this.#storedAt(path)?.value ?? {})
      const folders = isMapping ? this.#settingPathsOf(name).map((one) => `${one}/`) : []
      const isChanged = path !== before || paths.some((one) => one === path || covers(folders, one))
      return isChanged ? use(this.get(name, fallback)) : undefined
    })
  }

  on<E extends keyof ConfigEvents>(
    event: E,
    listener: (payload: ConfigEvents[E]) => unknown,
  ): () => void {
    // The wrapper lets the same function be registered twice.
    const own = (payload: ConfigEvents[E]): unknown => listener(payload)
    this.#listeners[event].add(own)
    const stale = this.#stale
    if (event === 'stale' && stale !== null) void callAlone(() => own(stale as ConfigEvents[E]))
    if (event === 'problem') {
      for (const error of this.#unheard.values()) this.problem(error)
      this.#unheard.clear()
    }
    return () => {
      this.#listeners[event].delete(own)
    }
  }

  pathOf(name: string): string {
    return this.#storedAmong(this.pathsOf(name))
  }

  /** The path that a name has under each prefix. */
  pathsOf(name: string): readonly string[] {
    const names = this.#namesNow()
    return this.#inFull(name).map((spelled) =>
      spelled.endsWith('/') ? `${names.pathOf(spelled.slice(0, -1))}/` : names.pathOf(spelled),
    )
  }

  /** Returns the one name, without escapes, of what `spelled` finds under `folder`. That ends in "/". */
  nameOf(folder: string, spelled: string): string {
    if (/^[\w./-]*$/.test(spelled)) return spelled
    const path = this.#settingPathOf(folder + spelled)
    const own = this.pathsOf(folder).find((one) => path.startsWith(one))
    const names = this.#namesNow()
    // A name may come from a request, so one that finds nothing gets no further work.
    if (own === undefined || !names.isStored(path)) return spelled
    return names.nameOf(own.slice(0, -1), path)
  }

  /** What the layout of an imported file says about a setting. */
  placeOf(name: string): LayoutPlace {
    return this.#namesNow().placeOf(this.#settingPathOf(name))
  }

  /** Returns where to note the users of the flags under this name, so that proposed flags can be simulated on them. */
  sampleFor(name: string): UserSample | undefined {
    const folders = this.pathsOf(name).filter((path) => flagsFolderOf(path) === path)
    return folders.length === 0 ? undefined : this.#source?.sampleFor?.(folders)
  }

  async close(): Promise<void> {
    await this.#source?.close()
  }

  /** Resolves when all listeners are done, with what those threw that failed. */
  async change(change: ConfigChange): Promise<readonly unknown[]> {
    // A new secret in a list is a change of the list.
    const paths = [...new Set(change.paths.flatMap((path) => [listOfPart(path) ?? path, path]))]
    return (await Promise.all(this.#notify('change', { ...change, paths }))).flat()
  }

  /** Call this when the code that awaits `openConfig` has run. */
  opened(): void {
    this.#isOpen = true
    this.#logStale()
  }

  stale(error: CountersignError): void {
    this.#stale = error
    void this.#notify('stale', error)
    this.#logStale()
  }

  fresh(): void {
    if (this.#isWarned) warn(freshText)
    this.#isWarned = false
    this.#stale = null
    void this.#notify('fresh', this.status)
  }

  problem(error: CountersignError): void {
    if (this.#listeners.problem.size === 0)
      this.#unheard.set(JSON.stringify([error.code, error.details['changeId']]), error)
    void this.#notify('problem', error)
  }

  #storedAt(path: string): VersionedValue | undefined {
    return isLayoutPath(path) ? undefined : this.#namesNow().valueAt(path)
  }

  #openList(list: string, value: Json): Promise<string> {
    const open = async (path: string, part: Json): Promise<Json> => {
      const sealed = sealedIn(part)
      if (sealed === null) return part
      const secret = await openSealedJson(path, sealed, this.#secrets?.identity ?? '')
      this.#secrets?.opened(path, sealed)
      return secret
    }
    return openWithParts(list, value, (path) => this.#values.get(path)?.value, open).catch(
      (thrown: unknown) => {
        const { message, details } = CountersignError.from(thrown)
        throw new CountersignError('CANNOT_OPEN', message, { details })
      },
    )
  }

  #mappingAt(name: string): VersionedValue | undefined {
    return this.#namesNow().mappingAt(this.#settingPathsOf(name), (thrown) => {
      this.problem(CountersignError.from(thrown))
    })
  }

  /** Unlike in `pathOf`, a slash at the end is part of the name. */
  #settingPathOf(name: string): string {
    return this.#storedAmong(this.#settingPathsOf(name))
  }

  #settingPathsOf(name: string): readonly string[] {
    return this.#inFull(name).map((spelled) => this.#namesNow().pathOf(spelled))
  }

  #inFull(name: string): readonly string[] {
    return name.startsWith('/') ? [name] : this.#prefixes.map((prefix) => prefix + name)
  }

  /** The replica refuses clashes, so at most one value is found. An empty mapping gives way, as it does within one prefix. */
  #storedAmong(paths: readonly string[]): string {
    const [first = '/'] = paths
    if (paths.length === 1) return first
    const stored = paths.filter((path) => this.#namesNow().isStored(path.replace(/\/$/, '')))
    return stored.find((path) => !isEmptyMapping(this.#storedAt(path)?.value)) ?? stored[0] ?? first
  }

  #namesNow(): SettingNames {
    if (this.#names?.revision !== this.#values.revision)
      this.#names = new SettingNames(this.#values)
    return this.#names
  }

  #logStale(): void {
    const error = this.#stale
    if (error === null || !this.#isOpen || this.#listeners.stale.size > 0) return
    this.#isWarned = this.#listeners.problem.size === 0
    if (this.#isWarned) warn(`${error.message} (${error.code})`)
    else this.problem(error)
  }

  #notify<E extends keyof ConfigEvents>(
    event: E,
    payload: ConfigEvents[E],
  ): readonly Promise<readonly unknown[]>[] {
    // A listener that edits its list of paths must not hide the change from the next one.
    const own = (): ConfigEvents[E] => (payload instanceof Error ? payload : copyJson(payload))
    return Array.from(this.#listeners[event], (listener) => callAlone(() => listener(own())))
  }
}

const takesMapping = (fallback: unknown): boolean => fallback === null || isObject(fallback)

function refuseUnset(path: string): never {
  throw new CountersignError('UNKNOWN_PATH', `Nothing is set at ${path}.`, { details: { path } })
}

/** Writes to the log of a service that does not listen, or cannot yet. The text may come from a node. */
export function warn(text: string): void {
  process.emitWarning(text.replace(/\p{Cc}/gu, ' '), 'CountersignWarning')
}

/**
 * Calls a listener so that its failure does not keep the others from being called, and still reaches the process as an
 * uncaught exception or an unhandled rejection. Resolves with a list of what it threw.
 */
function callAlone(listener: () => unknown): Promise<readonly unknown[]> {
  return new Promise((resolve) => {
    const failed = (thrown: unknown): never => {
      resolve([thrown])
      throw thrown
    }
    queueMicrotask(() => {
      try {
        void Promise.resolve(listener()).then(() => {
          resolve([])
        }, failed)
      } catch (thrown) {
        failed(thrown)
      }
    })
  })
}

/** Widens the type of a default: `'info'` to string, `2000` to number, and `null` to any JSON value. */
export type Plain<T> = T extends string
  ? string
  : T extends number
    ? number
    : T extends boolean
      ? boolean
      : T extends null
        ? Json
        : T

/**
 * Reports whether a value has the shape of `form`, the service's default, and can be used in its place. An object needs
 * at least the members of `form`. A list may have any number of items shaped like the first item of `form`.
 */
export function hasFormOf(value: Json, form: unknown): boolean {
  if (form === null) return true
  if (typeof form !== 'object') return typeof value === typeof form
  if (typeof value !== 'object' || value === null) return false
  if (Array.isArray(form)) {
    const [first] = form as readonly unknown[]
    return (
      Array.isArray(value) &&
      (first === undefined || value.every((item) => hasFormOf(item as Json, first)))
    )
  }
  if (Array.isArray(value)) return false
  return Object.entries(form).every(([name, inner]) => {
    const found = Object.hasOwn(value, name)
      ? (value as Readonly<Record<string, Json>>)[name]
      : undefined
    return found !== undefined && hasFormOf(found, inner)
  })
}
