/** Connects a replica of the library or of `exec` with the cluster and with its cache. */
import { fitReadMode, type Reader, type ReadMode } from '../../core/approval/index.js'
import { pause } from '../../base/backoff.js'
import { definedFields } from '../../base/defined-fields.js'
import { CountersignError } from '../../base/errors.js'
import { rangeOf } from '../../base/prefixes.js'
import { steadyNow } from '../../base/steady-time.js'
import type { OpenedClient } from '../api/client.js'
import type { Freshness, Upstreams } from '../api/follow/index.js'
import type { TrustOptions } from '../api/index.js'
import type { Adoption } from '../../domain/rollouts/index.js'
import type { EntryView } from '../../domain/queries/index.js'
import {
  answerSimulations,
  contactOf,
  Feed,
  FirstValues,
  trimForCache,
  ledgerOf,
  listIfStaged,
  replicasOf,
  withReplicas,
  recordOf,
  Reporter,
  storedOf,
  Replica,
  forgetCutOffs,
  type Program,
  type StagedSource,
  type UserSample,
} from '../replica/index.js'
import type { CacheFile, CachedValues } from './cache-file.js'
import { keepConfirmedEveryMs, usualStartMs } from './limits.js'
import type { Role, ReplicaOptions } from './types.js'
import type { ReportKey } from './replica-options.js'

interface Parts {
  readonly options: ReplicaOptions
  readonly role: Role
  readonly prefixes: readonly string[]
  readonly reader: Reader | undefined
  readonly key: ReportKey | undefined
  readonly cache: CacheFile | null
  readonly kept: CachedValues | null
  readonly upstreams: Upstreams
  readonly trust: TrustOptions | undefined
  readonly dial: (notCounted: (why: string) => void) => OpenedClient
  /** For reports and for asking whether the cluster is there. A call that times out closes its connection. */
  readonly aside: OpenedClient
}

export class ReplicaSource {
  readonly unit: Replica
  readonly reporter: Reporter | undefined
  readonly #parts: Parts
  readonly #opened: OpenedClient
  readonly #feed: Feed
  readonly #stop = new AbortController()
  /** Aborts when the follower first knows whether the values are fresh. */
  readonly #answered = new AbortController()
  #program: Program | undefined
  #following: Promise<void> = Promise.resolve()
  #isKeyRefused = false
  #isLearning = false
  #cached = { confirmedAt: 0, hasFailed: false }
  #closed: Promise<void> | undefined

  constructor(parts: Parts) {
    const { options, role, prefixes, kept, trust, reader, aside } = parts
    const { supervised } = role
    this.#parts = parts
    this.#opened = parts.dial((why) => {
      const message = `${why.replace(/\.$/, '')}. The service reads only what everybody may read, and cannot report.`
      this.#keyRefused(new CountersignError('TOKEN_REFUSED', message))
    })
    const { client } = this.#opened
    const reporter = (this.reporter = this.#newReporter())
    // Without a health check, a turn of the library would show nothing.
    const takesTurns = supervised?.takesTurns ?? options.health !== undefined
    const record = recordOf(kept ?? undefined, steadyNow())
    const ledger = trust && ledgerOf({ client, trust, reader, signal: this.#stop.signal })
    this.unit = new Replica({
      ...rangeOf(prefixes),
      record: options.revertAfterMs === undefined ? forgetCutOffs(record) : record,
      keep: () => this.#writeCache(),
      reporter,
      ledger: withReplicas(ledger, replicasOf(reporter, client, ledger)),
      askTurn: takesTurns ? reporter?.turnsAt(client, supervised === undefined) : undefined,
      askOrder: supervised?.restarts === false ? undefined : reporter?.ordersAt(client),
      contact: contactOf(aside.client, options.revertAfterMs),
      firstValues: new FirstValues(this.#stagedSource(this.#stop.signal)),
      restarts: supervised !== undefined,
      mayStop: supervised !== undefined && reporter !== undefined,
    })
    if (supervised === undefined) this.unit.runsWith(kept?.revision ?? 0)
    this.#feed = this.#newFeed()
  }

  get client(): Pick<OpenedClient['client'], 'get' | 'list'> {
    return this.#opened.client
  }

  get freshness(): Freshness {
    return this.#feed.follower.freshness
  }

  /** Resolves when the cluster has answered, or its time is over. Without a cache, it rejects in the second case. */
  async connect(): Promise<void> {
    const { startWithinMs = usualStartMs } = this.#parts.options
    this.#opened.planWatch(() => this.#learnNodes())
    if (this.#feed.needsListing) {
      // The handshake takes several round trips, which can pass while the values are read.
      if (this.reporter !== undefined) this.#parts.aside.warm()
      await this.#feed.list()
    }
    // A start that fails before it has read anything must not count against the latest change.
    this.reporter?.start()
    this.#following = this.#feed.run()
    await pause(startWithinMs, this.#answered.signal)
    this.#learnNodes()
    if (!this.#answered.signal.aborted) this.#feed.follower.markStale()
    if (this.freshness.isFresh) await this.reporter?.announced()
  }

  /** Rejects, and closes, if the program can take no values and the replica does not wait for its first ones. */
  async start(program: Program): Promise<void> {
    this.#program = program
    try {
      const isCutOff = await this.#isCutOff()
      const { target, obstacle } = await this.unit.start(program, { isCutOff })
      if (target === undefined && obstacle && !this.unit.isWaiting) throw obstacle.fault.error
    } catch (thrown) {
      // It does not say that it has left, so that its refusal stays known.
      await this.close({ hasLeft: this.unit.problem === undefined })
      throw thrown
    }
  }

  /** The latest writes under its prefixes, also those that no stage has brought to it. Empty unless a node says that one is staged. */
  async latestEntries(signal: AbortSignal): Promise<readonly EntryView[]> {
    if (!this.freshness.isFresh) return []
    return listIfStaged(this.#stagedSource(signal), this.#feed.revision).catch(() => [])
  }

  /** How far the other replicas are with the changes that they lack, and with these. Empty if no node says. */
  async adoptions(signal: AbortSignal, changeIds: readonly string[]): Promise<readonly Adoption[]> {
    const of = { changeIds: changeIds.filter((id) => id !== ''), paths: this.#parts.prefixes }
    const asked = this.#opened.client.adoption(of, { signal, deadlineMs: usualStartMs })
    return (await asked.catch(() => undefined))?.value ?? []
  }

  /** Answers questions about proposed flags until it is closed. Only a service's own replicas speak for its users. */
  simulateOn(sample: UserSample, folders: readonly string[]): void {
    const { key, role } = this.#parts
    const { isJob = false, isUnnamed = false } = role.supervised ?? {}
    if (key === undefined || isJob || isUnnamed) sample.close()
    else
      void answerSimulations({
        client: this.#opened.client,
        folders,
        sample,
        signal: this.#stop.signal,
      })
  }

  close({ hasLeft } = { hasLeft: true }): Promise<void> {
    return (this.#closed ??= this.#close(hasLeft))
  }

  async #close(hasLeft: boolean): Promise<void> {
    const { options, upstreams, aside } = this.#parts
    this.#stop.abort()
    if (upstreams !== options.cluster) upstreams.stop()
    await Promise.all([this.#following, this.unit.stop()])
    await Promise.all([this.#writeCache(), this.reporter?.stop({ hasLeft })])
    this.#opened.client.close()
    aside.client.close()
  }

  /** Begins at the first failure, or else when the watch has answered, which usually saves asking for the members. */
  #learnNodes(): void {
    if (this.#isLearning) return
    this.#isLearning = true
    const { upstreams, trust, key } = this.#parts
    const readAsIfPrivate = () => Promise.resolve(key ?? undefined)
    upstreams.start({ client: this.#opened.client, trust, readAsIfPrivate })
  }

  /** A first attempt that fails, as on a busy host, is no reason to go back from a change. */
  async #isCutOff(): Promise<boolean> {
    const { options, aside } = this.#parts
    if (this.freshness.isFresh || this.unit.record.unconfirmed === undefined) return false
    return (
      (await contactOf(aside.client, options.revertAfterMs)?.reach(this.#stop.signal)) === false
    )
  }

  #stagedSource(signal: AbortSignal): StagedSource {
    const { prefixes, trust } = this.#parts
    const { client, plain } = this.#opened
    const ledger = trust && ledgerOf({ client, trust, reader: undefined, signal })
    const address = (): string | undefined => this.#feed.follower.address ?? undefined
    return { ...rangeOf(prefixes), client, plain, address, ledger, signal }
  }

  #newFeed(): Feed {
    const { options, role, prefixes, reader, kept, upstreams, trust } = this.#parts
    const { startWithinMs: deadlineMs = usualStartMs } = options
    const { client } = this.#opened
    const { signal } = this.#stop
    const { prefix, within } = rangeOf(prefixes)
    const mode =
      this.reporter || role.supervised?.isUnnamed ? undefined : fitReadMode(this.#readMode())
    const { running } = this.unit.record
    return new Feed({
      client,
      upstreams,
      signal,
      watch: { prefix, ...definedFields({ within, reader, consumer: options.service, mode }) },
      // A job lists again, because a watch would not say that a stored path has since been restricted.
      stored: running && role.supervised?.isJob === true ? { ...running, isWhole: false } : running,
      seen: trust && kept?.received,
      confirmedAt: kept?.confirmedAt,
      skipped: kept?.skipped,
      async list() {
        const { revision, value: entries } = await client.list(prefix, {
          within,
          deadlineMs,
          signal,
        })
        return { revision, entries }
      },
      take: async (snapshot) => {
        await this.unit.update(snapshot)
        if (
          Math.abs(this.#feed.follower.confirmedAt - this.#cached.confirmedAt) >=
          keepConfirmedEveryMs
        )
          void this.#writeCache()
      },
      failed: (error) => {
        this.#learnNodes()
        // A stale service has been told, and would get this again with each retry.
        if (error.code === 'UNPROVEN' && this.freshness.why?.code !== error.code)
          role.listener.problem(error)
      },
      listener: {
        stale: (error) => {
          role.listener.stale(error)
          this.#answered.abort()
        },
        fresh: (wasStale) => {
          role.listener.fresh(wasStale)
          this.#answered.abort()
        },
      },
    })
  }

  #readMode(): ReadMode {
    const { options, role } = this.#parts
    const { service, identity } = options
    const hasIdentity = identity !== undefined
    return {
      kind: 'library',
      hasIdentity,
      ...definedFields({ service }),
      ...role.supervised?.readMode,
    }
  }

  #newReporter(): Reporter | undefined {
    const { options, prefixes, reader, key, role } = this.#parts
    const { report = false, health, artifact } = options
    const { supervised, listener, healthChanged, secrets } = role
    if (report === false || reader === undefined || supervised?.isJob === true) return undefined
    return new Reporter({
      client: this.#parts.aside.client,
      reads: prefixes,
      readMode: this.#readMode(),
      artifact,
      key,
      reader,
      isOnlySignalled: supervised?.isOnlySignalled,
      hasNoHealthCheck: supervised ? supervised.hasNoHealthCheck : health === undefined,
      everyMs: report === true ? undefined : report.everyMs,
      health: health && { ask: health },
      ...(healthChanged && { healthChanged }),
      skipped: () => this.#feed.follower.skipped,
      requests: () => this.#program?.requests?.(),
      hide: async (why) => (await secrets?.hiddenIn(why)) ?? why,
      refused: (error) => {
        if (!this.#isKeyRefused) listener.problem(error)
      },
    })
  }

  #keyRefused(error: CountersignError): void {
    if (!this.#isKeyRefused && this.reporter?.isRefused !== true)
      this.#parts.role.listener.problem(error)
    this.#isKeyRefused = true
  }

  async #writeCache(): Promise<void> {
    const { cache, kept, role } = this.#parts
    const record = trimForCache(this.unit.record)
    const stored = cache && storedOf(record)
    if (!cache || !stored) return
    const { follower, revision, needsListing } = this.#feed
    // A program that names these prefixes itself would take the values for complete.
    if (kept?.isInherited === true) {
      const hasMovedOn = record.running?.isWhole === true || stored.revision > kept.revision
      if (needsListing || !hasMovedOn) return
    }
    const { confirmedAt } = follower
    // A job does not resume the stored watch, but a service that shares its cache will.
    const mayStillLack = role.supervised?.isJob === true && !this.freshness.isFresh
    const skipped = [...(mayStillLack ? (kept?.skipped ?? []) : []), ...follower.skipped]
    const isOwn = needsListing || kept?.needsListing === false
    const received = Math.max(revision, isOwn ? (kept?.received ?? 0) : 0)
    this.#cached.confirmedAt = confirmedAt
    try {
      await cache.write({ ...stored, received, confirmedAt, skipped })
      this.#cached.hasFailed = false
    } catch (thrown) {
      if (!this.#cached.hasFailed) role.listener.problem(CountersignError.from(thrown))
      this.#cached.hasFailed = true
    }
  }
}
