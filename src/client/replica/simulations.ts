/** Answers the leader's questions about proposed flags from the replica's sample. No trouble here reaches the service. */
import { randomBytes, randomInt } from 'node:crypto'
import { Backoff, pause } from '../../base/backoff.js'
import { definedFields } from '../../base/defined-fields.js'
import { errorTable } from '../../base/error-table.js'
import { CountersignError } from '../../base/errors.js'
import type { Steps } from '../../base/steps.js'
import { timeSlices } from '../../base/time-slices.js'
import { Simulator, type FlagQuestion, type SimulatedFlag } from '../../domain/flags/index.js'
import type { SimulateRequest } from '../../wire/index.js'
import type { CountersignClient } from '../api/index.js'
import type { UserSample } from './user-sample.js'

export interface SimulationOptions {
  /** It must send a token of the service. */
  readonly client: Pick<CountersignClient, 'simulate'>
  /** The folders of the flags that the replica serves. */
  readonly folders: readonly string[]
  readonly sample: UserSample
  readonly signal: AbortSignal
}

/** How often a replica looks whether its sample has become useful. */
const lookMs = 1000
/** A refusal lasts: the key is no service's, or only an edge answers. */
const refusedRestMs = 30 * 60 * 1000
/** The processor time for one flag. Both times are random, so that they do not show what one user has cost. */
const workMs = { min: 1000, max: 2000 }
const delayMsMax = 100

/** Runs until the signal aborts, and then closes the sample. Never rejects. */
export async function answerSimulations(options: SimulationOptions): Promise<void> {
  const { client, folders, sample, signal } = options
  const simulator = new Simulator(() => randomInt(2 ** 47) / 2 ** 47)
  // Two processes may have one name, so the lease goes by a random id.
  const unit = `u${randomBytes(12).toString('hex')}`
  const backoff = new Backoff({ minMs: 2000, maxMs: 10 * 60 * 1000, random: Math.random })
  let answer: SimulateRequest['answer']
  while (!signal.aborted) {
    let restMs = lookMs
    try {
      if (sample.isUseful) {
        const request = { unit, folders, ...definedFields({ answer }) }
        const { question, askAgainMs } = await client.simulate(request, { signal })
        answer = question && { id: question.id, flag: await simulate(simulator, sample, question) }
        restMs = question === undefined ? askAgainMs : randomInt(delayMsMax)
        backoff.reset()
      }
    } catch (thrown) {
      const { retryable } = errorTable[CountersignError.from(thrown).code]
      restMs = retryable ? backoff.nextMs() : refusedRestMs * (1 + Math.random())
    }
    await pause(restMs, signal)
  }
  sample.close()
}

function simulate(
  simulator: Simulator,
  sample: UserSample,
  question: FlagQuestion,
): Promise<SimulatedFlag> {
  let leftMs = randomInt(workMs.min, workMs.max)
  const occasion = { sampled: sample.take(), nowMs: performance.now(), isOverdue: () => leftMs < 0 }
  const steps = simulator.answer(question, occasion)
  function* timed(): Steps<SimulatedFlag> {
    for (;;) {
      const beganMs = performance.now()
      const step = steps.next()
      if (step.done === true) return step.value
      leftMs -= performance.now() - beganMs
      yield 0
    }
  }
  return timeSlices.run(timed())
}
