/** Asks the leader for a program's lease, and tries the due changes one at a time while this unit holds it. */
import { randomBytes } from 'node:crypto'
import { features } from '../../approval/index.js'
import { Backoff, pause } from '../../base/backoff.js'
import { definedFields } from '../../base/defined-fields.js'
import { errorTable } from '../../base/error-table.js'
import { CountersignError } from '../../base/errors.js'
import { shortId } from '../../base/short-id.js'
import type { CountersignClient } from '../../client/index.js'
import type { DueTrial, LeaseAnswer, TrialObstacle } from '../../wire/index.js'
import { Schedule } from '../runner/schedule.js'

export interface FollowOptions {
  /** It must send a token of the service. */
  readonly client: Pick<CountersignClient, 'leaseTrials'>
  readonly program: string
  readonly reads: readonly string[]
  /** It is called before each request, so it must be cheap. */
  readonly obstacle: () => Promise<TrialObstacle | undefined>
  /** Resolves when a result is signed, and rejects on trouble. The signal aborts if the change is closed or revised. */
  readonly tryChange: (changeId: string, signal: AbortSignal) => Promise<void>
  readonly note: (text: string) => void
  readonly signal: AbortSignal
}

/** Trials in a row that break off on one unit. Exceeded: another unit takes over. See docs/reference/limits.md#trials. */
const troublesMax = 1

/** Runs until the signal aborts and the last trial has ended. Never rejects. */
export function followTrials(options: FollowOptions): Promise<void> {
  return new Follower(options).follow()
}

/** Returns the ids of the changes that lack a current result of the program. It takes no lease. */
export async function listDueTrials({
  client,
  program,
  reads,
}: Pick<FollowOptions, 'client' | 'program' | 'reads'>): Promise<readonly string[]> {
  try {
    return (await client.leaseTrials({ program, reads })).due.map(({ changeId }) => changeId)
  } catch (thrown) {
    throw explained(thrown)
  }
}

interface Run {
  readonly trial: DueTrial
  readonly stop: AbortController
  readonly beganAtMs: number
  readonly ended: Promise<void>
  endedAtMs?: number
  trouble?: string
}

class Follower {
  readonly #options: FollowOptions
  /** Two processes may have one name, so the lease goes by a random id. */
  readonly #unit = `u${randomBytes(12).toString('hex')}`
  readonly #schedule = new Schedule()
  readonly #outage = new Backoff({ minMs: 500, maxMs: 5000, random: Math.random })
  readonly #refusals = new Backoff({ minMs: 2000, maxMs: 60_000, random: Math.random })
  /** Ends the current request or pause. */
  #wake = new AbortController()
  #run: Run | undefined
  #known: string | undefined
  #isNew = true
  #troubles = 0
  #notedRefusal: string | undefined
  #timer: NodeJS.Timeout | undefined

  constructor(options: FollowOptions) {
    this.#options = options
  }

  async follow(): Promise<void> {
    const { signal } = this.#options
    signal.addEventListener('abort', () => {
      this.#run?.stop.abort()
      this.#wake.abort()
    })
    while (!signal.aborted) {
      const { signal: woken } = (this.#wake = new AbortController())
      const waitMs = await this.#ask(woken).catch((thrown: unknown) =>
        woken.aborted ? 0 : this.#failed(explained(thrown)),
      )
      await pause(waitMs, woken)
      if (woken.aborted) this.#known = undefined
    }
    clearTimeout(this.#timer)
    await this.#run?.ended
  }

  /** Returns the time until the next request. */
  async #ask(woken: AbortSignal): Promise<number> {
    const { client, program, reads } = this.#options
    const obstacle = await this.#options.obstacle()
    const yields = this.#troubles > troublesMax
    const request = {
      unit: this.#unit,
      program,
      reads,
      troubled: this.#schedule.troubled,
      yields: yields && this.#run === undefined,
      isNew: this.#isNew,
      ...definedFields({ obstacle, trying: this.#run?.trial, known: this.#known }),
    }
    const answer = await client.leaseTrials(request, { signal: woken })
    // An answer from before the end of a trial may lack its result.
    if (woken.aborted) return 0
    this.#isNew = false
    this.#known = answer.version
    this.#notedRefusal = undefined
    this.#outage.reset()
    this.#refusals.reset()
    this.#act(answer)
    if (!answer.holds) this.#troubles = 0
    return answer.askAgainMs
  }

  #act(answer: LeaseAnswer): void {
    clearTimeout(this.#timer)
    const run = this.#run
    if (run !== undefined) {
      if (answer.isObsolete) run.stop.abort()
      if (run.endedAtMs !== undefined) this.#settle(run, run.endedAtMs, answer)
      return
    }
    const next = this.#schedule.next(answer.due, performance.now())
    if ('trial' in next) this.#start(next.trial)
    else if (next.waitMs < Infinity) this.#timer = setTimeout(() => this.#wake.abort(), next.waitMs)
  }

  #start(trial: DueTrial): void {
    const stop = new AbortController()
    const ended = this.#options
      .tryChange(trial.changeId, stop.signal)
      .catch((thrown: unknown) => {
        run.trouble = thrown instanceof Error ? thrown.message : String(thrown)
      })
      .then(() => {
        run.endedAtMs = performance.now()
        this.#wake.abort()
      })
    const run: Run = { trial, stop, beganAtMs: performance.now(), ended }
    this.#run = run
  }

  /** A trial that has signed nothing counts as trouble, or it would be repeated without a pause. */
  #settle({ trial, stop, beganAtMs, trouble }: Run, endedAtMs: number, { due }: LeaseAnswer): void {
    const { changeId, attempt } = trial
    const isUnsigned = due.some((one) => one.changeId === changeId && one.attempt === attempt)
    const isTrouble = !stop.signal.aborted && (trouble !== undefined || isUnsigned)
    if (isTrouble && !this.#schedule.troubled.includes(changeId)) {
      const why = trouble ?? 'It has signed no result.'
      this.#options.note(
        `The trial of change ${shortId(changeId)} broke off, and will be repeated. ${why}`,
      )
    }
    if (!stop.signal.aborted) this.#troubles = isTrouble ? this.#troubles + 1 : 0
    this.#schedule.ended(trial, { beganAtMs, endedAtMs, isTrouble })
    this.#run = undefined
    // The leader must hear how the trial ended before the next one begins.
    this.#known = undefined
  }

  /** Notes each kind of failure once, and returns the time until the next request. */
  #failed({ code, message }: CountersignError): number {
    const isOutage = errorTable[code].retryable
    const kind = isOutage ? 'outage' : code
    if (this.#notedRefusal !== kind) this.#options.note(`No changes are tried for now. ${message}`)
    this.#notedRefusal = kind
    this.#known = undefined
    return (isOutage ? this.#outage : this.#refusals).nextMs()
  }
}

function explained(thrown: unknown): CountersignError {
  const error = CountersignError.from(thrown)
  if (error.code !== 'MALFORMED_REQUEST' && error.code !== 'FEATURE_LEVEL') return error
  const message = `Trials need a connection to the nodes themselves, and feature level ${features.trials} (docs/operating/install.md#upgrade).`
  return new CountersignError('FEATURE_LEVEL', message, { cause: error })
}
