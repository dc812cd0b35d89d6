/** Keeps one program running with the newest environment that the library has verified and accepted. */
import { messageOf, type CountersignError } from '../../base/errors.js'
import { openUnit, type ConfigOptions, type Unit } from '../../client/config/open-config.js'
import {
  Environments,
  isSameEnvironment,
  type Environment,
  type EnvironmentOptions,
} from './environments.js'
import { Program, type Ending } from './program.js'
import { asksToEnd, onSignals } from './signals.js'

/** Default time for a program to end at a restart. Exceeded: it is killed. See docs/limits.md#exec. */
export const usualStopMs = 10_000

export interface RunOptions extends EnvironmentOptions {
  readonly reading: Omit<ConfigOptions, 'prefix' | 'validate' | 'identity'>
  readonly workingDirectory: string
  readonly onChange: 'restart' | NodeJS.Signals
  readonly stopMs: number
  readonly note: (line: string) => void
  readonly problem: (error: CountersignError) => void
}

/** Resolves when the program has ended and the cluster has been told. */
export async function runProgram(options: RunOptions): Promise<Ending> {
  const { reading, prefix, note } = options
  const environments = new Environments(options)
  const unit = await openUnit(
    { ...reading, prefix, validate: (candidate) => environments.of(candidate.stored()) },
    { isKeyRequired: true },
  )
  const { config } = unit
  const noteOutage = (): void => {
    note(`Cannot follow the cluster. Using the values of index ${config.status.revision}.`)
  }
  if (!config.status.isFresh) noteOutage()
  config.on('stale', noteOutage)
  config.on('problem', options.problem)
  return new Supervisor(options, unit, environments).run()
}

interface Outcome {
  readonly result: Ending | Error
  /** The reason for the unit's last report. Without one, the unit has left in good order. */
  readonly failure?: string
}

class Supervisor {
  readonly #options: RunOptions
  readonly #unit: Unit
  readonly #environments: Environments
  /** Undefined before the first start and during a restart. */
  #serving: Program | undefined
  #latest: Program | undefined
  #environment: Environment = new Map()
  /** The first signal that has asked the program to end. No program is started after it. */
  #endedBy: NodeJS.Signals | undefined
  #isOver = false
  #finish: (outcome: Outcome) => void = () => undefined
  #queue: Promise<unknown> = Promise.resolve()

  constructor(options: RunOptions, unit: Unit, environments: Environments) {
    this.#options = options
    this.#unit = unit
    this.#environments = environments
  }

  async run(): Promise<Ending> {
    const finished = new Promise<Outcome>((resolve) => {
      this.#finish = (outcome) => {
        this.#isOver = true
        resolve(outcome)
      }
    })
    const stopListening = onSignals((signal, isShared) => {
      if (asksToEnd(signal)) this.#endedBy ??= signal
      if (!isShared) this.#latest?.signal(signal)
    })
    this.#unit.config.on('change', () => this.#update())
    void this.#update()
    const { result, failure } = await finished
    this.#serving?.signal('SIGTERM')
    await (failure === undefined ? this.#unit.config.close() : this.#unit.fail(failure))
    stopListening()
    if (result instanceof Error) throw result
    return result
  }

  /** The library reports a change as applied when this resolves, so it stays pending if the program did not get it. */
  #update(): Promise<void> {
    return new Promise((applied) => {
      this.#queue = this.#queue.then(async () => {
        try {
          if (await this.#takeValues()) applied()
        } catch (thrown) {
          const result = thrown instanceof Error ? thrown : new Error(messageOf(thrown))
          this.#finish({ result, ...(this.#latest && { failure: result.message }) })
        }
      })
    })
  }

  /** Returns false if the program is ending. */
  async #takeValues(): Promise<boolean> {
    const { onChange, stopMs, note } = this.#options
    const { config } = this.#unit
    const { revision } = config.status
    const environment = await this.#environments.of(config.stored())
    const old = this.#serving
    if (this.#isOver) return false
    if (old !== undefined) {
      if (isSameEnvironment(environment, this.#environment)) return true
      if (this.#endedBy !== undefined) return false
      const changed = `The change at index ${revision} changes the environment.`
      if (onChange !== 'restart') {
        note(`${changed} Sending ${onChange}.`)
        this.#environment = environment
        old.signal(onChange)
        return true
      }
      note(`${changed} Restarting the program.`)
      this.#serving = undefined
      await old.stop(stopMs, () => {
        note(`The program has not ended within ${stopMs} ms. Killing it.`)
      })
    }
    return this.#start()
  }

  /** Reads the values again, because a rollback may have come while the old program was ending. */
  async #start(): Promise<boolean> {
    const { command, workingDirectory, onChange } = this.#options
    this.#environment = await this.#environments.of(this.#unit.config.stored())
    if (this.#endedBy !== undefined) {
      this.#finish({ result: (await this.#latest?.ended) ?? { signal: this.#endedBy } })
      return false
    }
    const program = await Program.start(command, this.#environment, workingDirectory)
    this.#serving = this.#latest = program
    void program.ended.then((result) => {
      if (this.#serving !== program) return
      const isOrderly = 'code' in result ? result.code === 0 : result.signal === onChange
      const how = 'code' in result ? `exit code ${result.code}` : result.signal
      const hasFailed = !isOrderly && this.#endedBy === undefined
      this.#finish({ result, ...(hasFailed && { failure: `the program ended with ${how}` }) })
    })
    return true
  }
}
