/** Gives each configuration to the service of a file agent, retries after a failure, and reports the outcome. */
import { isDeepStrictEqual } from 'node:util'
import { isAtOrBelow, limits } from '../../approval/index.js'
import { CountersignError } from '../../base/errors.js'
import type { SettledEvent } from '../../client/follow/index.js'
import type { CountersignClient } from '../../client/index.js'
import {
  faultOf,
  holdBack,
  type HoldBackOptions,
  reachOf,
  type PastSource,
  Uptake,
  type Reporter,
  type Service,
  type ValuesView,
} from '../../unit/index.js'
import { textsIn, Undeliverable } from '../../formats/settings/deliver.js'
import { askHealth } from '../health.js'
import { runCommand } from '../run-command.js'
import { DriftWatch } from './drift-watch.js'
import { Fallback } from './fallback.js'
import { createReporter, type Installer, type InstallerOptions } from './installer.js'
import { markPlan } from './mark-plan.js'
import type { Configuration } from './memory.js'
import {
  putInPlace,
  recover,
  RefusedBefore,
  restoreMissing,
  type Unloaded,
} from './put-in-place.js'
import { readModeOf, type Plan, type Reload } from './read-plan.js'
import {
  contentOf,
  emptyRefusal,
  isEmptyByMistake,
  openValues,
  renderFiles,
  type OpenedValues,
} from './render-files.js'
import { ServiceWatch } from './service-watch.js'
import { Validator, type Objection } from './validator.js'

/** A service that is down loses nothing by a reload, and its report should soon say that it is up again. */
const reloadAgainMs = 5_000

/** A failed install is retried with backoff. */
export class FileInstaller implements Installer {
  readonly #options: InstallerOptions
  readonly #reporter: Reporter | undefined
  readonly #uptake: Uptake
  readonly #watch: ServiceWatch
  readonly #drift: DriftWatch
  readonly #fallback: Fallback
  readonly #validator: Validator | undefined
  readonly #holdBack: HoldBackOptions | undefined
  #unloaded: Unloaded | undefined
  #last: Configuration | null = null
  #isDue = false
  /** The values that were installed since the last change came. */
  #placed: Configuration['values'] | undefined
  #isFailedRun = false
  #failure: CountersignError | null = null
  #secrets: readonly string[] = []
  #warnings: ReadonlySet<string> = new Set()
  #installed: Promise<void> = Promise.resolve()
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
    this.#drift = new DriftWatch({
      files: plan.files,
      report: (isDrifted) => this.#reporter?.setDrifted(isDrifted),
      // `git clean` takes a mark away, and leaves an ignored file.
      onTick: () => markPlan(plan, 'existing'),
      warn,
    })
    this.#fallback = new Fallback(plan, memory)
    this.#validator = plan.check && new Validator(plan.check, options)
    this.#holdBack = past && {
      ...past,
      isRead: (path) => isAtOrBelow(path, past.prefix),
      findFault: (values) => faultOf(() => this.#tryRendering(configurationOf(values))),
    }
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
      holdBack: this.#holdBack,
      revert: afterMs === undefined ? undefined : { afterMs, reach: reachOf(aside) },
    })
    const check = isOnce || this.#reporter === undefined ? undefined : plan.health
    this.#watch = new ServiceWatch({
      ask: check && (() => askHealth(check, variables)),
      revision: this.#uptake.running.revision,
      startMs: plan.startMs,
      setUnready: (failure) => this.#reporter?.setUnready(failure),
      runsWith: (revision, failure) => {
        this.#uptake.runsWith(revision, failure)
      },
      warn,
    })
    if (check === undefined) this.#watch.follow(this.#uptake.running.revision)
  }

  async start(configuration: Configuration, isReached: boolean): Promise<void> {
    if (!this.#options.isOnce) this.#reporter?.start()
    if (isReached) await this.#noteRollbacks(configuration)
    await recover(this.#options.memory, this.#options.warn)
    this.#receive(configuration)
    this.#isDue = false
    await this.#uptake.start({ isReached })
    this.#planRetry()
    if (!this.#options.isOnce) void this.#drift.run()
  }

  async use(configuration: Configuration, event: SettledEvent): Promise<void> {
    if (configuration !== this.#last) {
      await this.#noteRollbacks(configuration, event)
      this.#receive(configuration, event)
    }
    if (!event.isSettled) return
    const again = this.#options.wallMs() >= this.#retryAtMs
    const isAttempt = again || this.#isDue
    this.#isDue = false
    if (isAttempt) this.#validator?.forget()
    await this.#uptake.take({ again, isReached: event.kind !== 'resuming' })
    // An attempt that has waited for its turn ends between two events.
    const isUnplanned = this.#retryAtMs === Infinity
    if (isAttempt || isUnplanned || this.#failure !== null) this.#planRetry()
  }

  async stop(): Promise<void> {
    await this.#uptake.stop()
    this.#drift.stop()
    this.#watch.interrupt()
    await this.#kept
    // A single run that has only held a change back must leave, or later stages would wait for it.
    const hasLeft = !this.#isFailedRun || (this.#uptake.problem ?? this.#unloaded) === undefined
    await this.#reporter?.stop({ hasLeft })
  }

  #isUnit(): boolean {
    return this.#reporter !== undefined || this.#options.plan.revertAfterMs !== undefined
  }

  async #noteRollbacks({ values }: Configuration, event?: SettledEvent): Promise<void> {
    // Not every installation is begun by the watch, and one that runs now may be placing what is rolled back.
    await this.#installed.catch(() => undefined)
    if (event?.kind === 'batch') {
      this.#fallback.noteRollback(event.rolledBack, this.#last?.values ?? values, values)
    } else if (this.#holdBack) await this.#fallback.findMissedRollbacks(values, this.#holdBack)
    const files = await this.#fallbackFiles()
    if (files !== undefined) this.#options.memory.learnFallback(files)
  }

  /** Files that the check refuses are nothing to go back to, so the last ones that it passed keep that role. */
  async #fallbackFiles(): ReturnType<Fallback['files']> {
    const files = await this.#fallback.files()
    const objection = files && (await this.#validator?.objectTo(files, this.#fallback.values()))
    return objection && objection.kind !== 'unusable' ? undefined : files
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
    this.#placed = undefined
    this.#pauseMs = 0
  }

  /** Throws a failure that ends the agent, and otherwise plans the next attempt. */
  #planRetry(): void {
    const { memory, wallMs, isOnce, warn } = this.#options
    const failure = this.#failure ?? this.#unloaded?.error ?? null
    const isDown =
      this.#failure === null && this.#unloaded?.isTimeout === false && !this.#watch.isRejecting
    this.#failure = null
    this.#isFailedRun = isOnce && failure !== null && !(failure instanceof RefusedBefore)
    if (isOnce && failure instanceof RefusedBefore) warn(failure)
    else if (failure !== null && (isOnce || failure.code === 'INTERNAL')) throw failure
    if (failure === null && memory.isKept && this.#validator?.hasRefused !== true) {
      this.#retryAtMs = Infinity
      return
    }
    this.#pauseMs = Math.min(Math.max(10_000, this.#pauseMs * 2), 600_000)
    this.#retryAtMs = wallMs() + (isDown ? reloadAgainMs : this.#pauseMs)
  }

  #service(): Service {
    const { isOnce, report, warn } = this.#options
    return {
      isRepeatable: false,
      accept: (candidate) =>
        (this.#installed = this.#install(candidate)).catch((thrown: unknown) => {
          this.#failure = CountersignError.from(thrown)
          throw this.#failure
        }),
      use: ({ revision }) => {
        this.#follow(revision)
        // The service has the values already, so its report does not wait for the disk.
        this.#kept = this.#keep()
        return Promise.resolve()
      },
      keep: () => this.#keep(),
      isFailingToStart: () => this.#watch.isFailingToStart,
      waiting: (text) => {
        if (!isOnce) warn(text)
      },
      problem: (error) => {
        // A failed attempt may have interrupted the health checks.
        const { revision } = this.#uptake.running
        if (revision > 0) this.#follow(revision)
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

  #follow(revision: number): void {
    if (!this.#options.memory.isReloadDue) this.#unloaded = undefined
    if (this.#unloaded === undefined) this.#watch.follow(revision)
    else this.#watch.markUnloaded(revision, String(this.#unloaded.error.details['why']))
  }

  /** Throws what an install of these values would, before it writes anything. */
  async #tryRendering(configuration: Configuration): Promise<void> {
    const { plan, memory } = this.#options
    const files = renderFiles(plan, await openValues(plan, configuration))
    for (const file of files) {
      if (isEmptyByMistake(file) && (memory.taken(file.to)?.toString().trim() ?? '') !== '')
        throw new Undeliverable(emptyRefusal(file.to), { paths: file.template.reads })
    }
    const objection = await this.#validator?.objectTo(files, configuration.values)
    if (objection && objection.kind !== 'unusable') throw this.#blame(objection, configuration)
  }

  #blame({ kind, error, paths }: Objection, { values }: Configuration): Undeliverable {
    const { plan, memory } = this.#options
    return new Undeliverable(error, {
      paths: paths ?? this.#suspects(kind, values),
      whole: memory.placed.size === 0 ? plan.prefix : undefined,
    })
  }

  /**
   * Holding a rollback back brings a still older value. So it is suspected only if its value was held back before, or
   * if there are no files to keep instead.
   */
  #suspects(kind: Objection['kind'], values: Configuration['values']): readonly string[] {
    const changed = this.#fallback.changedIn(values)
    if (kind === 'refused') return [...changed, ...this.#fallback.heldBackAgain()]
    if (this.#validator?.isHopeless === true) return []
    return [...changed, ...this.#options.memory.undone.keys()]
  }

  /** Throws if the plan's check refuses the files, unless the service would be left without any. */
  async #validate(
    candidate: ValuesView,
    opened: OpenedValues,
    warn: (text: string) => void,
  ): Promise<void> {
    if (this.#validator === undefined) return
    const { plan, memory } = this.#options
    const files = renderFiles(plan, opened)
    const objection = await this.#validator.objectTo(files, opened.values)
    if (objection === null) return
    const { kind, error, text } = objection
    if (kind === 'unusable' || (kind === 'unconfirmed' && !(await this.#canHoldBack(candidate)))) {
      warn(`${text} Installing the files without it. See check in the plan.`)
      return
    }
    warn(text)
    const mayStart = (await restoreMissing(memory, files)) && plan.reload === undefined
    throw mayStart
      ? new RefusedBefore(error.code, error.message, { details: error.details })
      : error
  }

  async #canHoldBack(candidate: ValuesView): Promise<boolean> {
    if (this.#holdBack === undefined) return false
    const held = await holdBack(this.#holdBack, candidate, undefined).catch(() => undefined)
    return held !== undefined && held.changes.length > 0
  }

  /** The service may have ended since its last check. One that is known to be down is not asked, so no fix waits. */
  async #isHealthy(): Promise<boolean> {
    const { plan, variables } = this.#options
    if (plan.health === undefined || this.#watch.isDown) return false
    return (await askHealth(plan.health, variables, 'ignore')) === null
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

  /** The memory is no guide here, because it does not record files that had the right content already. */
  #expectFiles(opened: OpenedValues): void {
    const { plan, memory } = this.#options
    const files = memory.mayBeBehind ? [] : renderFiles(plan, opened)
    const contents = new Map(files.map((file) => [file.to, contentOf(file)]))
    this.#drift.expect((file) => contents.get(file) ?? null)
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
  async #install(candidate: ValuesView): Promise<void> {
    const { revision, values: offered } = configurationOf(candidate)
    const newest = this.#last?.values ?? offered
    const values = this.#fallback.withoutRolledBack(offered, newest, this.#uptake.standIns)
    const { plan, memory, variables, isOnce, onInterrupt, report, warn } = this.#options
    const run = (reload: Reload): Promise<string | null> => runCommand(reload, variables)
    const done = onInterrupt(() => {
      done()
      warn(`Stopping when ${plan.service} has its files. Interrupt again to stop now.`)
    })
    // After a start without the cluster, the watch must bring a change that is held back once more.
    memory.learnCandidate({ values, revision: Math.min(revision, this.#uptake.completeUpTo) })
    this.#failure = null
    const beforeWrite = (): void => {
      this.#watch.interrupt()
    }
    this.#drift.pause()
    try {
      const opened = await openValues(plan, { revision, values })
      this.#secrets = secretsIn(opened)
      const warnOnce = this.#newWarner()
      // A deployment may have replaced a folder since the start, which has printed the warnings.
      await markPlan(plan)
      await this.#validate(candidate, opened, warnOnce)
      const fallback = await this.#fallbackFiles()
      const isInPlace = memory.undone.size === 0 && isDeepStrictEqual(values, this.#placed)
      const isHealthy = (): Promise<boolean> => this.#isHealthy()
      const how = { plan, memory, run, beforeWrite, fallback, isHealthy, isInPlace }
      const { files, unloaded } = await putInPlace(how, opened, warnOnce)
      memory.learnPlaced()
      const refused = this.#validator?.hasRefused === true ? [...this.#uptake.standIns.keys()] : []
      memory.learnHeldBack(refused, newest)
      this.#placed = values
      this.#expectFiles(opened)
      const isRepeated =
        files.length === 0 && unloaded !== undefined && this.#unloaded !== undefined
      this.#unloaded = unloaded
      await memory.keep().catch((thrown: unknown) => {
        warn(CountersignError.from(thrown))
      })
      // A single run ends with the failure.
      if (isRepeated || (isOnce && unloaded !== undefined)) return
      report({ event: 'placed', revision, files })
      if (unloaded !== undefined) report({ event: 'failing', revision, error: unloaded.error })
    } catch (thrown) {
      // The files are as before, or have the content of a rollback.
      this.#drift.expectAlso((file) => (memory.mayBeBehind ? null : memory.taken(file)))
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
