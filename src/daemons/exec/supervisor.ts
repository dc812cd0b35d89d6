/** The process under `exec`, as the program of its replica: starts it, restarts it, and says how it does. */
import { setTimeout as delay } from 'node:timers/promises'
import type { RequestCounts } from '../../core/approval/index.js'
import type { HostPort } from '../../base/address.js'
import { pause } from '../../base/backoff.js'
import { CountersignError } from '../../base/errors.js'
import { failure } from '../../base/failures.js'
import { asksToStop, forwardedSignals, onSignals } from '../../base/process-signals.js'
import { workDone } from '../../base/work-done.js'
import type { ReplicaSource } from '../../client/library/open-config.js'
import {
  isUnset,
  refusalBy,
  type DatedProblem,
  type ValueFault,
  type ProgramHealth as UnitHealth,
  type Program as UnitProgram,
  type ProgramStep,
  type Values,
} from '../../client/replica/index.js'
import { askHealth, DaemonHealth, type HealthCheck } from '../health.js'
import type { LocalPort } from '../local-port/index.js'
import { ProgramRequests, type MetricsSource } from '../scrape/index.js'
import {
  isSameEnvironment,
  type EnvironmentVariables,
  type ProgramEnvironments,
} from './environments.js'
import { expectsMoreValues, selectionWaitMsMax } from './first-start.js'
import { ChildProgram, type ProgramEnding, type ProgramLaunch } from './program.js'
import { drainMs, serveReadiness } from './readiness.js'
import { asksToEnd, isExitCodeOfStop, usualGraceMs } from './signals.js'
import { refuseMovedValues } from './moved-values.js'

// A signal to a whole group may end the program before we hear it.
const lingerMs = 100
const askAgainMs = 500
/** Without turns, restarts are spread over the time of this many starts. */
const startsSpread = 8

export interface SupervisorOptions extends ProgramLaunch {
  readonly prefixes: readonly string[]
  /** The service, if the prefixes are those of its record and not of the command line. */
  readonly follows?: string | undefined
  readonly onChange: 'restart' | 'none' | NodeJS.Signals
  /** Serves the program its values. What has got there has reached the program, unless it takes a restart. */
  readonly port?: LocalPort | undefined
  readonly health: HealthCheck | undefined
  readonly metrics?: MetricsSource | undefined
  /** Where readiness probes are answered. */
  readonly readyAt: HostPort | undefined
  readonly startMs: number | undefined
  readonly spreadMs: number | undefined
  /** A job takes no changes and sends no reports. */
  readonly isJob: boolean
  /** True with `--once`. A developer's run starts as its service would, also if a change is held back. */
  readonly needsCurrentValues: boolean
  /** The replica's name, if it reports. */
  readonly reportsAs: string | undefined
  readonly problem: (error: CountersignError) => void
}

interface Run {
  readonly program: ChildProgram
  readonly environment: EnvironmentVariables
  readonly beganMs: number
  /** How long the program had run that this one replaces, or 0. */
  readonly formerMs: number
  /** Aborted when the program is to end. */
  readonly over: AbortController
  /** The latest revision that gives its environment. Until its first verdict, it answers for the one of its start. */
  latest: number
  revision: number
  state: 'starting' | 'healthy' | 'failing'
  /** The latest environment of which a signal has told it. */
  told: EnvironmentVariables
  /** The latest signal from outside, and until when the program's end counts as its answer. */
  signalled?: { readonly signal: NodeJS.Signals; readonly untilMs: number }
  ending?: ProgramEnding
  /** True if it is to be restarted, whatever its next values are. */
  isSpent?: boolean
}

function hasStoppedAtSignal({ signalled }: Run, ending: ProgramEnding): boolean {
  if (signalled === undefined || performance.now() > signalled.untilMs) return false
  return 'code' in ending && isExitCodeOfStop(ending.code, signalled.signal)
}

/** A worker may end with 0 now and then. It has failed if a change makes it end sooner. */
function isOrdinaryEnd(run: Run, ending: ProgramEnding): boolean {
  return 'code' in ending && ending.code === 0 && performance.now() - run.beganMs >= run.formerMs
}

const emptyAdvice = (prefix: string): string =>
  `Check its spelling, and what is set there: countersign list ${prefix}`

export class Supervisor implements UnitProgram {
  readonly #options: SupervisorOptions
  readonly #source: ReplicaSource
  readonly #environments: ProgramEnvironments
  #run: Run | undefined
  /** How the program before this one ended, and how long it had run. */
  #former: { readonly ending: ProgramEnding; readonly ranMs: number } | undefined
  readonly #health: DaemonHealth
  readonly #requests: ProgramRequests | undefined
  /** Set while it stops the program, or waits before the first start. */
  #busy: Promise<void> | undefined
  #selection: { untilMs?: number; isOver?: boolean } = {}
  /** Why a program could not be started or stopped. It ends `exec`. */
  #fatal: CountersignError | undefined
  /** The problems of the first decision, printed before the program starts. If there are no values, the error says enough. */
  #early: CountersignError[] | undefined = []
  /** It outlasts a restart, until the next program is healthy. */
  #problem: DatedProblem | undefined
  /** The first signal that has asked the program to end. No program is started after it. */
  #endedBy: NodeJS.Signals | undefined
  readonly #ending = new AbortController()
  readonly #sent = new Set<NodeJS.Signals>()
  #wake: () => void = () => undefined

  constructor(
    options: SupervisorOptions,
    source: ReplicaSource,
    environments: ProgramEnvironments,
  ) {
    this.#options = options
    this.#source = source
    this.#environments = environments
    this.#health = new DaemonHealth(options.startMs)
    this.#requests = source.reporter && new ProgramRequests({ ...options, warn: options.note })
  }

  async run(): Promise<ProgramEnding> {
    const { readyAt, isJob, problem } = this.#options
    const stopListening = onSignals(forwardedSignals, (signal) => {
      this.#hear(signal)
    })
    let hasLeft = true
    let stopServing: (() => void) | undefined
    try {
      if (readyAt !== undefined) stopServing = await serveReadiness(readyAt, () => this.#isReady())
      await this.#source.start(this)
      workDone('start of a unit')
      // A job that fails says why in its error.
      if (this.#fatal === undefined) for (const error of this.#early ?? []) problem(error)
      this.#early = undefined
      await this.#source.unit.wake()
      if (isJob) await this.#source.close()
      for (;;) {
        const woken = new Promise<void>((resolve) => (this.#wake = resolve))
        while (this.#busy !== undefined) await this.#busy
        const run = this.#run
        if (this.#fatal !== undefined) throw this.#fatal
        if (run?.ending !== undefined) {
          const cause = await this.#reportEnding(run, run.ending)
          const { unit } = this.#source
          if (cause !== 'asked' && (await unit.resume(cause === 'crash', () => this.#stop())))
            continue
          hasLeft = cause !== 'crash'
          return run.ending
        }
        if (this.#endedBy !== undefined && run === undefined)
          return this.#former?.ending ?? { signal: this.#endedBy }
        await woken
      }
    } catch (thrown) {
      hasLeft = this.#former === undefined
      throw thrown
    } finally {
      stopServing?.()
      await this.#source.unit.stop()
      await this.#stop()
      await this.#source.close({ hasLeft })
      stopListening()
    }
  }

  async check(values: Values): Promise<ValueFault | null> {
    const { prefixes, follows: service } = this.#options
    const { client, unit } = this.#source
    const { running } = unit.record
    try {
      if (service !== undefined && running !== undefined && this.#early === undefined)
        await refuseMovedValues({ client, service, prefixes }, running.values, values)
      await this.#environments.of(values.plain())
      return null
    } catch (thrown) {
      return refusalBy(thrown, values, prefixes)
    }
  }

  async interrupts(values: Values): Promise<boolean> {
    const run = this.#run
    if (run === undefined) return true
    if (this.#options.onChange !== 'restart') return false
    // It may be asked before the check, which then says what is wrong.
    const environment = await this.#environments.of(values.plain()).catch(() => undefined)
    return environment === undefined || !isSameEnvironment(environment, run.environment)
  }

  async apply({ values, reason, outdated }: ProgramStep): Promise<'taken' | 'later'> {
    const { onChange, reportsAs, isJob, needsCurrentValues, note, port } = this.#options
    const { revision } = values
    const environment = isUnset(values) ? undefined : await this.#environments.of(values.plain())
    // Nothing may be awaited between the look at the program's state and what follows from it.
    const opened = port && (await this.#environments.served(values.plain()))
    const serve = (): void => opened && port.serve(values, opened)
    const run = this.#run
    if (needsCurrentValues && run === undefined)
      this.#fatal ??= outdated ?? this.#whyIncomplete(values)
    if ((this.#early ?? this.#busy ?? this.#endedBy ?? this.#fatal ?? run?.ending) !== undefined)
      return 'later'
    if (environment === undefined) return this.#stopForGood(reason)
    if (run === undefined) {
      const mayBeStaged = reportsAs !== undefined && !isJob && this.#selection.isOver !== true
      if (mayBeStaged) return this.#after(this.#awaitSelection(values))
      if (this.#former === undefined) this.#warnOfEmptyPrefixes(values)
      serve()
      return this.#start(revision, environment)
    }
    const changed = `The change at index ${revision} changes the environment.`
    // Only a restart cures some harm, such as a leak, so both attempts of a comparison get one.
    const isSpent = run.isSpent === true || (reason === 'comparison' && port !== undefined)
    const isSame = isSameEnvironment(environment, run.environment) && !isSpent
    if (onChange === 'restart' && !isSame) {
      // A new program would not know that its pod is to stop.
      if (this.#health.mayBeStopping) return this.#after(pause(askAgainMs, run.over.signal))
      if (reason !== 'comparison') note(`${changed} Restarting the program.`)
      return this.#after(this.#drainAndStop(run))
    }
    serve()
    if (isSame || port !== undefined) run.latest = revision
    if (
      onChange !== 'restart' &&
      onChange !== 'none' &&
      !isSameEnvironment(environment, run.told)
    ) {
      const kept = port ? '' : ' The program keeps its values until it starts again.'
      note(`${changed} Sending ${onChange}.${kept}`)
      run.told = environment
      this.#sent.add(onChange)
      run.program.signal(onChange)
    }
    return 'taken'
  }

  expectRestart(): void {
    if (this.#run !== undefined) this.#run.isSpent = true
  }

  probe(): void {
    if (this.#options.isJob) void this.#source.unit.stop()
    if (this.#run !== undefined && this.#run.state !== 'starting') this.#reportHealth(this.#run)
  }

  health(): UnitHealth {
    if (this.#run === undefined || this.#busy !== undefined) return 'idle'
    const { state } = this.#run
    return state === 'starting' && this.#health.startedInMs === undefined ? 'unready' : state
  }

  requests(): RequestCounts | undefined {
    return this.#requests?.counts
  }

  delays(): { readonly delayMs: number; readonly spreadMs: number } {
    const { startedInMs = 0 } = this.#health
    return { delayMs: this.#options.spreadMs ?? 0, spreadMs: startsSpread * startedInMs }
  }

  problem(error: CountersignError): void {
    if (this.#early === undefined) this.#options.problem(error)
    else this.#early.push(error)
  }

  warn(text: string): void {
    this.#options.note(text)
  }

  waiting(): void {
    this.warn(
      `Waiting for the first values under ${this.#options.prefixes.join(' or ')}. None is set, no stage has reached this replica, or it may not read them.`,
    )
  }

  #hear(signal: NodeJS.Signals): void {
    this.#run?.program.passOn(signal)
    if (this.#options.ignored.includes(signal)) return
    this.#sent.add(signal)
    this.#allowStop(signal)
    const isWaiting = this.#run === undefined && this.#former === undefined
    // Once there is a program, that program decides what SIGHUP means.
    if (!(isWaiting ? asksToStop(signal) : asksToEnd(signal))) return
    this.#endedBy ??= signal
    this.#ending.abort()
    void this.#source.unit.stop()
    this.#run?.over.abort()
    this.#wake()
  }

  /** SIGUSR1 stops HAProxy and makes nginx reopen its logs, so only what follows shows what a signal means. */
  #allowStop(signal: NodeJS.Signals): void {
    if (this.#run === undefined) return
    const withinMs = Math.max(usualGraceMs, this.#options.stopMs)
    this.#run.signalled = { signal, untilMs: performance.now() + withinMs }
    this.#health.allowStop(withinMs)
  }

  #after(work: Promise<void>): 'later' {
    this.#busy = work
      .catch((thrown: unknown) => void (this.#fatal = CountersignError.from(thrown)))
      .then(() => {
        this.#busy = undefined
        this.#wake()
        void this.#source.unit.wake()
      })
    return 'later'
  }

  #isReady(): boolean {
    if (this.#health.mayBeStopping) return false
    return this.#run?.state === 'healthy' && !this.#run.over.signal.aborted
  }

  /** Fails the probe while the program still serves, so that no request meets a closed port. */
  async #drainAndStop(run: Run): Promise<void> {
    if (this.#options.readyAt !== undefined && this.#isReady()) {
      run.over.abort()
      await pause(drainMs, this.#ending.signal)
    }
    if (!this.#ending.signal.aborted) await this.#stop()
  }

  async #awaitSelection(values: Values): Promise<void> {
    const { signal } = this.#ending
    const selection = this.#selection
    const expectsMore = await expectsMoreValues(this.#source, new Map(values), signal)
    if (expectsMore && performance.now() < (selection.untilMs ?? Infinity)) {
      if (selection.untilMs === undefined)
        this.warn('Waiting for new values that are still in their stages.')
      selection.untilMs ??= performance.now() + selectionWaitMsMax
      return pause(askAgainMs, signal)
    }
    if (expectsMore)
      this.warn('Starting without the new values whose stage has not reached this replica.')
    selection.isOver = true
  }

  /** An empty prefix may be a typo, and no later value would reach a job. Those of a joined service were approved. */
  #whyIncomplete(values: Values): CountersignError | undefined {
    const [prefix] = this.#options.follows === undefined ? this.#emptyPrefixes(values) : []
    if (prefix === undefined) return undefined
    const next = `The program was not started. ${emptyAdvice(prefix)}`
    return failure('UNKNOWN_PATH', `This job gets no values from ${prefix}.`, next)
  }

  /** A service starts, because a rollback may have emptied a shared prefix. */
  #warnOfEmptyPrefixes(values: Values): void {
    for (const prefix of this.#emptyPrefixes(values))
      this.warn(`The program gets no values from ${prefix}. ${emptyAdvice(prefix)}`)
  }

  #emptyPrefixes(values: Values): readonly string[] {
    return this.#options.prefixes.filter((prefix) =>
      isUnset([...values].filter(([path]) => path.startsWith(prefix))),
    )
  }

  /** The next values are first ones again. */
  #stopForGood(reason: ProgramStep['reason']): 'taken' | 'later' {
    if (this.#run !== undefined) {
      const how = reason === 'rollback' ? 'were rolled back' : 'have ended'
      this.warn(`Its first values ${how}. Stopping the program.`)
      return this.#after(this.#stop())
    }
    this.#former = undefined
    this.#selection = {}
    this.#health.clear()
    this.#report(0, null)
    return 'taken'
  }

  async #start(revision: number, environment: EnvironmentVariables): Promise<'taken' | 'later'> {
    this.#sent.clear()
    const program = await ChildProgram.start(this.#options, environment).catch(
      (thrown: unknown) => {
        this.#fatal = CountersignError.from(thrown)
        if (this.#former !== undefined) this.#report(revision, this.#fatal.message)
        this.#wake()
      },
    )
    if (program === undefined) return 'later'
    const run: Run = {
      program,
      environment,
      revision,
      latest: revision,
      told: environment,
      over: new AbortController(),
      beganMs: performance.now(),
      formerMs: this.#former?.ranMs ?? 0,
      state: 'starting',
    }
    this.#run = run
    void this.#watchHealth(run)
    void program.ended.then((ending) => {
      run.ending = ending
      run.over.abort()
      this.#wake()
    })
    return 'taken'
  }

  async #watchHealth(run: Run): Promise<void> {
    const { health: check, note } = this.#options
    const ask = check && (() => askHealth(check, Object.fromEntries(run.environment), 'ignore'))
    const verdicts = this.#health.watch({
      ask: ask && (this.#requests?.beside(ask) ?? ask),
      revision: () => run.revision,
      signal: run.over.signal,
      setUnready: (failure) => this.#source.reporter?.setUnready(failure),
    })
    for await (const problem of verdicts) {
      if (problem !== undefined) note(`The program is unhealthy: ${problem.why ?? ''}.`)
      else if (this.#problem !== undefined) note('The program is healthy again.')
      run.state = problem === undefined ? 'healthy' : 'failing'
      this.#problem = problem
      this.#reportHealth(run)
    }
  }

  #reportHealth(run: Run): void {
    run.revision = run.latest
    this.#source.unit.runsWith(run.revision, this.#problem)
    this.#noteHealth(run, run.state === 'healthy')
  }

  #noteHealth({ latest }: Run, isHealthy: boolean): void {
    // A job may fail for reasons of its own.
    if (isHealthy || !this.#options.isJob) this.#source.unit.noteHealth(latest, isHealthy)
  }

  async #stop(): Promise<void> {
    const run = this.#run
    if (run === undefined) return
    const ranMs = performance.now() - run.beganMs
    run.over.abort()
    this.#health.interrupt()
    this.#former = { ending: await run.program.stop(), ranMs }
    this.#run = undefined
  }

  /** Returns why the program has ended. */
  async #reportEnding(run: Run, ending: ProgramEnding): Promise<'asked' | 'done' | 'crash'> {
    this.#source.unit.suspend()
    // A short command would spend much of its time in this wait, and it leaves in either case.
    const isShort = run.state === 'starting' && isOrdinaryEnd(run, ending)
    if (!isShort) await delay(lingerMs)
    const isClean = 'code' in ending && ending.code === 0
    const hasObeyed =
      'signal' in ending ? this.#sent.has(ending.signal) : isClean && run.told !== run.environment
    if (hasObeyed || hasStoppedAtSignal(run, ending) || this.#endedBy !== undefined) return 'asked'
    const how = 'code' in ending ? `exit code ${ending.code}` : ending.signal
    this.#report(run.revision, `the program ended with ${how}`)
    // A command that has done its work was healthy, however soon it has ended.
    this.#noteHealth(run, isOrdinaryEnd(run, ending))
    return isOrdinaryEnd(run, ending) ? 'done' : 'crash'
  }

  #report(revision: number, why: string | null): void {
    const since = this.#health.downSince
    this.#problem = why === null ? undefined : { kind: 'failing', revision, why, since }
    this.#source.unit.runsWith(revision, this.#problem)
  }
}
