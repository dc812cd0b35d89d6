/** Gives each release of a target to Kubernetes, ends the work on the one before, and reports the outcome. */
import { CountersignError } from '../../../base/errors.js'
import type { Reporter, MirrorSnapshot } from '../../../client/replica/index.js'
import { canonicalText } from '../../../core/signing/index.js'
import {
  configurationOf,
  createReporter,
  type InstalledConfiguration,
  type Installer,
  type InstallerOptions,
  type ReleasePlan,
} from '../../file-agent/index.js'
import { applyRelease } from './apply-release.js'
import type { ReleaseObstacle } from './rollout.js'

interface Options extends InstallerOptions {
  readonly release: ReleasePlan
  /** Ends the agent. The error is thrown by `stop`. */
  readonly end: () => void
}

/** Unlike `FileInstaller`, it works in the background, so that the watch can bring a rollback during a rollout. */
export class ReleaseInstaller implements Installer {
  readonly #options: Options
  readonly #reporter: Reporter | undefined
  #snapshot: MirrorSnapshot | undefined
  /** The newest configuration that was verified, by this run or the last. */
  #newest: InstalledConfiguration | null
  /** The value that is being applied, or was applied last. */
  #begun: string | undefined
  #isRolledOut = false
  #obstacle: ReleaseObstacle | null = null
  #interrupt = new AbortController()
  #work: Promise<void> = Promise.resolve()
  #fatal: CountersignError | undefined

  constructor(options: Options) {
    this.#options = options
    this.#newest = options.memory.configuration
    this.#reporter = createReporter(options, {
      reads: [options.plan.prefix],
      // A failure during a rollout would be reported with the revision before it, and so would not count against it.
      isRunning: () => this.#isRolledOut,
    })
    this.#reporter?.set({ revision: options.memory.release.revision })
  }

  /** Without the cluster nothing is applied, because the remembered release may have been rolled back. */
  async start(): Promise<void> {
    if (!this.#options.isOnce) {
      this.#reporter?.start()
      this.#reporter?.watchHealth()
    } else if (this.#begun === undefined) {
      throw this.#failure('no node has confirmed that the last known release is still current')
    } else await this.#work
  }

  use(snapshot: MirrorSnapshot): void {
    if (snapshot !== this.#snapshot) this.#take(configurationOf(snapshot.values))
    this.#snapshot = snapshot
  }

  async stop(): Promise<void> {
    this.#interrupt.abort()
    await this.#work
    await this.#reporter?.stop({ hasLeft: !this.#options.isOnce || this.#obstacle === null })
    if (this.#fatal !== undefined) throw this.#fatal
  }

  #take(configuration: InstalledConfiguration): void {
    const newest = this.#newest
    const value = this.#textOf(configuration)
    // A node that lags behind can prove an earlier release.
    const isOutdated =
      newest !== null && configuration.revision < newest.revision && value !== this.#textOf(newest)
    if (isOutdated) return
    this.#newest = configuration
    if (value !== this.#begun) this.#begin(configuration, value)
    else if (this.#isRolledOut) this.#reporter?.set({ revision: configuration.revision })
  }

  #textOf({ values }: InstalledConfiguration): string {
    const value = values.get(this.#options.plan.prefix)
    return value === undefined ? '' : canonicalText(value)
  }

  #begin(configuration: InstalledConfiguration, value: string): void {
    this.#interrupt.abort()
    this.#interrupt = new AbortController()
    const { signal } = this.#interrupt
    this.#begun = value
    this.#isRolledOut = false
    this.#work = this.#work
      .then(() => this.#apply(configuration, signal))
      .catch((thrown: unknown) => {
        if (signal.aborted) return
        this.#fatal ??= CountersignError.from(thrown)
        this.#options.end()
      })
  }

  async #apply(configuration: InstalledConfiguration, signal: AbortSignal): Promise<void> {
    const { release: plan, memory, variables, isOnce, wallMs, report, warn } = this.#options
    const { revision } = configuration
    signal.throwIfAborted()
    this.#hold(null, revision)
    const hasRelease = this.#begun !== ''
    if (hasRelease) report({ event: 'applying', revision })
    await applyRelease(configuration, {
      plan,
      memory,
      signal,
      variables,
      isOnce,
      wallMs,
      warn,
      blocked: (obstacle) => {
        signal.throwIfAborted()
        this.#hold(obstacle, revision)
      },
      done: () => {
        if (signal.aborted) return
        this.#isRolledOut = true
        this.#obstacle = null
        this.#reporter?.set({ revision: this.#newest?.revision ?? revision })
        report({ event: hasRelease ? 'applied' : 'idle', revision })
      },
      deleted: (object) => {
        report({ event: 'deleted', revision, object })
      },
    })
  }

  /** A replica without a problem that names an earlier revision counts as pending. */
  #hold(obstacle: ReleaseObstacle | null, revision: number): void {
    const { memory, report, isOnce } = this.#options
    const isNews = obstacle?.why !== this.#obstacle?.why
    this.#obstacle = obstacle
    this.#isRolledOut = false
    this.#reporter?.set({
      revision: obstacle?.kind === 'failing' ? revision : memory.release.revision,
      problem: obstacle === null ? undefined : { kind: obstacle.kind, revision, why: obstacle.why },
    })
    if (obstacle === null || !isNews) return
    const error = this.#failure(obstacle.why)
    if (isOnce) throw error
    report({ event: obstacle.kind, revision, error })
  }

  #failure(why: string): CountersignError {
    const message = `The release of ${this.#options.release.target} has not rolled out: ${why}`
    return new CountersignError('ROLLOUT_FAILED', message.replace(/\.?$/, '.'))
  }
}
