import type { ErrorCode } from '../../../base/error-table.js'
import { explainUnsatisfiable, type Requesters } from '../../../client/changes/index.js'
import type { ImportReporter } from './task.js'

/** Errors that mean a concurrent write, decision or proposal between the comparison and the signature. */
const conflictCodes: ReadonlySet<ErrorCode> = new Set([
  'STALE_BASE',
  'ASSERT_FAILED',
  'WRONG_REVISION',
  'CONTENT_MISMATCH',
  'NOT_OPEN',
])
const roundsMax = 5

/** Runs a step that compares and then signs, and runs it again if the cluster changed in between. */
export async function retryingConflicts<T>(
  { onConflict }: Pick<ImportReporter, 'onConflict'>,
  step: () => Promise<T>,
  asked: Requesters = { requestedBy: [], people: [], caveats: [] },
): Promise<T> {
  for (let round = 1; ; round += 1) {
    try {
      return await step()
    } catch (thrown) {
      const error = explainUnsatisfiable(thrown, asked)
      if (!conflictCodes.has(error.code) || round === roundsMax) throw error
      onConflict(error)
    }
  }
}
