/** Trials as jobs of the runner. The leader gives one replica the lease of a program, and tells it which changes are due. */
import { randomBytes } from 'node:crypto'
import { definedFields } from '../../base/defined-fields.js'
import { CountersignError } from '../../base/errors.js'
import { shortId } from '../../base/short-id.js'
import type { CountersignClient } from '../../client/api/index.js'
import type { DueTrial, TrialObstacle } from '../../wire/index.js'
import { runJobs, type JobKind, type RunnerPace } from '../runner/index.js'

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

/** Trials in a row that break off on one replica. Exceeded: another replica takes over. See docs/reference/limits.md#trials. Unlisted. */
const troublesMax = 1

export const trialPace: RunnerPace = { parallel: 1, retryMs: 2000, isRationed: true }

/** Runs until the signal aborts and the last trial has ended. Never rejects. */
export function followTrials(options: FollowOptions): Promise<void> {
  return runJobs(trialJobs(options), options.signal)
}

/** Returns the ids of the changes that lack a current result of the program. It takes no lease. */
export async function listDueTrials({
  client,
  program,
  reads,
}: Pick<FollowOptions, 'client' | 'program' | 'reads'>): Promise<readonly string[]> {
  const { due } = await client.leaseTrials({ program, reads }).catch(explain)
  return due.map(({ changeId }) => changeId)
}

function trialJobs(options: FollowOptions): JobKind<DueTrial> {
  const { client, program, reads, tryChange, note } = options
  // Two processes may have one name, so the lease goes by a random id.
  const unit = `u${randomBytes(12).toString('hex')}`
  let known: string | undefined
  let troubles = 0
  return {
    pace: trialPace,
    async ask({ running: [trying], troubled, mayWait }, signal) {
      const obstacle = await options.obstacle()
      const request = {
        unit,
        program,
        reads,
        troubled,
        yields: troubles > troublesMax && trying === undefined,
        isNew: known === undefined,
        ...definedFields({ obstacle, trying, known: mayWait ? known : undefined }),
      }
      const answer = await client.leaseTrials(request, { signal }).catch(explain)
      known = answer.version
      if (!answer.holds) troubles = 0
      return {
        ...answer,
        isObsolete: () => answer.isObsolete,
        isUnsigned: ({ changeId, attempt }) =>
          answer.due.some((one) => one.changeId === changeId && one.attempt === attempt),
      }
    },
    run: ({ changeId }, signal) => tryChange(changeId, signal),
    ended({ changeId }, error, hasFailedBefore) {
      troubles = error === undefined ? 0 : troubles + 1
      if (error === undefined || hasFailedBefore) return
      note(
        `The trial of change ${shortId(changeId)} broke off, and will be repeated. ${error.message}`,
      )
    },
    unanswered({ message }) {
      note(`No changes are tried for now. ${message}`)
    },
  }
}

function explain(thrown: unknown): never {
  const error = CountersignError.from(thrown)
  if (error.code !== 'MALFORMED_REQUEST') throw error
  const message = 'Trials need a connection to the nodes themselves.'
  throw new CountersignError(error.code, message, { cause: error })
}
