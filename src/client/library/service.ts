/** A service that uses the library, as the program of its replica. */
import { setImmediate as nextIteration } from 'node:timers/promises'
import { isLayoutPath, listOfPart, type RequestCounts } from '../../core/approval/index.js'
import { messageOf, type CountersignError } from '../../base/errors.js'
import {
  refusalBy,
  UserSample,
  waitingText,
  withinTime,
  type ValueFault,
  type ProgramHealth,
  type OpenedSecrets,
  type Program,
  type Values,
} from '../replica/index.js'
import { SecretOpener } from '../api/secrets/secret-opener.js'
import { findClashes, refuseClashes } from '../../domain/formats/settings/several-prefixes.js'
import { LiveConfig, warn, type ValuesSource } from './config.js'
import { validateMsMax } from './limits.js'
import { ServedRequests } from './served-requests.js'
import type { ConfigOptions } from './types.js'
import type { ReplicaSource } from './replica-source.js'

interface Parts {
  readonly options: Pick<ConfigOptions, 'prefix' | 'validate'>
  readonly config: LiveConfig
  readonly secrets: OpenedSecrets
  readonly source: ReplicaSource
}

/** How the service does with one set of values. */
interface Use {
  readonly values: Values
  /** True during its turn, until its listeners are done and its health check has answered. */
  isTrying: boolean
  failure?: string
}

export class LibraryProgram implements Program, ValuesSource {
  readonly #parts: Parts
  readonly #requests = new ServedRequests()
  /** By their folders. All providers of the same flags share one, and so one allowance of answers. */
  readonly #samples = new Map<string, UserSample>()
  #use: Use | undefined
  #onFirstValues: (() => void) | undefined
  #isClosed = false
  /** The paths of which the listeners are to hear again. */
  #repeated: readonly string[] = []

  constructor(parts: Parts) {
    this.#parts = parts
  }

  /** Resolves when the service has its first values. */
  async start(): Promise<void> {
    const { source, config } = this.#parts
    await source.start(this)
    if (source.reporter !== undefined) this.#requests.start()
    // Also a service that still waits for its first values must hear that it has lost the cluster.
    setImmediate(() => config.opened())
    if (this.#use === undefined)
      await new Promise<void>((resolve) => (this.#onFirstValues = resolve))
  }

  async check(values: Values): Promise<ValueFault | null> {
    const { options, secrets } = this.#parts
    const { prefix = '/', validate } = options
    try {
      if (typeof prefix !== 'string') await this.#refuseClashes(prefix, values)
      if (validate === undefined) return null
      const candidate = new LiveConfig(prefix, values, secrets)
      await withinTime(() => validate(candidate), validateMsMax, '`validate`')
      return null
    } catch (thrown) {
      return refusalBy(thrown, values, prefix, await secrets.hiddenIn(messageOf(thrown)))
    }
  }

  /** Nothing here can fail. The values go in with the probe, in the same step as the calls of the listeners. */
  apply(): Promise<'taken'> {
    return Promise.resolve('taken')
  }

  /** The earlier values make the listeners run, which may be all that helps. So they run with the approved ones too. */
  expectRestart(paths: readonly string[]): void {
    this.#repeated = paths
  }

  probe(values: Values): void {
    const { config, source } = this.#parts
    const changed = this.#use?.values.editsTo(values).keys() ?? []
    const paths = [...new Set([...changed, ...this.#repeated])]
      .filter((path) => !isLayoutPath(path))
      .sort()
    this.#repeated = []
    const use = (this.#use = { values, isTrying: source.unit.isTakingTurn })
    config.use(values)
    this.#onFirstValues?.()
    source.reporter?.watchHealth()
    void this.#follow(
      use,
      paths.length === 0 ? [] : config.change({ revision: values.revision, paths }),
    )
  }

  health(): ProgramHealth {
    if (this.#use === undefined) return 'idle'
    if (this.#use.isTrying) return this.#isHealthy() ? 'starting' : 'unready'
    return this.#isHealthy() ? 'healthy' : 'failing'
  }

  requests(): RequestCounts | undefined {
    return this.#requests.counts
  }

  noteHealth(): void {
    const { unit } = this.#parts.source
    // Nothing may be written once `close` has resolved.
    if (this.#use === undefined || this.#isClosed) return
    unit.noteHealth(this.#use.values.revision, this.#isHealthy())
    void unit.wake()
  }

  problem(error: CountersignError): void {
    if (this.#use === undefined && this.#onFirstValues !== undefined) warn(error.message)
    this.#parts.config.problem(error)
  }

  warn(text: string): void {
    warn(text)
  }

  waiting(why: string): void {
    warn(waitingText(why))
  }

  status(): ReturnType<ValuesSource['status']> {
    const { freshness, unit } = this.#parts.source
    const { problem } = unit
    return { ...freshness, ...(problem && { problem }) }
  }

  sampleFor(folders: readonly string[]): UserSample {
    const known = this.#samples.get(folders.join())
    if (known !== undefined) return known
    const sample = new UserSample()
    this.#samples.set(folders.join(), sample)
    this.#parts.source.simulateOn(sample, folders)
    return sample
  }

  close(): Promise<void> {
    this.noteHealth()
    this.#isClosed = true
    this.#requests.stop()
    return this.#parts.source.close()
  }

  /** Only secrets that have one name are opened, to see whether they are copies. */
  async #refuseClashes(prefixes: readonly string[], values: Values): Promise<void> {
    const stored = new Map(values.plain())
    const paths = new Set([...findClashes(prefixes, stored)].flatMap((clash) => clash.paths))
    if (paths.size === 0) return
    const opener = new SecretOpener({
      identity: this.#parts.secrets.identity,
      whyClosed: () => null,
    })
    const opened = await opener.open(stored, (path) => paths.has(listOfPart(path) ?? path))
    refuseClashes(prefixes, opened.values)
  }

  #isHealthy(): boolean {
    return this.#use?.failure === undefined && this.#parts.source.reporter?.isHealthy !== false
  }

  /** Later changes do not wait for the listeners. */
  async #follow(use: Use, done: Promise<readonly unknown[]> | readonly unknown[]): Promise<void> {
    const { unit, reporter } = this.#parts.source
    const { revision } = use.values
    // The code that awaits `openConfig` runs in this iteration. Values that crash it must not get into the cache.
    await nextIteration()
    if (use === this.#use) this.noteHealth()
    const failures = await done
    if (use !== this.#use) return
    if (failures.length > 0) use.failure = `a listener failed: ${messageOf(failures[0])}`
    const { failure: why } = use
    unit.runsWith(revision, why === undefined ? undefined : { kind: 'failing', revision, why })
    if (use.isTrying) await reporter?.tryValues()
    use.isTrying = false
    if (use === this.#use) this.noteHealth()
  }
}
