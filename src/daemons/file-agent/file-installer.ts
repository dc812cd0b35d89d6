/** Gives each configuration to the service of a file agent, retries after a failure, and reports the outcome. */
import { isAtOrBelow, limits } from '../../approval/index.js'
import { CountersignError } from '../../base/errors.js'
import type { SettledEvent } from '../../client/follow/index.js'
import type { CountersignClient } from '../../client/index.js'
import {
  faultOf,
  reachOf,
  type PastSource,
  Uptake,
  type Reporter,
  type Service,
  type ValuesView,
} from '../../client/unit/index.js'
import { textsIn, Undeliverable } from '../../formats/settings/deliver.js'
import { askHealth } from '../health.js'
import { runCommand } from '../run-command.js'
import { createReporter, type Installer, type InstallerOptions } from './installer.js'
import type { Configuration } from './memory.js'
import { putInPlace, RefusedBefore } from './put-in-place.js'
import { readModeOf, type Plan, type Reload } from './read-plan.js'
import {
  emptyRefusal,
  isEmptyByMistake,
  openValues,
  renderFiles,
  type OpenedValues,
} from './render-files.js'
import { ServiceWatch } from './service-watch.js'

/** After a failed install the previous files stay, and the install is retried with backoff. */
export class FileInstaller implements Installer {
  readonly #options: InstallerOptions
  readonly #reporter: Reporter | undefined
  readonly #uptake: Uptake
  readonly #watch: ServiceWatch
  #last: Configuration | null = null
  #isDue = false
  #isFailedRun = false
  #failure: CountersignError | null = null
  #secrets: readonly string[] = []
  #warnings: ReadonlySet<string> = new Set()
  #kept: Promise<void> = Promise.resolve()
  #pauseMs = 0
  #retryAtMs = Infinity

  /** `past` has the earlier values under the prefix that the agent follows. */
  constructor(
    options: InstallerOptions,
    past?: PastSource & {
      readonly prefix: string
      readonly client: Pick<CountersignClient, 'turn'>
    },
  ) {
    const { plan, memory, aside, isOnce, variables, warn } = options
    this.#options = options
    this.#reporter = createReporter(options, {
      reads: readsOf(plan),
      readMode: readModeOf(plan),
      secrets: () => this.#secrets,
    })
    const afterMs = isOnce ? undefined : plan.revertAfterMs
    this.#uptake = new Uptake({
      kept: this.#isUnit() ? memory.accepted : null,
      service: this.#service(),
      reporter: this.#reporter,
      isSupervised: true,
      // Files that nothing reloads or checks would show nothing in a turn.
      turns:
        past && (plan.reload ?? plan.health)
          ? this.#reporter?.takeTurns(past.client, { isInPlace: false, note: warn })
          : undefined,
      holdBack: past && {
        ...past,
        isRead: (path) => isAtOrBelow(path, past.prefix),
        findFault: (values) => faultOf(() => this.#tryRendering(configurationOf(values))),
      },
      revert: afterMs === undefined ? undefined : { afterMs, reach: reachOf(aside) },
    })
    const check = isOnce || this.#reporter === undefined ? undefined : plan.health
    this.#watch = new ServiceWatch({
      ask: check && (() => askHealth(check, variables)),
      startMs: plan.startMs,
      runsWith: (revision, failure) => {
        this.#uptake.runsWith(revision, failure)
      },
      warn,
    })
    if (check === undefined) this.#watch.follow(this.#uptake.running.revision)
  }

  async start(configuration: Configuration, isReached: boolean): Promise<void> {
    if (!this.#options.isOnce) this.#reporter?.start()
    this.#receive(configuration)
    this.#isDue = false
    await this.#uptake.start({ isReached })
    this.#planRetry()
  }

  async use(configuration: Configuration, event: SettledEvent): Promise<void> {
    if (configuration !== this.#last) this.#receive(configuration, event)
    if (!event.isSettled) return
    const again = this.#options.wallMs() >= this.#retryAtMs
    const isAttempt = again || this.#isDue
    this.#isDue = false
    await this.#uptake.take({ again, isReached: event.kind !== 'resuming' })
    if (isAttempt || this.#failure !== null) this.#planRetry()
  }

  async stop(): Promise<void> {
    await this.#uptake.stop()
    this.#watch.interrupt()
    await this.#kept
    // A single run that has only held a change back must leave, or later stages would wait for it.
    const hasLeft = !this.#isFailedRun || this.#uptake.problem === undefined
    await this.#reporter?.stop({ hasLeft })
  }

  #isUnit(): boolean {
    return this.#reporter !== undefined || this.#options.plan.revertAfterMs !== undefined
  }

  #receive(configuration: Configuration, event?: SettledEvent): void {
    const { revision, values, revisions } = configuration
    const batch = event?.kind === 'batch' ? event : undefined
    const paths = batch?.written.map(({ path }) => path) ?? [
      ...Array.from(this.#uptake.running, ([path]) => path),
      ...(this.#last?.values.keys() ?? []),
      ...values.keys(),
    ]
    const edits = Array.from(paths, (path) => {
      const value = values.get(path)
      return [
        path,
        value === undefined ? null : { value, revision: revisions?.get(path) ?? revision },
      ] as const
    })
    this.#uptake.receive(revision, new Map(edits), batch ?? { isListed: true })
    this.#last = configuration
    this.#isDue = true
    this.#pauseMs = 0
  }

  /** Throws a failure that ends the agent, and otherwise plans the next attempt. */
  #planRetry(): void {
    const { memory, wallMs, isOnce, warn } = this.#options
    const failure = this.#failure
    this.#failure = null
    this.#isFailedRun = isOnce && failure !== null && !(failure instanceof RefusedBefore)
    if (isOnce && failure instanceof RefusedBefore) warn(failure)
    else if (failure !== null && (isOnce || failure.code === 'INTERNAL')) throw failure
    if (failure === null && memory.isKept) {
      this.#retryAtMs = Infinity
      return
    }
    this.#pauseMs = Math.min(Math.max(10_000, this.#pauseMs * 2), 600_000)
    this.#retryAtMs = wallMs() + this.#pauseMs
  }

  #service(): Service {
    const { isOnce, report, warn } = this.#options
    return {
      isRepeatable: false,
      accept: (candidate) =>
        this.#install(configurationOf(candidate)).catch((thrown: unknown) => {
          this.#failure = CountersignError.from(thrown)
          const { revision } = this.#uptake.running
          if (revision > 0) this.#watch.follow(revision)
          throw this.#failure
        }),
      use: ({ revision }) => {
        this.#watch.follow(revision)
        // The service has the values already, so its report does not wait for the disk.
        this.#kept = this.#keep()
        return Promise.resolve()
      },
      keep: () => this.#keep(),
      waiting: (text) => {
        if (!isOnce) warn(text)
      },
      problem: (error) => {
        if (error.cause instanceof Undeliverable) {
          // Programs that read these events know the fault by its own code.
          const { message, details, cause } = error
          const held = new CountersignError(cause.code, message, { details })
          if (isOnce) warn(held)
          else report({ event: 'kept', error: held })
          return
        }
        if (isOnce || error.code === 'INTERNAL') return
        report({ event: error.code === 'VALUES_REVERTED' ? 'reverted' : 'kept', error })
      },
    }
  }

  /** Throws what an install of these values would, before it writes anything. */
  async #tryRendering(configuration: Configuration): Promise<void> {
    const { plan, memory } = this.#options
    for (const file of renderFiles(plan, await openValues(plan, configuration))) {
      if (isEmptyByMistake(file) && (memory.taken(file.to)?.toString().trim() ?? '') !== '')
        throw new Undeliverable(emptyRefusal(file.to), { paths: file.template.reads })
    }
  }

  /** A warning is printed once for as long as it applies, and not with every change. */
  #newWarner(): (text: string) => void {
    const before = this.#warnings
    const now = new Set<string>()
    this.#warnings = now
    return (text) => {
      if (!before.has(text) && !now.has(text)) this.#options.warn(text)
      now.add(text)
    }
  }

  async #keep(): Promise<void> {
    const { memory, warn } = this.#options
    const accepted = this.#isUnit() ? this.#uptake.kept() : null
    if (accepted === null) return
    await memory.keepAccepted(accepted).catch((thrown: unknown) => {
      warn(CountersignError.from(thrown))
    })
  }

  /**
   * Writes the files and reloads, and remembers the configuration even if that fails. On a signal the agent first
   * finishes the reload, or restores the previous files. A second signal ends it at once; the next start restores them.
   */
  async #install(configuration: Configuration): Promise<void> {
    const { plan, memory, variables, onInterrupt, report, warn } = this.#options
    const run = (reload: Reload): Promise<string | null> => runCommand(reload, variables)
    const done = onInterrupt(() => {
      done()
      warn(`Stopping when ${plan.service} has its files. Interrupt again to stop now.`)
    })
    // After a start without the cluster, the watch must bring a change that is held back once more.
    memory.learn({
      ...configuration,
      revision: Math.min(configuration.revision, this.#uptake.completeUpTo),
    })
    this.#failure = null
    const beforeWrite = (): void => {
      this.#watch.interrupt()
    }
    try {
      const opened = await openValues(plan, configuration)
      this.#secrets = secretsIn(opened)
      const files = await putInPlace({ plan, memory, run, beforeWrite }, opened, this.#newWarner())
      await memory.keep().catch((thrown: unknown) => {
        warn(CountersignError.from(thrown))
      })
      report({ event: 'placed', revision: configuration.revision, files })
    } catch (thrown) {
      // Ignore a failure to save the state: the original error is more useful.
      await memory.keep().catch(() => undefined)
      throw thrown
    } finally {
      done()
    }
  }
}

function configurationOf(view: ValuesView): Configuration {
  const values = new Map(Array.from(view, ([path, { value }]) => [path, value]))
  return { revision: view.revision, values }
}

function secretsIn({ values, secrets }: OpenedValues): readonly string[] {
  return [...secrets].flatMap(([path, { kind }]) =>
    kind === 'opened' ? textsIn(values.get(path) ?? null) : [],
  )
}

/** Returns what the templates read, or their common prefix if a report cannot hold that. */
function readsOf({ files, prefix }: Plan): readonly string[] {
  const reads = [...new Set(files.flatMap(({ template }) => template.reads))]
  const fits =
    reads.length <= limits.reportReadsMax &&
    reads.join('').length <= limits.reportedUnitBytesMax / 2
  return fits && reads.length > 0 ? reads : [prefix]
}
