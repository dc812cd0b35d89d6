/** Keeps one program running with the newest environment, and reports what it runs with. */
import { setTimeout as delay } from 'node:timers/promises'
import type { HostPort } from '../../base/address.js'
import { pause } from '../../base/backoff.js'
import { messageOf } from '../../base/errors.js'
import { asksToStop, forwardedSignals, onSignals } from '../../base/process-signals.js'
import type { Unit } from '../../library/open-config.js'
import { isUnset, type DatedProblem, type TurnTaker } from '../../unit/index.js'
import { askHealth, Health, type HealthCheck } from '../health.js'
import { isSameEnvironment, type Environment, type Environments } from './environments.js'
import { expectsMoreValues, selectionWaitMsMax } from './first-start.js'
import { Program, type Ending, type Launch } from './program.js'
import { drainMs, serveReadiness } from './readiness.js'
import { asksToEnd } from './signals.js'

// A signal to a whole group may end the program before we hear it.
const lingerMs = 100
const askAgainMs = 500
/** Without turns, restarts are spread over the time of this many starts. */
const startsSpread = 8

export interface SupervisorOptions extends Launch {
  readonly prefix: string
  readonly onChange: 'restart' | NodeJS.Signals
  readonly health: HealthCheck | undefined
  /** Where readiness probes are answered. */
  readonly readyAt: HostPort | undefined
  readonly startMs: number | undefined
  readonly spreadMs: number | undefined
  /** A job takes no changes and sends no reports. */
  readonly isJob: boolean
  /** The unit's name, if it reports. */
  readonly reportsAs: string | undefined
}

interface Run {
  readonly program: Program
  readonly environment: Environment
  readonly beganMs: number
  /** How long the program had run that this one replaces, or 0. */
  readonly formerMs: number
  /** Aborted when the program is to end. */
  readonly over: AbortController
  /** The latest revision that gives its environment. */
  revision: number
  /** Puts the values of that revision into the cache. */
  cache: () => Promise<void>
  state: 'starting' | 'well' | 'unwell'
  /** The latest environment of which a signal has told it. */
  told: Environment
  /** Set while `--spread` delays a restart. It is aborted when the delay is over. */
  delay?: AbortController | undefined
  ending?: Ending
}

/** A worker may end with 0 now and then. It has failed if a change makes it end sooner. */
function isOrdinaryEnd(run: Run, ending: Ending): boolean {
  return 'code' in ending && ending.code === 0 && performance.now() - run.beganMs >= run.formerMs
}

export class Supervisor {
  readonly #options: SupervisorOptions
  readonly #unit: Unit
  readonly #environments: Environments
  #run: Run | undefined
  /** How the program before this one ended, and how long it had run. */
  #former: { readonly ending: Ending; readonly ranMs: number } | undefined
  readonly #health: Health
  readonly #turns: TurnTaker | undefined
  /** It outlasts a restart, until the next program is healthy. */
  #problem: DatedProblem | undefined
  /** The first signal that has asked the program to end. No program is started after it. */
  #endedBy: NodeJS.Signals | undefined
  readonly #ending = new AbortController()
  readonly #sent = new Set<NodeJS.Signals>()
  #wake: () => void = () => undefined

  constructor(options: SupervisorOptions, unit: Unit, environments: Environments) {
    this.#options = options
    this.#unit = unit
    this.#environments = environments
    this.#turns = options.spreadMs === 0 ? undefined : unit.takeTurns(options.note)
    this.#health = new Health(options.startMs)
  }

  async run(): Promise<Ending> {
    const stopListening = onSignals(forwardedSignals, (signal) => {
      this.#hear(signal)
    })
    this.#unit.onValues(() => {
      this.#wake()
    })
    let hasLeft = true
    let stopServing: (() => void) | undefined
    try {
      const { readyAt } = this.#options
      if (readyAt !== undefined) stopServing = await serveReadiness(readyAt, () => this.#isReady())
      for (;;) {
        const woken = new Promise<void>((resolve) => (this.#wake = resolve))
        const run = this.#run
        if (run?.ending !== undefined) {
          // A short command would spend much of its time in this wait, and it leaves in either case.
          const isShort = run.state === 'starting' && isOrdinaryEnd(run, run.ending)
          if (!isShort) await delay(lingerMs)
          hasLeft = this.#reportEnding(run, run.ending)
          // A command that has done its work was well, however soon it has ended.
          if (this.#endedBy === undefined && isOrdinaryEnd(run, run.ending)) await run.cache()
          return run.ending
        }
        if (this.#endedBy === undefined) await this.#takeValues()
        else if (run === undefined) return this.#former?.ending ?? { signal: this.#endedBy }
        await woken
      }
    } catch (thrown) {
      hasLeft = this.#former === undefined
      if (!hasLeft) this.#report(this.#unit.config.status.revision, messageOf(thrown))
      throw thrown
    } finally {
      stopServing?.()
      await this.#stop()
      await this.#unit.close({ hasLeft })
      stopListening()
    }
  }

  #hear(signal: NodeJS.Signals): void {
    this.#run?.program.passOn(signal)
    if (this.#options.ignored.includes(signal)) return
    this.#sent.add(signal)
    const isWaiting = this.#run === undefined && this.#former === undefined
    // Once there is a program, that program decides what SIGHUP means.
    if (!(isWaiting ? asksToStop(signal) : asksToEnd(signal))) return
    this.#endedBy ??= signal
    this.#ending.abort()
    this.#run?.over.abort()
    this.#wake()
  }

  /** Takes one step towards the newest values. */
  async #takeValues(): Promise<void> {
    const { onChange, note } = this.#options
    const isFirstStart = this.#run === undefined && this.#former === undefined
    if (isFirstStart && !isUnset(this.#unit.config.stored())) await this.#awaitSelections()
    const { revision } = this.#unit.config.status
    const values = this.#unit.config.stored()
    const cache = this.#unit.cacheLater()
    if (isUnset(values)) return this.#awaitValues(cache)
    const environment = await this.#environments.of(values)
    const run = this.#run
    if (this.#endedBy !== undefined || run?.ending !== undefined) return
    if (run === undefined) return this.#start({ revision, environment, cache })
    const changed = `The change at index ${revision} changes the environment.`
    if (onChange !== 'restart' && !isSameEnvironment(environment, run.told)) {
      note(`${changed} Sending ${onChange}. The program keeps its values until it starts again.`)
      run.told = environment
      this.#sent.add(onChange)
      run.program.signal(onChange)
    }
    if (isSameEnvironment(environment, run.environment)) {
      run.delay?.abort()
      run.delay = undefined
      this.#turns?.cancel()
      if (run.state === 'starting') return
      if (run.state === 'well' && run.revision !== revision) void cache()
      run.revision = revision
      run.cache = cache
      this.#unit.report(revision, this.#problem)
    } else if (onChange === 'restart' && this.#mayRestart(run, revision)) {
      note(`${changed} Restarting the program.`)
      await this.#drain(run)
      if (this.#ending.signal.aborted) return
      // The next step reads the values again, because a rollback may come while the program ends.
      await this.#stop()
      this.#wake()
    }
  }

  #isReady(): boolean {
    return this.#run?.state === 'well' && !this.#run.over.signal.aborted
  }

  /** Fails the probe while the program still serves, so that no request meets a closed port. */
  async #drain(run: Run): Promise<void> {
    if (this.#options.readyAt === undefined || !this.#isReady()) return
    run.over.abort()
    await pause(drainMs, this.#ending.signal)
  }

  async #awaitSelections(): Promise<void> {
    const { reportsAs, isJob, note } = this.#options
    if (reportsAs === undefined || isJob) return
    const { signal } = this.#ending
    const untilMs = performance.now() + selectionWaitMsMax
    for (let isFirst = true; !signal.aborted; isFirst = false) {
      const held = new Map(this.#unit.config.stored())
      if (isUnset(held) || !(await expectsMoreValues(this.#unit, held, signal))) return
      if (performance.now() >= untilMs) {
        note('Starting without the new values whose stage has not reached this unit.')
        return
      }
      if (isFirst) note('Waiting for new values that are still in their stages.')
      await pause(askAgainMs, signal)
    }
  }

  async #awaitValues(cache: Run['cache']): Promise<void> {
    const { prefix, note } = this.#options
    if (this.#run !== undefined) {
      const how = this.#unit.rolledBackAt > this.#run.revision ? 'were rolled back' : 'have ended'
      note(`Its first values ${how}. Stopping the program.`)
    }
    await this.#stop()
    this.#former = undefined
    this.#health.clear()
    this.#turns?.settle()
    this.#report(0, null)
    await cache()
    note(
      `Waiting for the first values under ${prefix}. None is set, no stage has reached this unit, or it may not read them.`,
    )
  }

  #mayRestart(run: Run, revision: number): boolean {
    const { startedInMs } = this.#health
    const isRollback = this.#unit.rolledBackAt > run.revision
    // If a restart were cut short, its failure would count against the next change.
    if (run.state === 'starting' && !isRollback) return startedInMs === undefined
    if (run.state === 'well' && !isRollback && !this.#isDelayOver(run)) return false
    const update = {
      running: run.revision,
      revision,
      isRollback,
      isFailing: () => run.state !== 'well',
      spreadMs: Math.random() * startsSpread * (startedInMs ?? 0),
      wake: () => {
        this.#wake()
      },
    }
    return this.#turns?.mayTake(update) ?? true
  }

  #isDelayOver(run: Run): boolean {
    const { spreadMs = 0 } = this.#options
    if (spreadMs === 0) return true
    if (run.delay !== undefined) return run.delay.signal.aborted
    const over = (run.delay = new AbortController())
    void pause(Math.random() * spreadMs, over.signal).then(() => {
      over.abort()
      this.#wake()
    })
    return false
  }

  async #start({
    revision,
    environment,
    cache,
  }: Pick<Run, 'revision' | 'environment' | 'cache'>): Promise<void> {
    this.#sent.clear()
    const program = await Program.start(this.#options, environment)
    const run: Run = {
      program,
      environment,
      revision,
      cache,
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
  }

  async #watchHealth(run: Run): Promise<void> {
    const { health: check, note } = this.#options
    const verdicts = this.#health.watch({
      ask: check && (() => askHealth(check, Object.fromEntries(run.environment), 'ignore')),
      revision: () => run.revision,
      signal: run.over.signal,
      setUnready: (failure) => this.#unit.setUnready(failure),
    })
    for await (const problem of verdicts) {
      if (problem !== undefined) note(`The program is unhealthy: ${problem.why ?? ''}.`)
      else if (this.#problem !== undefined) note('The program is healthy again.')
      run.state = problem === undefined ? 'well' : 'unwell'
      if (problem === undefined) void run.cache()
      this.#problem = problem
      this.#unit.report(run.revision, problem)
      this.#turns?.settle()
      this.#wake()
    }
  }

  async #stop(): Promise<void> {
    const run = this.#run
    if (run === undefined) return
    const ranMs = performance.now() - run.beganMs
    run.over.abort()
    run.delay?.abort()
    this.#turns?.cancel()
    this.#health.interrupt()
    this.#former = { ending: await run.program.stop(), ranMs }
    this.#run = undefined
  }

  /** Returns true if the unit has left, and false if it has crashed. */
  #reportEnding(run: Run, ending: Ending): boolean {
    const isClean = 'code' in ending && ending.code === 0
    const hasObeyed =
      'signal' in ending ? this.#sent.has(ending.signal) : isClean && run.told !== run.environment
    if (hasObeyed || this.#endedBy !== undefined) return true
    const how = 'code' in ending ? `exit code ${ending.code}` : ending.signal
    this.#report(run.revision, `the program ended with ${how}`)
    return isOrdinaryEnd(run, ending)
  }

  #report(revision: number, why: string | null): void {
    const since = this.#health.downSince
    this.#problem = why === null ? undefined : { kind: 'failing', revision, why, since }
    this.#unit.report(revision, this.#problem)
  }
}
