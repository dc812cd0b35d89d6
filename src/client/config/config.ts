/** Opens the configuration of a service: from the cluster, else from what the service has kept of it. */
import type { Reader } from '../../approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { canonicalText, sha256Hex, type Json } from '../../signing/index.js'
import {
  connect,
  openSealed,
  readClusterDirectory,
  type SealedContent,
  type TrustOptions,
} from '../index.js'
import { CacheFile, Values, type ConfigChange, type HeldValue } from './values.js'
import { Follower, type News } from './follower.js'
import { usualStartMs } from './limits.js'

/** Where the configuration is served: nodes, edges, or both. */
export interface ClusterPlace {
  /** `host:port` of their client ports. */
  readonly addresses: readonly string[]
  /**
   * PEM of the cluster's CA, or a function that gives it for each new connection. Without it there is no TLS,
   * which only loopback addresses may do without.
   */
  readonly ca?: Uint8Array | string | (() => Uint8Array | string)
}

export interface ConfigOptions {
  /** A folder with `cluster.json`, `genesis.json` and `ca.pem`, as `countersign init` makes them; or a place. */
  readonly cluster: string | ClusterPlace
  /**
   * Whom to trust: then nothing is taken that a receipt does not prove, whoever serves it. The default is the
   * `genesis.json` of the folder; with a place, and without this, whoever serves it is believed.
   */
  readonly trust?: TrustOptions
  /** What the service reads, like `/prod/payments/`. Default: everything. */
  readonly prefix?: string
  /** Its name (`a-z`, `0-9`, `-`): risk reports say whom a change reaches. */
  readonly service?: string
  /** The process, when changes go out in stages: `{ unit: 'payments-7' }`. Default: the service as a whole. */
  readonly reader?: Reader
  /** A folder of this service, where it keeps the last values: it starts with them while nobody answers. */
  readonly cacheDir?: string
  /** The text of its identity file (docs/security.md#sealed-values), for `secret`. */
  readonly identity?: string
  /** How long the cluster may take to answer at the start. Default 5 000 ms. */
  readonly startWithinMs?: number
}

/**
 * Resolves when there are values: those of now, or those that were kept when nobody answers in time. Rejects
 * when there are neither, with what keeps the cluster from answering (UNREACHABLE, UNPROVEN ...).
 */
export async function openConfig(options: ConfigOptions): Promise<Config> {
  const { prefix = '/', service, cacheDir, startWithinMs = usualStartMs } = options
  if (!prefix.startsWith('/') || !prefix.endsWith('/')) {
    throw new CountersignError(
      'INPUT_INVALID',
      `A prefix begins and ends with "/"; "${prefix}" does not.`,
    )
  }
  const { trust, ...place } = await placeOf(options)
  // A service that names no process is one unit, as the nodes have it.
  const reader = options.reader ?? (service === undefined ? undefined : { unit: service })
  const client = connect({
    ...{ ...place, ...(place.ca === undefined && { plaintext: true }) },
    // Whoever is asked answers: it is followed from there on, and edges answer no other question.
    local: true,
    ...(trust && { trust }),
    ...(reader && { reader }),
  })
  try {
    const belongsTo = [hashOf(trust?.genesis), hashOf(trust?.policy), JSON.stringify(reader ?? '')]
    const cache = cacheDir === undefined ? null : new CacheFile(cacheDir, prefix, belongsTo)
    const kept = (await cache?.read()) ?? null
    const values = new Values(kept?.revision, kept?.values)
    if (kept === null) {
      const { value: entries, revision } = await client.list(prefix, { deadlineMs: startWithinMs })
      values.replace({ revision, entries })
    }
    const config = new HeldConfig(prefix, values, options.identity)
    const follower = new Follower({
      ...{ client, prefix, values, cache, news: config },
      ...(service !== undefined && { service }),
      ...(reader && { reader }),
      confirmedAt: kept?.confirmedAt ?? Date.now(),
    })
    config.followedBy(follower, () => {
      client.close()
    })
    await follower.start(startWithinMs)
    return config
  } catch (thrown) {
    client.close()
    throw thrown
  }
}

async function placeOf({
  cluster,
  trust,
}: ConfigOptions): Promise<ClusterPlace & Pick<ConfigOptions, 'trust'>> {
  if (typeof cluster !== 'string') return { ...cluster, ...(trust && { trust }) }
  const { nodes, caNow: ca, genesisBytes } = await readClusterDirectory(cluster)
  const addresses = nodes.map(({ client }) => client)
  return { addresses, ca, trust: trust ?? { genesis: genesisBytes } }
}

function hashOf(file: Uint8Array | string | undefined): string {
  return file === undefined ? '' : sha256Hex(Buffer.from(file))
}

/** The configuration of a service, as its code sees it. */
export interface ConfigStatus {
  /** Of the latest activation that is in it. */
  readonly revision: number
  /** False while nobody serves it: the values are those of before. */
  readonly isFresh: boolean
  /** Since a node or an edge last said that nothing was missing. */
  readonly ageMs: number
}

export interface ConfigEvents {
  /** Some paths have another value, or none. `get` answers with it already. */
  readonly change: ConfigChange
  /** Nobody serves it any more. The values stay, and it goes on asking. */
  readonly stale: CountersignError
  /** Up to date, for the first time or again. */
  readonly fresh: ConfigStatus
  /**
   * The service goes on, and somebody should look at it: a value of another type than its default (VALUE_TYPE), a
   * node that does not prove what it says (UNPROVEN), a cache that cannot be written (CACHE_FAILED).
   */
  readonly problem: CountersignError
}

/** Names are relative to the prefix that it was opened with; with a `/` at the beginning they are whole paths. */
export interface Config {
  /** Throws UNKNOWN_PATH when nothing is set. */
  get(name: string): Json
  /** The default when nothing is set, or something of another type: that is a `problem`. */
  get<T>(name: string, fallback: T): Plain<T>
  /**
   * A sealed value, opened with the `identity` of the options; it is held and kept sealed. Throws UNKNOWN_PATH,
   * CANNOT_OPEN.
   */
  secret(name: string): Promise<string>
  /** All below a prefix, which ends in `/`, by what is left of their paths. Without one: everything. */
  list(prefix?: string): ReadonlyMap<string, Json>
  /** Calls `use` with the value now, and with each other one that follows. Returns what ends it. */
  watch<T>(name: string, fallback: T, use: (value: Plain<T>) => void): () => void
  /** Returns what ends it. */
  on<E extends keyof ConfigEvents>(event: E, listener: (told: ConfigEvents[E]) => void): () => void
  /** The whole path of a name. */
  pathOf(name: string): string
  readonly status: ConfigStatus
  /** Ends connections, and keeps the last values for the next start. */
  close(): Promise<void>
}

type Listeners = { readonly [E in keyof ConfigEvents]: Set<(told: ConfigEvents[E]) => void> }

export class HeldConfig implements Config, News {
  readonly #prefix: string
  readonly #values: Values
  readonly #identity: string
  readonly #listeners: Listeners = {
    ...{ change: new Set(), stale: new Set(), fresh: new Set(), problem: new Set() },
  }
  /** Values of another type than expected: each is told once. */
  readonly #told = new WeakSet<HeldValue>()
  #follower: Follower | null = null
  #closed: () => void = () => undefined

  /** `identity`: with which it opens sealed values. */
  constructor(prefix: string, values: Values, identity = '') {
    this.#prefix = prefix
    this.#values = values
    this.#identity = identity
  }

  /** `closed`: what else ends with it. */
  followedBy(follower: Follower, closed: () => void): void {
    this.#follower = follower
    this.#closed = closed
  }

  get status(): ConfigStatus {
    return {
      revision: this.#values.revision,
      isFresh: this.#follower?.isFresh ?? false,
      ageMs: Math.max(0, Date.now() - (this.#follower?.confirmedAt ?? 0)),
    }
  }

  get(name: string): Json
  get<T>(name: string, fallback: T): Plain<T>
  get(name: string, ...fallback: readonly unknown[]): unknown {
    const path = this.pathOf(name)
    const held = this.#values.get(path)
    if (fallback.length === 0) {
      if (held === undefined)
        throw new CountersignError('UNKNOWN_PATH', `Nothing is set at ${path}.`)
      return held.value
    }
    const [usual] = fallback
    if (held === undefined) return usual
    if (hasFormOf(held.value, usual)) return held.value
    if (!this.#told.has(held)) {
      this.#told.add(held)
      const message = `${path} is ${canonicalText(held.value).slice(0, 100)}, and the service expects something like ${JSON.stringify(usual)}. It goes on with that.`
      this.problem(new CountersignError('VALUE_TYPE', message, { details: { path } }))
    }
    return usual
  }

  async secret(name: string): Promise<string> {
    const path = this.pathOf(name)
    const value = this.get(name)
    if (!hasFormOf(value, { ciphertext: '', keyReference: '' })) {
      throw new CountersignError('CANNOT_OPEN', `The value at ${path} is not sealed.`)
    }
    const secret = await openSealed(path, value as unknown as SealedContent, this.#identity)
    return Buffer.from(secret).toString('utf8')
  }

  list(prefix = ''): ReadonlyMap<string, Json> {
    const all = this.pathOf(prefix)
    const found = [...this.#values].filter(([path]) => path.startsWith(all))
    return new Map(found.map(([path, { value }]) => [path.slice(all.length), value]))
  }

  watch<T>(name: string, fallback: T, use: (value: Plain<T>) => void): () => void {
    const path = this.pathOf(name)
    use(this.get(name, fallback))
    return this.on('change', ({ paths }) => {
      if (paths.includes(path)) use(this.get(name, fallback))
    })
  }

  on<E extends keyof ConfigEvents>(
    event: E,
    listener: (told: ConfigEvents[E]) => void,
  ): () => void {
    // One function may listen twice.
    const own = (told: ConfigEvents[E]): void => {
      listener(told)
    }
    this.#listeners[event].add(own)
    return () => {
      this.#listeners[event].delete(own)
    }
  }

  pathOf(name: string): string {
    return name.startsWith('/') ? name : this.#prefix + name
  }

  async close(): Promise<void> {
    await this.#follower?.stop()
    this.#closed()
  }

  change(change: ConfigChange): void {
    this.#notify('change', change)
  }

  stale(error: CountersignError): void {
    this.#notify('stale', error)
  }

  fresh(): void {
    this.#notify('fresh', this.status)
  }

  problem(error: CountersignError): void {
    this.#notify('problem', error)
  }

  /** What a listener throws is the service's own, and must not keep others from their news. */
  #notify<E extends keyof ConfigEvents>(event: E, told: ConfigEvents[E]): void {
    for (const listener of this.#listeners[event]) {
      queueMicrotask(() => {
        listener(told)
      })
    }
  }
}

/** `'info'` stands for any text, `2000` for any number; `null` for anything. */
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
 * Whether a value is of the type that a service expects: its default is the form. Objects have at least the
 * members of the form; lists have items like its first one, of any number. So whatever passes can be used like the
 * form itself.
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
