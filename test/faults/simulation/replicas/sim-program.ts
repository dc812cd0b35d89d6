/** The program of a simulated replica. It answers as the library, `exec` or the file agent does, and chooses no values. */
import type { RequestCounts } from '../../../../src/core/approval/index.js'
import { CountersignError } from '../../../../src/base/errors.js'
import {
  isUnset,
  refusalBy,
  type DatedProblem,
  type ValueFault,
  type ProgramHealth,
  type Program,
  type Rejection,
  type ProgramStep,
  type Replica,
  type Values,
} from '../../../../src/client/replica/index.js'
import type { Settings } from './sim-log.js'

export const kinds = ['library', 'exec', 'agent'] as const
/**
 * What a bad value does. `crashes` says so in a last report, and `is killed` does not. `exits` ends with 0, and `hangs`
 * is stopped by a probe: both look like leaving in good order. `is unwell` goes on, and fails its health check.
 */
export const symptoms = ['crashes', 'is killed', 'exits', 'hangs', 'is unwell'] as const
export type Ending = 'leaves' | 'reports' | 'is silent'

export interface Behaviour {
  readonly kind: (typeof kinds)[number]
  readonly prefix: string
  readonly shared?: readonly string[]
  readonly symptom: (typeof symptoms)[number]
  readonly failsAfterMs: number
  readonly startMs: number
  /** How long `exec` takes to stop the program, and the agent to reload it. */
  readonly switchMs: number
  /** Returns the paths that the check names, which may be none, or what it throws, or null if it passes. */
  refuses?(settings: Settings): readonly string[] | Error | null
  rejects?(settings: Settings): boolean
  harms(settings: Settings): boolean
  /** It fails now for a reason that may pass. */
  isBroken?(load: Load): boolean
  /** Returns what it has answered in one step of the simulation, if it counts requests. */
  answers?(load: Load): Required<RequestCounts> | undefined
  /** The replica hands these values over, or names them as what to fall back to. */
  given?(settings: Settings, reason: ProgramStep['reason']): void
  interrupted?(): void
  loaded?(settings: Settings): void
  gotVerdict?(load: Load): void
  warned?(text: string): void
}

export interface Load {
  readonly settings: Settings
  readonly isBad: boolean
  readonly readyMs: number
}

interface Process {
  readonly unit: Replica
  readonly compares: boolean
  now(): number
  after(ms: number, callback: () => void): unknown
  /** It may crash here. Returns false if it has ended. */
  survives(): boolean
  end(how: Ending): void
}

/** How long `exec` waits for a restarted program to become healthy. */
const patienceMs = 30_000
const reloadFailed = new CountersignError('RELOAD_FAILED', 'the reload failed')
const refused = new Error('the check failed')

const settingsOf = (values: Values): Settings =>
  new Map(values.plain().map(([path, value]) => [path, value as string]))

export const areSame = (a: Settings, b: Settings | undefined): boolean =>
  a.size === b?.size && [...a].every(([path, value]) => b.get(path) === value)

export class SimProgram implements Program {
  /** What it has loaded last, and the last of those on which there is a verdict. */
  loading: Load | undefined
  running: Load | undefined
  /** The errors that a replica meets only through a bug. */
  readonly bugs: CountersignError[] = []
  readonly #behaviour: Behaviour
  readonly #process: Process
  #revision = 0
  #problem: DatedProblem | undefined
  #isStopping = false
  #isSpent = false
  #isInTurn = false
  #wasHealthy = false
  #requests: Required<RequestCounts> | undefined

  constructor(behaviour: Behaviour, process: Process) {
    this.#behaviour = behaviour
    this.#process = process
  }

  check(values: Values): Promise<ValueFault | null> {
    const { prefix, shared = [] } = this.#behaviour
    this.#process.survives()
    const paths = isUnset(values) ? [] : (this.#behaviour.refuses?.(settingsOf(values)) ?? null)
    if (paths === null) return Promise.resolve(null)
    if (paths instanceof Error)
      return Promise.resolve(refusalBy(paths, values, [prefix, ...shared]))
    const vague = refusalBy(refused, values, [prefix, ...shared])
    return Promise.resolve(
      paths.length === 0 ? vague : { kind: 'named', error: vague.error, paths, whole: prefix },
    )
  }

  async apply({ values, fallback, reason }: ProgramStep): Promise<'taken' | 'later' | Rejection> {
    const behaviour = this.#behaviour
    const process = this.#process
    const settings = settingsOf(values)
    const { kind, switchMs } = behaviour
    if (this.#isStopping || !process.survives()) return 'later'
    if (areSame(settings, this.loading?.settings) && !this.#isSpent) return 'taken'
    this.#isSpent = false
    if (kind === 'exec' && this.loading !== undefined) return this.#stop()
    behaviour.given?.(settings, reason)
    const isRejected = behaviour.rejects?.(settings) === true
    const left = isRejected ? fallback && settingsOf(fallback) : settings
    if (isRejected && left) behaviour.given?.(left, reason)
    if (kind === 'agent') await new Promise<void>((resolve) => process.after(switchMs, resolve))
    if (left && behaviour.rejects?.(left) !== true) this.#load(left)
    return isRejected ? { error: reloadFailed, isBlamed: true } : 'taken'
  }

  expectRestart(): void {
    this.#isSpent = true
  }

  probe({ revision }: Values): void {
    this.#revision = revision
    this.#isInTurn = this.#process.unit.isTakingTurn
    if (this.loading !== undefined && this.running === this.loading) this.#report()
  }

  health(): ProgramHealth {
    if (this.loading === undefined) return 'idle'
    const { kind } = this.#behaviour
    const isHealthyNow = this.#problem === undefined
    if (this.running === this.loading || (kind === 'library' && !this.#isInTurn))
      return isHealthyNow ? 'healthy' : 'failing'
    return this.#wasHealthy && (isHealthyNow || kind === 'exec') ? 'starting' : 'unready'
  }

  requests(): RequestCounts | undefined {
    return this.#requests
  }

  /** Answers the requests of one step of the simulation. */
  serve(): void {
    const { loading, running } = this
    const added = loading && loading === running ? this.#behaviour.answers?.(loading) : undefined
    if (added === undefined) return
    const { total = 0, errors = 0, durations = [] } = this.#requests ?? {}
    this.#requests = {
      total: total + added.total,
      errors: errors + added.errors,
      durations: added.durations.map((count, at) => count + (durations[at] ?? 0)),
    }
  }

  delays(): { readonly delayMs: number; readonly spreadMs: number } {
    const { kind, startMs } = this.#behaviour
    return { delayMs: 0, spreadMs: kind === 'exec' ? 8 * startMs : 0 }
  }

  problem(error: CountersignError): void {
    if (error.code === 'INTERNAL') this.bugs.push(error)
  }

  warn(text: string): void {
    this.#behaviour.warned?.(text)
  }

  waiting(why: string): void {
    this.warn(why)
  }

  /** One health check. */
  examine(): void {
    const { loading } = this
    const { symptom, failsAfterMs } = this.#behaviour
    const upMs = this.#process.now() - (loading?.readyMs ?? Infinity)
    if (loading === undefined || upMs < 0) return
    const isFailing = loading.isBad || this.#behaviour.isBroken?.(loading) === true
    const isDue = isFailing && upMs >= failsAfterMs
    const isNew = this.running !== loading
    if (isDue && (symptom === 'is killed' || symptom === 'hangs')) {
      this.#process.end(symptom === 'hangs' ? 'leaves' : 'is silent')
      return
    }
    // A program that never becomes healthy has no verdict until its unit loses patience.
    if (isNew && isDue && symptom === 'is unwell' && upMs < patienceMs) return
    const before = this.#problem
    if (isDue) this.#problem ??= { kind: 'failing', revision: this.#revision, why: symptom }
    else if (!isFailing) this.#problem = undefined
    this.running = loading
    this.#wasHealthy ||= !isDue
    const mayResume = isDue && symptom !== 'is unwell' && this.#process.compares
    if (mayResume) this.#process.unit.suspend()
    if (isNew || before !== this.#problem) this.#report()
    if (isNew) this.#behaviour.gotVerdict?.(loading)
    const ending = symptom === 'exits' ? 'leaves' : 'reports'
    if (mayResume) void this.#endUnlessNeeded(ending)
    else if (isDue && symptom !== 'is unwell') this.#process.end(ending)
  }

  async #endUnlessNeeded(ending: Ending): Promise<void> {
    this.loading = undefined
    const isNeeded = await this.#process.unit.resume(ending === 'reports', () => Promise.resolve())
    if (!isNeeded) this.#process.end(ending)
  }

  #report(): void {
    const { unit } = this.#process
    unit.runsWith(this.#revision, this.#problem)
    unit.noteHealth(this.#revision, this.#problem === undefined)
  }

  #stop(): 'later' {
    const { switchMs } = this.#behaviour
    const stopped = (): void => {
      this.#isStopping = false
      void this.#process.unit.wake()
    }
    this.#behaviour.interrupted?.()
    this.loading = undefined
    this.#isStopping = true
    if (switchMs === 0) stopped()
    else this.#process.after(switchMs, stopped)
    return 'later'
  }

  #load(settings: Settings): void {
    const behaviour = this.#behaviour
    const process = this.#process
    const { startMs, failsAfterMs } = behaviour
    if (settings.size === 0) {
      this.running = undefined
      this.#problem = undefined
      process.unit.runsWith(0)
      return
    }
    behaviour.loaded?.(settings)
    const isBad = behaviour.harms(settings)
    this.loading = { settings, isBad, readyMs: process.now() + startMs }
    for (const ms of isBad ? [0, failsAfterMs, patienceMs] : [0]) {
      process.after(startMs + ms, () => {
        this.examine()
      })
    }
  }
}
