/** Connects the parts that keep the configuration of a service up to date. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import {
  isLayoutPath,
  writeReadMode,
  type Reader,
  type ReadMode,
  type UnitProblem,
} from '../approval/index.js'
import { Backoff, pause } from '../base/backoff.js'
import { definedFields } from '../base/defined-fields.js'
import { CountersignError, messageOf } from '../base/errors.js'
import type { Adoption } from '../incidents/index.js'
import type { EntryView } from '../queries/index.js'
import type { OpenedClient } from '../client/client.js'
import { Follower, type Upstreams } from '../client/follow/index.js'
import type { CountersignClient, TrustOptions } from '../client/index.js'
import {
  faultOf,
  isUnset,
  OpenedSecrets,
  reachOf,
  Reporter,
  Uptake,
  type TurnTaker,
  Values,
  withinTime,
  type Service,
  type ValuesView,
} from '../unit/index.js'
import type { CacheFile, CachedValues } from './cache-file.js'
import { HeldConfig, warn, type Source } from './config.js'
import { LastGood } from './last-good.js'
import { listAgainMs, usualStartMs, validateMsMax } from './limits.js'
import { Receiver } from './receiver.js'
import type { ReportKey } from './unit-options.js'
import type { Supervised, Unit, UnitOptions } from './types.js'

interface Parts {
  readonly options: UnitOptions
  readonly supervised: Supervised | undefined
  readonly prefix: string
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

export class ConfigSource implements Source, Unit {
  readonly config: HeldConfig
  readonly #parts: Parts
  readonly #client: CountersignClient
  readonly #plain: OpenedClient['plain']
  readonly #planWatch: OpenedClient['planWatch']
  readonly #secrets: OpenedSecrets
  readonly #received: Values
  readonly #reporter: Reporter | undefined
  readonly #uptake: Uptake
  readonly #receiver: Receiver
  readonly #follower: Follower
  readonly #lastGood: LastGood | undefined
  readonly #stop = new AbortController()
  /** Aborts when the follower first knows whether the values are fresh. */
  readonly #answered = new AbortController()
  #following: Promise<void> = Promise.resolve()
  #isKeyRefused = false
  #hasListenerFailed = false
  #isWaiting = false
  #isLearning = false
  /** False while the values come from a cache from which no watch can go on. */
  #isListed: boolean
  #onValues = (): void => undefined
  #closed: Promise<void> | undefined

  constructor(parts: Parts) {
    const { options, prefix, kept, trust, reader } = parts
    const { revertAfterMs } = options
    this.#parts = parts
    const { client, plain, planWatch } = parts.dial((why) => {
      const message = `${why}. The service reads only what everybody may read, and cannot report.`
      this.#keyRefused(new CountersignError('TOKEN_REFUSED', message))
    })
    this.#client = client
    this.#plain = plain
    this.#planWatch = planWatch
    this.#secrets = new OpenedSecrets(options.identity ?? '')
    this.#isListed = kept?.needsListing === false
    this.#received = this.#isListed ? new Values(kept?.revision, kept?.values) : new Values()
    this.#reporter = this.#newReporter()
    this.#uptake = new Uptake({
      kept,
      service: this.#service(),
      reporter: this.#reporter,
      // Without a health check, a turn would show nothing.
      turns: options.health && this.#reporter?.takeTurns(client, { isInPlace: true, note: warn }),
      isSupervised: parts.supervised !== undefined,
      holdBack: trust && {
        client,
        trust,
        reader,
        signal: this.#stop.signal,
        isRead: (path) => path.startsWith(prefix),
        findFault: (values) => faultOf(() => this.#askService(values)),
      },
      revert:
        revertAfterMs === undefined
          ? undefined
          : { afterMs: revertAfterMs, reach: reachOf(parts.aside.client) },
    })
    this.config = new HeldConfig(prefix, this.#uptake.running, this.#secrets)
    this.config.followedBy(this)
    this.#receiver = new Receiver({
      client,
      values: this.#received,
      uptake: this.#uptake,
      signal: this.#stop.signal,
      unproven: (error) => {
        // A stale service has been told, and would get this again with each retry.
        if (this.#follower.freshness.why?.code !== error.code) this.config.problem(error)
      },
    })
    this.#follower = this.#newFollower()
    this.#lastGood = this.#newLastGood()
  }

  async start(): Promise<void> {
    const { startWithinMs = usualStartMs } = this.#parts.options
    const uptake = this.#uptake
    this.#planWatch(() => this.#learnNodes())
    if (!this.#isListed) {
      // The handshake takes several round trips, which can pass while the values are read.
      if (this.#reporter !== undefined) this.#parts.aside.warm()
      await this.#list()
    }
    // A start that fails before it has read anything must not count against the latest change.
    this.#reporter?.start()
    this.#following = this.#follow()
    await pause(startWithinMs, this.#answered.signal)
    this.#learnNodes()
    if (!this.#answered.signal.aborted) this.#follower.markStale()
    const { isFresh } = this.#follower.freshness
    if (isFresh) await this.#reporter?.announced()
    const isReached = isFresh || (await this.#isReachedInTime())
    const accepted = new Promise<void>((resolve) => (this.#onValues = resolve))
    const refusal = await uptake.start({ isReached })
    if (refusal !== null && !uptake.isWaiting) throw refusal
    this.#isWaiting = true
    // Also a service that still waits for its first values must hear that it has lost the cluster.
    setImmediate(() => {
      this.config.opened()
    })
    await accepted
    this.#isWaiting = false
  }

  /** Begins at the first failure, or else when the watch has answered, which usually saves asking for the members. */
  #learnNodes(): void {
    if (this.#isLearning) return
    this.#isLearning = true
    this.#parts.upstreams.start({ client: this.#client, trust: this.#parts.trust })
  }

  /** Replaces all values by the cluster's. With a cache, a failure only makes the unit stale. */
  async #list(): Promise<void> {
    const { options, prefix, kept } = this.#parts
    const { startWithinMs: deadlineMs = usualStartMs } = options
    const { signal } = this.#stop
    try {
      const listed = await this.#client.list(prefix, { deadlineMs, signal })
      const { revision, paths } = this.#received.replace({ ...listed, entries: listed.value })
      const cached = (kept?.values ?? []).map(([path]) => path)
      this.#uptake.receive(revision, this.#received.editsOf([...paths, ...cached]), {
        isListed: true,
      })
      this.#receiver.holdUntilSettled()
      this.#isListed = true
    } catch (thrown) {
      if (kept === null) throw thrown
      if (!signal.aborted) this.#follower.markStale(CountersignError.from(thrown))
    }
  }

  async #follow(): Promise<void> {
    const { signal } = this.#stop
    const backoff = new Backoff({ ...listAgainMs, random: Math.random })
    while (!this.#isListed && !signal.aborted) {
      await pause(backoff.nextMs(), signal)
      await this.#list()
    }
    await this.#follower.run(signal)
  }

  get rolledBackAt(): number {
    return this.#receiver.urgentAt
  }

  takeTurns(note: (text: string) => void): TurnTaker | undefined {
    return this.#reporter?.takeTurns(this.#client, { isInPlace: false, note })
  }

  setUnready(failure: string | null): void {
    this.#reporter?.setUnready(failure)
  }

  onValues(listener: () => void): void {
    this.#onValues = listener
  }

  report(revision: number, failure: UnitProblem | undefined): void {
    this.#uptake.runsWith(revision, failure)
    // A job may fail for reasons of its own.
    if (failure !== undefined && this.#parts.supervised?.isJob !== true)
      void this.#lastGood?.unwell(revision)
  }

  cacheLater(): () => Promise<void> {
    const values = this.#lastGood && this.#isListed ? this.#uptake.kept() : null
    return async () => {
      if (values !== null) await this.#lastGood?.well(values)
    }
  }

  async latestEntries(signal: AbortSignal): Promise<readonly EntryView[]> {
    if (!this.#follower.freshness.isFresh) return []
    const how = { reader: 'tree', signal, deadlineMs: usualStartMs } as const
    // An edge has no status, and a node that is behind may not know of a rollout yet.
    const status = await this.#client
      .status(this.#follower.address ?? undefined, how)
      .catch(() => undefined)
    if (status?.rollouts.length === 0 && status.appliedIndex >= this.#received.revision) return []
    const listBy = async (reads: OpenedClient['plain']) =>
      (await reads.list(this.#parts.prefix, how).catch(() => undefined))?.value ?? []
    // No receipt shows that nothing is staged, so that answer is not worth verifying every value again.
    const isStaged = (await listBy(this.#plain)).some(({ rollout }) => rollout !== undefined)
    return isStaged ? listBy(this.#client) : []
  }

  async adoptions(signal: AbortSignal, changeIds: readonly string[]): Promise<readonly Adoption[]> {
    const of = { changeIds: changeIds.filter((id) => id !== ''), paths: [this.#parts.prefix] }
    const asked = this.#client.adoption(of, { signal, deadlineMs: usualStartMs })
    return (await asked.catch(() => undefined))?.value ?? []
  }

  /** A first attempt that fails, as on a busy host, is no reason to go back from a change that is on trial. */
  async #isReachedInTime(): Promise<boolean> {
    const { options, kept, aside } = this.#parts
    if (options.revertAfterMs === undefined || (kept?.trials ?? []).length === 0) return false
    return reachOf(aside.client)(options.revertAfterMs, new AbortController().signal)
  }

  /** Ends a start that has failed. The unit does not say that it has left, so that its refusal stays known. */
  async abandon(): Promise<void> {
    await this.#stopFollowing()
    await this.#reporter?.stop({ hasLeft: this.#uptake.problem === undefined })
    this.#client.close()
    this.#parts.aside.client.close()
  }

  status(): ReturnType<Source['status']> {
    const { problem } = this.#uptake
    return { ...this.#follower.freshness, ...(problem && { problem }) }
  }

  close({ hasLeft } = { hasLeft: true }): Promise<void> {
    return (this.#closed ??= this.#close(hasLeft))
  }

  async #close(hasLeft: boolean): Promise<void> {
    await this.#stopFollowing()
    const kept = this.#isHealthy() ? this.#keep() : this.#lastGood?.write()
    await Promise.all([kept, this.#reporter?.stop({ hasLeft })])
    this.#client.close()
    this.#parts.aside.client.close()
  }

  async #stopFollowing(): Promise<void> {
    const { options, upstreams } = this.#parts
    this.#stop.abort()
    if (upstreams !== options.cluster) upstreams.stop()
    await Promise.all([this.#following, this.#uptake.stop()])
  }

  #newFollower(): Follower {
    const { options, prefix, reader, kept, upstreams } = this.#parts
    const readMode = this.#reporter ? undefined : writeReadMode(this.#readMode())
    return new Follower({
      client: this.#client,
      upstreams,
      watch: { prefix, ...definedFields({ reader, consumer: options.service, readMode }) },
      revision: () => (this.#isListed ? this.#received : this.#uptake.running).revision,
      confirmedAt: kept?.confirmedAt,
      skipped: kept?.needsListing === false ? kept.skipped : undefined,
      take: async (event) => {
        if (event.kind === 'resuming') this.#learnNodes()
        await this.#receiver.take(event)
        if (event.kind === 'progress') void this.#lastGood?.confirmed()
      },
      listener: {
        stale: (error) => {
          this.config.stale(error)
          this.#answered.abort()
        },
        fresh: () => {
          this.config.fresh()
          this.#answered.abort()
        },
      },
    })
  }

  #readMode(): ReadMode {
    const { options, supervised } = this.#parts
    const { service, identity } = options
    return {
      kind: 'library',
      hasIdentity: identity !== undefined,
      service,
      ...supervised?.readMode,
    }
  }

  #newReporter(): Reporter | undefined {
    const { options, prefix, reader, key, supervised } = this.#parts
    const { report = false, health } = options
    if (report === false || reader === undefined || supervised?.isJob === true) return undefined
    const labels = [...(reader.labels ?? []), ...(supervised?.labels ?? [])]
    return new Reporter({
      client: this.#parts.aside.client,
      reads: [prefix],
      readMode: this.#readMode(),
      key,
      reader: { ...reader, ...(labels.length > 0 && { labels }) },
      everyMs: report === true ? undefined : report.everyMs,
      health: health && { ask: health },
      healthChanged: () => {
        this.#noteHealth()
      },
      skipped: () => this.#follower.skipped,
      hide: (why) => this.#secrets.hiddenIn(why),
      refused: (error) => {
        if (!this.#isKeyRefused) this.config.problem(error)
      },
    })
  }

  #keyRefused(error: CountersignError): void {
    if (!this.#isKeyRefused && this.#reporter?.isRefused !== true) this.config.problem(error)
    this.#isKeyRefused = true
  }

  #service(): Service {
    return {
      isRepeatable: true,
      accept: (candidate, isNew) => (isNew ? this.#validate(candidate) : Promise.resolve()),
      use: async (change, isStart) => {
        const paths = change.paths.filter((path) => !isLayoutPath(path))
        const done = isStart || paths.length === 0 ? [] : this.config.change({ ...change, paths })
        this.#hasListenerFailed = false
        this.#onValues()
        // The code that awaits `openConfig` runs in this turn. Values that crash it must not get into the cache.
        await nextTurn()
        this.#noteHealth()
        const failures = await done
        if (failures.length === 0) return
        this.#hasListenerFailed ||= change.revision === this.#uptake.running.revision
        this.#noteHealth()
        throw new Error(`a listener failed: ${messageOf(failures[0])}`)
      },
      keep: () => this.#keep(),
      waiting: warn,
      problem: (error) => {
        if (this.#isWaiting) warn(error.message)
        this.config.problem(error)
      },
    }
  }

  /** A supervisor runs nothing until its first values come, and again after their rollback. */
  #mayBeUnset(): boolean {
    if (this.#parts.supervised === undefined || this.#reporter === undefined) return false
    const { running } = this.#uptake
    return isUnset(running) || this.#receiver.rolledBackAt > running.revision
  }

  async #askService(values: ValuesView): Promise<void> {
    const { options, prefix } = this.#parts
    const { validate } = options
    if (validate === undefined || (isUnset(values) && this.#mayBeUnset())) return
    const candidate = new HeldConfig(prefix, values, this.#secrets)
    await withinTime(() => validate(candidate), validateMsMax, '`validate`')
  }

  async #validate(values: ValuesView): Promise<void> {
    try {
      await this.#askService(values)
    } catch (cause) {
      const why = await this.#secrets.hiddenIn(messageOf(cause))
      const message = `The service has refused the values of index ${values.revision}: ${why}`
      const details = { why, ...(cause instanceof CountersignError && { cause: cause.code }) }
      throw new CountersignError('VALUES_REFUSED', message, { details })
    }
  }

  #newLastGood(): LastGood | undefined {
    const { cache, kept } = this.#parts
    if (cache === null) return undefined
    return new LastGood({
      cache,
      kept,
      rolledBackAt: () => this.#receiver.rolledBackAt,
      progress: () => ({
        received: Math.max(
          this.#received.revision,
          kept?.needsListing === false ? (kept.received ?? 0) : 0,
        ),
        confirmedAt: this.#follower.confirmedAt,
        skipped: this.#follower.skipped,
      }),
      problem: (error) => {
        this.config.problem(error)
      },
    })
  }

  /** A supervisor says itself when its process is healthy. Any values are better than an empty cache. */
  #isHealthy(): boolean {
    if (this.#lastGood?.isEmpty === true) return true
    return (
      this.#parts.supervised === undefined &&
      this.#reporter?.isHealthy !== false &&
      !this.#hasListenerFailed
    )
  }

  #noteHealth(): void {
    // `close` writes the cache itself, and nothing may be written once it has resolved.
    if (this.#closed !== undefined) return
    if (this.#isHealthy()) void this.#keep()
    else if (this.#parts.supervised === undefined)
      void this.#lastGood?.unwell(this.#uptake.running.revision)
  }

  #keep(): Promise<void> {
    return this.cacheLater()()
  }
}
