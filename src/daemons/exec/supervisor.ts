/** Keeps one program running with the newest environment, and reports what it runs with. */
import { setTimeout as delay } from 'node:timers/promises'
import type { UnitProblem } from '../../approval/index.js'
import { pause } from '../../base/backoff.js'
import { messageOf } from '../../base/errors.js'
import { asksToStop } from '../../base/process-signals.js'
import type { Unit } from '../../client/config/open-config.js'
import { isUnset } from '../../client/unit/index.js'
import { isSameEnvironment, type Environment, type Environments } from './environments.js'
import { expectsMoreValues, selectionWaitMsMax } from './first-start.js'
import { watchHealth } from './health.js'
import { Program, type Ending, type Launch } from './program.js'
import { asksToEnd, onProgramSignals } from './signals.js'
import { awaitTurn } from './turns.js'

/** Default time for the first program to become healthy. Exceeded: the unit is `failing`. See docs/limits.md#exec. */
const firstStartMs = 300_000
/** The same at a restart, or three times the last start if that is longer. Exceeded: the same. */
const restartMs = 30_000
// A signal to a whole group may end the program before we hear it.
const lingerMs = 100
const askAgainMs = 500

export interface SupervisorOptions extends Launch {
  readonly prefix: string
  readonly onChange: 'restart' | NodeJS.Signals
  readonly health: URL | string | undefined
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
  /** Set while a restart waits. It is aborted when the wait is over. */
  turn?: AbortController | undefined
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
  /** How long the latest successful start took. */
  #startedInMs: number | undefined
  /** It outlasts a restart, until the next program is healthy. */
  #problem: UnitProblem | undefined
  /** The first signal that has asked the program to end. No program is started after it. */
  #endedBy: NodeJS.Signals | undefined
  readonly #ending = new AbortController()
  readonly #sent = new Set<NodeJS.Signals>()
  #wake: () => void = () => undefined

  constructor(options: SupervisorOptions, unit: Unit, environments: Environments) {
    this.#options = options
    this.#unit = unit
    this.#environments = environments
  }

  async run(): Promise<Ending> {
    const stopListening = onProgramSignals((signal, isShared) => {
      this.#hear(signal, isShared)
    })
    this.#unit.onValues(() => {
      this.#wake()
    })
    let hasLeft = true
    try {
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
      await this.#stop()
      await this.#unit.close({ hasLeft })
      stopListening()
    }
  }

  #hear(signal: NodeJS.Signals, isShared: boolean): void {
    if (!isShared) this.#run?.program.signal(signal)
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
      run.turn?.abort()
      run.turn = undefined
      if (run.state === 'starting') return
      if (run.state === 'well' && run.revision !== revision) void cache()
      run.revision = revision
      run.cache = cache
      this.#unit.report(revision, this.#problem)
    } else if (onChange === 'restart' && this.#mayRestart(run, revision)) {
      note(`${changed} Restarting the program.`)
      // The next step reads the values again, because a rollback may come while the program ends.
      await this.#stop()
      this.#wake()
    }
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
    if (this.#run !== undefined) note('Its first values were rolled back. Stopping the program.')
    await this.#stop()
    this.#former = undefined
    this.#report(0, null)
    await cache()
    note(
      `Waiting for the first values under ${prefix}. None is set, no stage has reached this unit, or it may not read them.`,
    )
  }

  #mayRestart(run: Run, revision: number): boolean {
    if (run.state === 'unwell' || this.#unit.rolledBackAt > run.revision) return true
    // If a restart were cut short, its failure would count against the next change.
    if (run.state === 'starting') return this.#startedInMs === undefined
    if (run.turn === undefined) {
      run.turn = new AbortController()
      void this.#awaitTurn(run.turn, revision, run.revision)
    }
    return run.turn.signal.aborted
  }

  async #awaitTurn(turn: AbortController, revision: number, running: number): Promise<void> {
    const { reportsAs: unit, spreadMs, stopMs } = this.#options
    const { signal } = turn
    await pause(Math.random() * (spreadMs ?? 0), signal)
    if (unit !== undefined && spreadMs !== 0) {
      const adoptions: Unit['adoptions'] = (until) => this.#unit.adoptions(until)
      const startMs = this.#startedInMs ?? 0
      await awaitTurn({ unit, revision, running, adoptions, startMs, stopMs, signal })
    }
    turn.abort()
    this.#wake()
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
    const { health: check, workingDirectory: folder, note } = this.#options
    const lastMs = this.#startedInMs
    const usualMs = lastMs === undefined ? firstStartMs : Math.max(restartMs, 3 * lastMs)
    const { startMs = usualMs } = this.#options
    const how = { check, folder, startMs, environment: run.environment, signal: run.over.signal }
    let startedInMs: number | undefined
    for await (const failure of watchHealth(how)) {
      if (failure === null) this.#startedInMs = startedInMs ??= performance.now() - run.beganMs
      if (failure !== null) note(`The program is unhealthy: ${failure}.`)
      else if (this.#problem !== undefined) note('The program is healthy again.')
      run.state = failure === null ? 'well' : 'unwell'
      if (failure === null) void run.cache()
      this.#report(run.revision, failure)
      this.#wake()
    }
  }

  async #stop(): Promise<void> {
    const run = this.#run
    if (run === undefined) return
    const ranMs = performance.now() - run.beganMs
    run.over.abort()
    run.turn?.abort()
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
    this.#problem = why === null ? undefined : { kind: 'failing', revision, why }
    this.#unit.report(revision, this.#problem)
  }
}
