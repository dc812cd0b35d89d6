/** Fetches a copy of the configuration once, so that a command knows exactly what a webhook would. */
import { pause } from '../../../base/backoff.js'
import { CountersignError } from '../../../base/errors.js'
import { cancelled } from '../../../base/failures.js'
import { openCopy, type Copy, type CopyOptions } from '../../edge/index.js'
import { CopyReader, type AdmissionState } from './state.js'

interface ReadOnceOptions extends Omit<CopyOptions, 'completed' | 'failed' | 'pace'> {
  readonly policyPath: string
  /** How long the copy may make no progress. A long history takes as long as it needs. */
  readonly patienceMs: number
  readonly signal: AbortSignal
}

const lookEveryMs = 100

/** The result reads only from memory, so the caller can delete the directory. Throws why the copy is not complete. */
export async function readOnce(options: ReadOnceOptions): Promise<AdmissionState> {
  const { policyPath, readAs } = options
  const failure = new AbortController()
  const copy = await openCopy(
    {
      ...options,
      completed: () => undefined,
      failed: (error) => {
        failure.abort(error)
      },
      pace: { checkpointEveryMs: options.patienceMs, followAgainMs: 2 * lookEveryMs },
    },
    {},
  )
  try {
    copy.follower.start()
    await completion(copy, options.patienceMs, AbortSignal.any([options.signal, failure.signal]))
  } finally {
    await copy.follower.stop()
    await copy.close()
  }
  const reader = readAs?.person ?? null
  return new CopyReader({ copy, policyPath, reader, silentMs: () => 0 }).now()
}

async function completion(copy: Copy, patienceMs: number, signal: AbortSignal): Promise<void> {
  const { edgeData, follower } = copy
  let progress = { revision: edgeData.view.revision, atMs: performance.now() }
  while (edgeData.confirmed === null) {
    if (signal.aborted) {
      throw signal.reason instanceof CountersignError ? signal.reason : cancelled('Interrupted.')
    }
    const { revision } = edgeData.view
    if (revision !== progress.revision) progress = { revision, atMs: performance.now() }
    if (performance.now() - progress.atMs > patienceMs) {
      const message = 'No node sent the approvals and a checkpoint in time.'
      throw follower.above.problem ?? new CountersignError('UNREACHABLE', message)
    }
    await pause(lookEveryMs, signal)
  }
}
