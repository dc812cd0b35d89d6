import type { Reader } from '../../approval/index.js'
import { isDrillName } from '../../approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { canonicalText, sha256Hex, type Json } from '../../signing/index.js'
import {
  connect,
  openSealed,
  readClusterDirectory,
  type SealedContent,
  type TrustOptions,
} from '../index.js'
import { CacheFile, Values, type ConfigChange, type VersionedValue } from './values.js'
import { Follower, type FollowerEvents } from './follower.js'
import { usualStartMs } from './limits.js'

/** Where the configuration is served: nodes, edges, or both. */
export interface ClusterPlace {
  /** `host:port` of their client ports. */
  readonly addresses: readonly string[]
  /**
   * The cluster's CA as PEM, or a function that returns it for each new connection. Without it there is no TLS, which
   * is allowed for loopback addresses only.
   */
  readonly ca?: Uint8Array | string | (() => Uint8Array | string)
}

export interface ConfigOptions {
  /** A folder with `cluster.json`, `genesis.json` and `ca.pem`, as `countersign init` writes them; or addresses. */
  readonly cluster: string | ClusterPlace
  /**
   * If set, every value is verified against its receipt, so no node or edge has to be trusted. Default: the
   * `genesis.json` of the folder. With addresses and no `trust`, values are not verified.
   */
  readonly trust?: TrustOptions
  /** The prefix that the service reads, such as `/prod/payments/`. Default: everything. */
  readonly prefix?: string
  /** The name of the service (`a-z`, `0-9`, `-`). Risk reports list the services that a change affects. */
  readonly service?: string
  /** The process, for staged rollouts: `{ unit: 'payments-7' }`. Default: the service as a whole. */
  readonly reader?: Reader
  /** A folder in which this service caches the last values. It starts from them if no node or edge answers. */
  readonly cacheDir?: string
  /** The text of the service's identity file (docs/security.md#sealed-values). `secret` needs it. */
  readonly identity?: string
  /** How long the cluster may take to answer at the start. Default 5 000 ms. */
  readonly startWithinMs?: number
}

/**
 * Resolves with the current values, or with the cached ones if no node or edge answers in time. Without a cache it
 * then rejects with the cause (UNREACHABLE, UNPROVEN ...).
 */
export async function openConfig(options: ConfigOptions): Promise<Config> {
  const { prefix = '/', service, cacheDir, startWithinMs = usualStartMs } = options
  if (!prefix.startsWith('/') || !prefix.endsWith('/')) {
    throw new CountersignError(
      'INPUT_INVALID',
      `The prefix "${prefix}" must begin and end with "/".`,
    )
  }
  const { trust, ...place } = await placeOf(options)
  // Without a `reader`, staged rollouts treat the whole service as one unit, as the nodes do.
  const reader = options.reader ?? (service === undefined ? undefined : { unit: service })
  const client = connect({
    ...place,
    ...(place.ca === undefined && { plaintext: true }),
    // A stale first read is fine, because a watch follows. Edges serve local reads only.
    local: true,
    ...(trust && { trust }),
    ...(reader && { reader }),
  })
  try {
    const belongsTo = [hashOf(trust?.genesis), hashOf(trust?.policy), JSON.stringify(reader ?? '')]
    // A cache written during a restore drill must not be used in production.
    belongsTo.push(...(trust?.restores ?? []).filter(isDrillName))
    const cache = cacheDir === undefined ? null : new CacheFile(cacheDir, prefix, belongsTo)
    const kept = (await cache?.read()) ?? null
    const values = new Values(kept?.revision, kept?.values)
    if (kept === null) {
      const { value: entries, revision } = await client.list(prefix, { deadlineMs: startWithinMs })
      values.replace({ revision, entries })
    }
    const config = new HeldConfig(prefix, values, options.identity)
    const follower = new Follower({
      client,
      prefix,
      values,
      cache,
      listener: config,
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
  const { nodes, caNow: ca, genesisBytes, restores } = await readClusterDirectory(cluster)
  const addresses = nodes.map(({ client }) => client)
  return { addresses, ca, trust: trust ?? { genesis: genesisBytes, restores } }
}

function hashOf(file: Uint8Array | string | undefined): string {
  return file === undefined ? '' : sha256Hex(Buffer.from(file))
}

/** How current the values are. */
export interface ConfigStatus {
  /** The revision of the latest activation that the values include. */
  readonly revision: number
  /** False while no node or edge is serving updates, so the values may be out of date. */
  readonly isFresh: boolean
  /** Time since a node or an edge last confirmed that the values are up to date. */
  readonly ageMs: number
}

export interface ConfigEvents {
  /** Paths were changed or deleted. `get` already returns the new values. */
  readonly change: ConfigChange
  /** No node or edge is serving updates. The values stay available, and the client keeps trying. */
  readonly stale: CountersignError
  /** The values are up to date, for the first time or again. */
  readonly fresh: ConfigStatus
  /**
   * Not fatal, but log it: a value with another type than its default (VALUE_TYPE), an answer that cannot be
   * verified (UNPROVEN), a cache that cannot be written (CACHE_FAILED).
   */
  readonly problem: CountersignError
}

/** The configuration of a service. Names are relative to its prefix; a name that begins with `/` is a full path. */
export interface Config {
  /** Throws UNKNOWN_PATH when nothing is set. */
  get(name: string): Json
  /** Returns the default if nothing is set. Also if the value has another type, which emits a `problem`. */
  get<T>(name: string, fallback: T): Plain<T>
  /**
   * Decrypts a sealed value with the `identity` of the options. The value stays encrypted in memory and in the cache.
   * Throws UNKNOWN_PATH or CANNOT_OPEN.
   */
  secret(name: string): Promise<string>
  /** All values under a prefix (ending in `/`), keyed by the rest of their paths. Default: everything. */
  list(prefix?: string): ReadonlyMap<string, Json>
  /** Calls `use` with the value now, and after each change. Returns a function that stops it. */
  watch<T>(name: string, fallback: T, use: (value: Plain<T>) => void): () => void
  /** Returns a function that removes the listener. */
  on<E extends keyof ConfigEvents>(
    event: E,
    listener: (payload: ConfigEvents[E]) => void,
  ): () => void
  /** The full path of a name. */
  pathOf(name: string): string
  readonly status: ConfigStatus
  /** Closes connections, and caches the last values for the next start. */
  close(): Promise<void>
}

type Listeners = { readonly [E in keyof ConfigEvents]: Set<(payload: ConfigEvents[E]) => void> }

export class HeldConfig implements Config, FollowerEvents {
  readonly #prefix: string
  readonly #values: Values
  readonly #identity: string
  readonly #listeners: Listeners = {
    change: new Set(),
    stale: new Set(),
    fresh: new Set(),
    problem: new Set(),
  }
  /** Values whose wrong type has been reported, so that each is reported once. */
  readonly #reported = new WeakSet<VersionedValue>()
  #follower: Follower | null = null
  #closed: () => void = () => undefined

  /** `identity` decrypts sealed values. */
  constructor(prefix: string, values: Values, identity = '') {
    this.#prefix = prefix
    this.#values = values
    this.#identity = identity
  }

  /** `closed` runs after `close` has stopped the follower. */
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
    if (!this.#reported.has(held)) {
      this.#reported.add(held)
      const message = `${path} is ${canonicalText(held.value).slice(0, 100)}, which does not have the type of the default. Using the default, ${JSON.stringify(usual)}.`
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
    listener: (payload: ConfigEvents[E]) => void,
  ): () => void {
    // The wrapper lets the same function be registered twice.
    const own = (payload: ConfigEvents[E]): void => {
      listener(payload)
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

  /** A listener that throws must not keep the others from being called. */
  #notify<E extends keyof ConfigEvents>(event: E, payload: ConfigEvents[E]): void {
    for (const listener of this.#listeners[event]) {
      queueMicrotask(() => {
        listener(payload)
      })
    }
  }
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
