/** The service of a file agent, as the program of its replica: checks files, installs them, and probes the service. */
import { setTimeout as delay } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { limits, type RequestCounts } from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { steadyNow } from '../../base/steady-time.js'
import { prefixesIn, type PathRange } from '../../base/prefixes.js'
import type { CountersignClient } from '../../client/api/index.js'
import { textsIn } from '../../domain/formats/settings/deliver.js'
import {
  contactOf,
  isUnset,
  replicasOf,
  retryMs,
  Replica,
  waitingText,
  forgetCutOffs,
  withReplicas,
  wasTried,
  type ValueFault,
  type FirstValues,
  type ProgramHealth,
  type Ledger,
  type Program,
  type Rejection,
  type Reporter,
  type MirrorSnapshot,
  type ProgramStep,
  type Values,
} from '../../client/replica/index.js'
import { askHealth } from '../health.js'
import { ProgramRequests } from '../scrape/index.js'
import { DriftWatch } from './drift-watch.js'
import { FileCheck } from './file-check.js'
import { createReporter, type Installer, type InstallerOptions } from './installer.js'
import { LoadProof } from './load-proof.js'
import { markPlan } from './mark-plan.js'
import { configurationOf } from './memory.js'
import { putInPlace, recover, Rejected, restoreMissing, type Unloaded } from './put-in-place.js'
import { readModeOf, type AgentPlan } from './read-plan.js'
import { contentOf, openValues, renderFiles, type OpenedValues } from './render-files.js'
import { ServiceWatch } from './service-watch.js'
import { readingOf } from './layouts-above.js'

/** A service that is down loses nothing by a reload, and its report should soon say that it is up again. */
const reloadAgainMs = 5_000
/** A reload may fail once because the one before it has not finished. */
const secondReloadMs = 1_000

/** The range is what the agent follows. */
interface Cluster extends PathRange {
  readonly client: Pick<CountersignClient, 'turn'>
  readonly ledger: Ledger | undefined
  readonly firstValues: FirstValues
}

export class FileInstaller implements Installer, Program {
  readonly #options: InstallerOptions
  readonly #reporter: Reporter | undefined
  readonly #replica: Replica
  readonly #check: FileCheck
  readonly #watch: ServiceWatch
  readonly #requests: ProgramRequests
  readonly #drift: DriftWatch
  readonly #proof: LoadProof
  #isInstalled = false
  /** The content of each file after the last installation. Undefined if the files may have another. */
  #installed: ReadonlyMap<string, Buffer> | undefined
  #unloaded: Unloaded | undefined
  #secrets: readonly string[] = []
  #served: { readonly values: Values; readonly opened: OpenedValues } | undefined
  /** The first failure, with which a single run ends. */
  #failure: CountersignError | undefined
  #drifting: Promise<void> | undefined
  #recovered: Promise<void> | undefined
  #isMemoryFailing = false
  /** Aborted to call off the next attempt at a reload, or at writing the memory. */
  #retry = new AbortController()
  #retried: Promise<void> = Promise.resolve()

  constructor(options: InstallerOptions, { client, ledger, firstValues, ...range }: Cluster) {
    const { plan, memory, aside, isOnce, variables, warn } = options
    this.#options = options
    const reporter = (this.#reporter = createReporter(options, {
      reads: readsOf(plan),
      readMode: readModeOf(plan),
      secrets: () => this.#secrets,
      requests: () => this.requests(),
    }))
    this.#drift = new DriftWatch({
      files: plan.files,
      report: (isDrifted) => reporter?.setDrifted(isDrifted),
      // `git clean` takes a mark away, and leaves an ignored file.
      onTick: () => markPlan(plan, 'existing'),
      warn,
    })
    this.#proof = new LoadProof(options, (is) => reporter?.setOnlyWritten(is))
    this.#check = new FileCheck(options)
    const record = memory.record(steadyNow())
    const askReplicas = replicasOf(reporter, client, ledger)
    const replica = (this.#replica = new Replica({
      ...range,
      record: plan.revertAfterMs === undefined ? forgetCutOffs(record) : record,
      keep: (changed) => {
        memory.learnRecord(changed)
        return this.#keep()
      },
      reporter,
      firstValues,
      ledger: withReplicas(ledger, askReplicas),
      askReplicas:
        plan.reload !== undefined || options.skipsReload === true ? askReplicas : undefined,
      // Files that nothing reloads or checks would show nothing in a turn.
      askTurn:
        !isOnce && (plan.reload ?? plan.health) ? reporter?.turnsAt(client, false) : undefined,
      askOrder: !isOnce && takesValues(plan) ? reporter?.ordersAt(client) : undefined,
      contact: contactOf(aside, isOnce ? undefined : plan.revertAfterMs),
      restarts: true,
      isBlind: plan.reload === undefined,
    }))
    const health = isOnce || reporter === undefined ? undefined : plan.health
    const { revision = 0 } = record.running?.values ?? {}
    this.#requests = new ProgramRequests({
      health,
      metrics: plan.metrics,
      port: options.port,
      warn,
    })
    this.#watch = new ServiceWatch({
      ask: health && (() => askHealth(health, variables)),
      requests: this.#requests,
      revision,
      startMs: plan.startMs,
      setUnready: (failure) => {
        reporter?.setUnready(failure)
        if (failure !== null) void replica.wake()
      },
      runsWith: (used, failure) => {
        replica.runsWith(used, failure)
        if (this.#isInstalled && this.#unloaded === undefined)
          replica.noteHealth(used, failure === undefined)
      },
      warn,
    })
    if (health === undefined) this.#watch.follow(revision)
  }

  async start(isReached: boolean): Promise<void> {
    const { plan, memory, isOnce, warn } = this.#options
    if (!isOnce) this.#reporter?.start()
    const { target, obstacle } = await this.#replica.start(this, {
      isCutOff: !isReached && !isOnce,
    })
    await this.#recover()
    const hasFiles = target !== undefined || (await restoreMissing(memory, plan).catch(() => false))
    if (!isOnce) {
      this.#drifting = this.#drift.run()
      return
    }
    const { error } = obstacle?.fault ?? {}
    // A run before the start of the service must not keep it from starting with its last good files.
    const isRefusal = wasTried(obstacle?.fault) || error?.code === 'VALUES_REFUSED'
    const hasRun = this.#replica.record.running !== undefined
    const mayStart = hasFiles && hasRun && plan.reload === undefined && isRefusal
    this.#failure ??= (mayStart ? undefined : error) ?? this.#unloaded?.error
    if (!isReached && plan.reload !== undefined) this.#failure ??= this.#lastRejection()
    if (this.#failure !== undefined) throw this.#failure
    if (error !== undefined) warn(error)
  }

  use(snapshot: MirrorSnapshot): Promise<void> {
    this.#options.memory.noteCluster(snapshot.values.revision)
    return this.#replica.update(snapshot)
  }

  interrupt(): void {
    void this.#replica.stop()
  }

  async stop(): Promise<void> {
    await this.#replica.stop()
    await this.#endRetries()
    await this.#endComparison()
    this.#drift.stop()
    this.#proof.stop()
    this.#watch.interrupt()
    await Promise.all([this.#drifting, this.#keep()])
    // A single run that has only held a change back must leave, or later stages would wait for it.
    const hasFailed = this.#options.isOnce && this.#failure !== undefined
    const hasLeft = !hasFailed || (this.#replica.problem ?? this.#unloaded) === undefined
    await this.#reporter?.stop({ hasLeft })
  }

  check(values: Values): Promise<ValueFault | null> {
    return this.#check.faultIn(values)
  }

  forgetChecks(): void {
    this.#check.forget()
  }

  /** What changes only the local port needs no turn, so that a kill switch reaches all replicas at once. */
  async interrupts(values: Values): Promise<boolean> {
    const { plan, port } = this.#options
    const { running } = this.#replica.record
    if (port === undefined || running === undefined) return true
    const render = async (some: Values): Promise<readonly Buffer[]> =>
      renderFiles(plan, await openValues(plan, configurationOf(some))).map(contentOf)
    return Promise.all([render(running.values), render(values)]).then(
      ([before, after]) => !isDeepStrictEqual(before, after),
      () => true,
    )
  }

  async apply(step: ProgramStep): Promise<'taken' | Rejection> {
    await this.#endRetries()
    try {
      const wasDown = this.#watch.isDown || this.#unloaded !== undefined
      await this.#install(step)
      // The files of a rollback stay whatever the reload does, so the previous ones cannot show whether they are the cause.
      const { error, isTimeout } = this.#unloaded ?? {}
      const isRollback = isTimeout === false && step.values.equals(step.fallback)
      if (error && isRollback && (step.wasRejected || (!wasDown && (await this.#rejects(step)))))
        throw new Rejected(error)
      return 'taken'
    } catch (thrown) {
      const error = CountersignError.from(thrown)
      this.#failure ??= error
      return { error, isBlamed: thrown instanceof Rejected }
    }
  }

  expectRestart(): void {
    this.#options.memory.learnReloadDue(true)
  }

  probe(values: Values): void {
    this.#follow(values.revision)
    if (this.#options.isOnce) return
    this.#retry = new AbortController()
    this.#retried = this.#keepTrying(values, this.#retry.signal)
  }

  requests(): RequestCounts | undefined {
    return this.#requests.counts
  }

  health(): ProgramHealth {
    return this.#isInstalled ? this.#watch.health : 'idle'
  }

  problem(error: CountersignError): void {
    const { isOnce, report, warn } = this.#options
    const { code, message, details, cause } = error
    // Programs that read these events know a change that is held back by the code of its fault.
    const isHeldBack = cause instanceof CountersignError && 'changeId' in details
    const shown = isHeldBack ? new CountersignError(cause.code, message, { details }) : error
    if (!isOnce) report({ event: code === 'VALUES_REVERTED' ? 'reverted' : 'kept', error: shown })
    else if (isHeldBack) warn(shown)
  }

  warn(text: string): void {
    this.#options.warn(text)
  }

  waiting(why: string): void {
    if (!this.#options.isOnce) this.warn(waitingText(why))
  }

  /** The service outlives the agent, and must not be left with the earlier values. */
  async #endComparison(): Promise<void> {
    const { values } = this.#replica.record.running ?? {}
    if (values === undefined || !this.#replica.isComparing) return
    await this.#install({ values, fallback: values }).catch((thrown: unknown) => {
      this.#options.warn(CountersignError.from(thrown))
    })
  }

  /** A job that fails because the service rejects the latest values must not pass just because the cluster is down. */
  #lastRejection(): CountersignError | undefined {
    const { plan, memory, wallMs } = this.#options
    const { running, refused } = memory.record(wallMs())
    const since = running?.values.revision ?? 0
    const last = refused.findLast(({ kind, revision }) => kind === 'refused' && revision >= since)
    if (last === undefined) return undefined
    const message = `${plan.service} keeps its previous files, because it rejected the values of index ${last.revision}: ${last.why}`
    return new CountersignError('RELOAD_FAILED', message, { details: { why: last.why } })
  }

  /** True if the reload fails again with these files, although the service loads older ones. */
  async #rejects({ values, alternatives }: ProgramStep): Promise<boolean> {
    const loads = async (some: Values): Promise<boolean> => {
      await this.#install({ values: some, fallback: some })
      return this.#unloaded === undefined
    }
    let isConfirmed = false
    for await (const older of alternatives()) {
      if (!isConfirmed) {
        await delay(secondReloadMs)
        if (await loads(values)) return false
        isConfirmed = true
      }
      if (await loads(older)) return true
    }
    if (isConfirmed) await loads(values)
    return false
  }

  #follow(revision: number): void {
    if (!this.#options.memory.isReloadDue) this.#unloaded = undefined
    if (this.#unloaded === undefined) this.#watch.follow(revision)
    else this.#watch.markUnloaded(revision, String(this.#unloaded.error.details['why']))
  }

  /** Finishes an installation whose reload has failed, or that could not be remembered. */
  async #keepTrying(values: Values, signal: AbortSignal): Promise<void> {
    const { memory, warn } = this.#options
    await this.#keep()
    for (
      let ms = retryMs.min;
      this.#unloaded || !memory.isKept;
      ms = Math.min(2 * ms, retryMs.max)
    ) {
      const isDown = this.#unloaded?.isTimeout === false && !this.#watch.isRejecting
      await delay(isDown ? reloadAgainMs : ms, null, { signal, ref: false }).catch(() => null)
      if (signal.aborted) return
      if (this.#unloaded !== undefined) {
        await this.#install({ values }, true).catch((thrown: unknown) => {
          warn(CountersignError.from(thrown))
        })
        this.#follow(values.revision)
      }
      await this.#keep()
    }
  }

  #endRetries(): Promise<void> {
    this.#retry.abort()
    return this.#retried
  }

  async #answers(): Promise<boolean> {
    const { plan, variables } = this.#options
    return plan.health !== undefined && (await askHealth(plan.health, variables, 'ignore')) === null
  }

  #warnOfEmptyPort(values: Values): void {
    for (const prefix of this.#options.plan.serve?.prefixes ?? []) {
      if (isUnset([...values].filter(([path]) => path.startsWith(prefix))))
        this.#check.warnOnce(`The port has no values from ${prefix}. Check its spelling.`)
    }
  }

  #recover(): Promise<void> {
    return (this.#recovered ??= recover(this.#options.memory, this.#options.warn))
  }

  async #keep(): Promise<void> {
    try {
      await this.#options.memory.keep()
      this.#isMemoryFailing = false
    } catch (thrown) {
      if (!this.#isMemoryFailing) this.#options.warn(CountersignError.from(thrown))
      this.#isMemoryFailing = true
    }
  }

  /**
   * Writes the files and reloads. On a signal the agent first finishes the reload, or restores the previous files. A second
   * signal ends it at once; the next start restores them.
   */
  async #install(
    step: Pick<ProgramStep, 'values'> & Partial<ProgramStep>,
    isInPlace = false,
  ): Promise<void> {
    const { values, wasRejected = false, isMakeshift = false } = step
    const { revision } = values
    const { plan, memory, port, isOnce, onInterrupt, report, warn } = this.#options
    const run = this.#proof.reload.bind(this.#proof)
    const open = (some: Values): Promise<OpenedValues> => openValues(plan, configurationOf(some))
    const done = onInterrupt(() => {
      done()
      warn(`Stopping when ${plan.service} has its files. Interrupt again to stop now.`)
    })
    this.#drift.pause()
    try {
      const opened = await open(values)
      this.#secrets = secretsIn(opened)
      const former = step.fallback && { values: step.fallback, opened: await open(step.fallback) }
      const fallback = former && renderFiles(plan, former.opened)
      const previous = former ?? this.#served
      // A service that starts again in its reload reads the port once, and must find there what its files have.
      const serve = (isNew: boolean): void => {
        this.#served = isNew ? { values, opened } : previous
        if (this.#served !== undefined) port?.serve(this.#served.values, this.#served.opened)
      }
      if (fallback !== undefined) memory.learnFallback(fallback)
      // The files of an interrupted update may have been rolled back since, so this comes after the fallback.
      await this.#recover()
      // A deployment may have replaced a folder since the start, which has printed the warnings.
      await markPlan(plan)
      const rendered = renderFiles(plan, opened)
      if (!isInPlace) this.#check.renewWarnings()
      const beforeWrite = (): void => {
        this.#proof.beforeWrite()
        this.#watch.interrupt()
      }
      // The service may have ended since its last check. One that is known to be down is not asked, so no fix waits.
      const isHealthy = async (): Promise<boolean> => !this.#watch.isDown && (await this.#answers())
      const how = { plan, memory, run, beforeWrite, fallback, isHealthy, isInPlace, wasRejected }
      const { files, unloaded } = await putInPlace(
        { ...how, installed: this.#installed, beforeReload: serve },
        opened,
        this.#check.warnOnce,
      )
      serve(true)
      this.#warnOfEmptyPort(values)
      // The memory is no guide here, because it does not record files that had the right content already.
      const contents = new Map(rendered.map((file) => [file.to, contentOf(file)]))
      this.#installed = memory.mayBeBehind ? undefined : contents
      this.#drift.expect((file) => (memory.mayBeBehind ? null : (contents.get(file) ?? null)))
      const isRepeated = unloaded === undefined ? isMakeshift : this.#unloaded !== undefined
      this.#unloaded = unloaded
      this.#isInstalled = true
      await this.#keep()
      // A single run ends with the failure.
      if ((isRepeated && files.length === 0) || (isOnce && unloaded !== undefined)) return
      report({ event: 'placed', revision, files })
      if (unloaded !== undefined) report({ event: 'failing', revision, error: unloaded.error })
    } catch (thrown) {
      // The files are as before, or have the content of a rollback.
      if (step.fallback !== undefined) this.#installed = undefined
      this.#drift.expectAlso((file) => (memory.mayBeBehind ? null : memory.taken(file)))
      throw thrown
    } finally {
      await this.#proof.afterInstall()
      done()
    }
  }
}

/** True if new values reach the running service for sure, as a comparison needs. */
const takesValues = ({ reload, serve, files }: AgentPlan): boolean =>
  reload !== undefined || (serve !== undefined && files.length === 0)

function secretsIn({ values, secrets }: OpenedValues): readonly string[] {
  return [...secrets].flatMap(([path, { kind }]) =>
    kind === 'opened' ? textsIn(values.get(path) ?? null) : [],
  )
}

/** Returns what the templates read, or their prefixes if a report cannot hold that. */
function readsOf(plan: AgentPlan): readonly string[] {
  const reading = readingOf(plan)
  const reads = [...new Set(reading.reads)]
  const fits =
    reads.length <= limits.reportReadsMax &&
    reads.join('').length <= limits.reportedUnitBytesMax / 2
  return fits && reads.length > 0 ? reads : prefixesIn(reading)
}
