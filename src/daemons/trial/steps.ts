/** Runs the steps of a trial in one sandbox: the validator, a start until healthy, and the team's requests. */
import path from 'node:path'
import { pause } from '../../base/backoff.js'
import { checkMsMax, type HealthCheck } from '../health.js'
import type { TimedCommand } from '../run-command.js'
import { troubleCodes, type SandboxEnding, type Sandbox } from '../sandbox/index.js'
import type {
  TrialFailure,
  Observation,
  TrialReply,
  ObservedStep,
  StepName,
} from './observation.js'
import type { Rendering, TriedProgram } from './program.js'

const lookEveryMs = 100
/** Without a health check, a program has started when it has run this long. */
export const survivalMs = 2000
/** Some programs listen first, and read the rest of their settings a moment later. */
const settleMs = 300
/** A proposal can name thousands of logs, and what is read of them takes memory outside the sandbox. */
const logsMax = 32

interface StepsOptions {
  readonly program: TriedProgram
  readonly variables: Rendering['variables']
  /** The files to which the program may write its messages. */
  readonly logs: readonly string[]
  readonly signal: AbortSignal
  /** Hears why the start is not over yet. */
  readonly waiting: (clause: string) => void
}

export class TrialSteps {
  readonly #sandbox: Sandbox
  readonly #options: StepsOptions

  constructor(sandbox: Sandbox, options: StepsOptions) {
    this.#sandbox = sandbox
    this.#options = options
  }

  async run(last: StepName): Promise<Observation> {
    const { validator, start, requests } = this.#options.program
    const steps = validator === undefined ? [] : [await this.#validate(validator)]
    if (start === undefined || last === 'validator' || steps[0]?.failure)
      return { steps, replies: [] }
    const started = await this.#start(start)
    const replies: TrialReply[] = []
    for (const request of started.failure ? [] : requests) replies.push(await this.#ask(request))
    return { steps: [...steps, this.#withLimit(started)], replies }
  }

  async #validate(command: TimedCommand): Promise<ObservedStep> {
    const elapsedMs = this.#stopwatch()
    const { ending, output } = await this.#runToEnd(command)
    const failure = isSuccess(ending) ? undefined : failureOf(command, ending)
    return this.#withLimit({
      name: 'validator',
      output,
      tookMs: elapsedMs(),
      ...(failure && { failure }),
    })
  }

  async #start(command: TimedCommand): Promise<ObservedStep> {
    const { variables, logs } = this.#options
    const elapsedMs = this.#stopwatch()
    const running = this.#sandbox.start({ ...command, variables })
    const failure = await this.#awaitHealth(command, running.ended, elapsedMs)
    const tookMs = elapsedMs()
    const read = [...new Set([...logs.filter((log) => /err[^/]*$/i.test(log)), ...logs])].slice(
      0,
      logsMax,
    )
    const logged = await Promise.all(read.map((log) => this.#sandbox.read(log)))
    const output = [running.output(), ...logged].join('\n')
    return { name: 'start', output, tookMs, ...(failure && { failure }) }
  }

  async #awaitHealth(
    command: TimedCommand,
    ended: Promise<SandboxEnding>,
    elapsedMs: () => number,
  ): Promise<TrialFailure | undefined> {
    const { program, waiting } = this.#options
    let healthyAtMs: number | undefined
    for (;;) {
      await this.#pause(Math.min(lookEveryMs + elapsedMs() / 10, 1000))
      const reply = program.health && (await this.#ask(program.health))
      const ending = await Promise.race([ended, Promise.resolve(undefined)])
      // A daemon's first process ends as soon as it has forked.
      const isGone =
        ending !== undefined &&
        !(program.mayDetach && isSuccess(ending) && (await this.#sandbox.hasProcesses()))
      if (isGone) return failureOf(command, ending)
      if (reply === undefined || reply.severity === 0) {
        healthyAtMs ??= elapsedMs()
        if (elapsedMs() - healthyAtMs >= (reply ? settleMs : survivalMs)) return undefined
        continue
      }
      healthyAtMs = undefined
      const clause = `its health check ${reply.status}`
      if (elapsedMs() >= command.timeoutMs)
        return { kind: 'late', clause: `${clause} after ${command.timeoutMs / 1000} s` }
      waiting(clause)
    }
  }

  async #ask(request: HealthCheck): Promise<TrialReply> {
    if (request instanceof URL) return this.#get(request)
    const { ending, output: body } = await this.#runToEnd(request)
    const name = `request ${this.#options.program.requests.indexOf(request) + 1}`
    if (isSuccess(ending)) return { request: name, status: 'succeeds', severity: 0, body }
    return { request: name, status: endingText(request, ending), severity: 2, body }
  }

  async #get(url: URL): Promise<TrialReply> {
    const request = `GET ${url.pathname}`
    const answer = await this.#sandbox.request(url, checkMsMax)
    this.#options.signal.throwIfAborted()
    if ('error' in answer) return { request, status: 'gets no answer', severity: 2, body: '' }
    const { status, location, body } = answer
    return {
      request,
      status: `answers ${status}`,
      httpStatus: status,
      severity: status < 400 ? 0 : status < 500 ? 1 : 2,
      body: location === undefined ? body : `Location: ${location}\n${body}`,
    }
  }

  /** The ending is undefined if the command ran out of time. */
  async #runToEnd(
    command: TimedCommand,
  ): Promise<{ ending: SandboxEnding | undefined; output: string }> {
    const elapsedMs = this.#stopwatch()
    const running = this.#sandbox.start({ ...command, variables: this.#options.variables })
    let ending: SandboxEnding | undefined
    while (ending === undefined && elapsedMs() < command.timeoutMs)
      ending = await Promise.race([running.ended, this.#pause(lookEveryMs)])
    this.#options.signal.throwIfAborted()
    if (ending === undefined) running.kill()
    return { ending, output: running.output() }
  }

  async #pause(ms: number): Promise<undefined> {
    await pause(ms, this.#options.signal)
    this.#options.signal.throwIfAborted()
  }

  /** The time in which the live service had the processors does not count. */
  #stopwatch(): () => number {
    const now = (): number => performance.now() - this.#sandbox.starvedMs()
    const beganMs = now()
    return () => now() - beganMs
  }

  #withLimit(step: ObservedStep): ObservedStep {
    const limit = this.#sandbox.exceeded()
    if (limit === undefined) return step
    const clause = `it needs more ${limit === 'disk' ? 'disk space' : limit} than a trial may use`
    return { ...step, failure: { kind: 'limited', clause } }
  }
}

const isSuccess = (ending: SandboxEnding | undefined): boolean =>
  ending !== undefined && 'code' in ending && ending.code === 0

function failureOf(command: TimedCommand, ending: SandboxEnding | undefined): TrialFailure {
  const name = path.basename(command.program).replace(/^(?:ba|da)?sh$|^env$/, 'the program')
  const clause = `${name} ${endingText(command, ending)}`
  if (ending === undefined) return { kind: 'late', clause }
  // SIGKILL comes from the kernel or an operator, and not from a crash on the values.
  const isLimited =
    'code' in ending
      ? troubleCodes.has(ending.code)
      : 'error' in ending || ending.signal === 'SIGKILL'
  return { kind: isLimited ? 'limited' : 'ended', clause }
}

function endingText({ timeoutMs }: TimedCommand, ending: SandboxEnding | undefined): string {
  if (ending === undefined) return `takes more than ${timeoutMs / 1000} s`
  if ('error' in ending) return `cannot be started (${ending.error})`
  return 'code' in ending ? `ends with exit code ${ending.code}` : `ends with ${ending.signal}`
}
