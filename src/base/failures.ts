/** Errors about what the user typed or supplied. `next` is the line that tells the user what to do. */
import { errorTable, type ErrorCode } from './error-table.js'
import {
  CountersignError,
  messageOf,
  systemCodeOf,
  type ErrorDetails,
  type Refusal,
} from './errors.js'

/** An error with any code. `details` are facts for programs. */
export function failure(
  code: ErrorCode,
  message: string,
  next?: string,
  details?: ErrorDetails,
): CountersignError {
  return new CountersignError(code, message, {
    details: { ...details, ...(next !== undefined && { next }) },
  })
}

export function usage(message: string, next?: string): CountersignError {
  return failure('USAGE', message, next)
}

export function badInput(message: string, next?: string): CountersignError {
  return failure('INPUT_INVALID', message, next)
}

export function cancelled(message: string): CountersignError {
  return failure('CANCELLED', message, 'Nothing was signed or sent.')
}

export function toExitCode(error: CountersignError): number {
  return errorTable[error.code].exit
}

export function readFailure(file: string, error: unknown): CountersignError {
  return new CountersignError('INPUT_INVALID', `${file} cannot be read: ${messageOf(error)}`, {
    cause: error,
    details: { next: 'Check the path and the permissions.' },
  })
}

/** The system's codes for a place that takes no data, although its name is right. */
const noRoomCodes: ReadonlySet<string> = new Set(['ENOSPC', 'EDQUOT', 'EFBIG', 'EROFS', 'EPIPE'])
const wrongPathCodes = /^E(ACCES|PERM|NOENT|NOTDIR|ISDIR|EXIST|LOOP|NAMETOOLONG)$/

/** For a file that the user has asked for. A full or read-only disk is OUTPUT_FAILED, and a wrong path INPUT_INVALID. */
export function outputFailure(
  file: string,
  error: unknown,
  next = 'Check the path and the permissions.',
): CountersignError {
  const message = `${file} cannot be written: ${messageOf(error)}`
  return noRoomCodes.has(systemCodeOf(error) ?? '')
    ? new CountersignError('OUTPUT_FAILED', message, { cause: error })
    : badInput(message, next)
}

/** Explains an error of the file system that no caller has expected. Returns undefined for any other error. */
export function fileFailure(thrown: unknown): CountersignError | undefined {
  const code = systemCodeOf(thrown) ?? ''
  const file = thrown instanceof Error && 'path' in thrown ? String(thrown.path) : undefined
  if (noRoomCodes.has(code)) return outputFailure(file ?? 'A file', thrown)
  // A missing part of the program is an internal error, and no fault of the input.
  if (file === undefined || !wrongPathCodes.test(code) || ownFile.test(file)) return undefined
  return badInput(
    `${file} cannot be used: ${messageOf(thrown)}`,
    'Check the path and the permissions.',
  )
}

const ownFile = /[\\/]dist[\\/](bundle|src)[\\/]/

/** For `.catch()`: an error with this code, ours or the system's, becomes undefined. Any other is thrown again. */
export function ignoring(code: ErrorCode | 'ENOENT'): (thrown: unknown) => undefined {
  return (thrown) => {
    if (systemCodeOf(thrown) !== code) throw thrown
  }
}

/** For `.catch()` on a read that one can do without: any of our errors becomes undefined. A bug is thrown again. */
export function ignoreFailure(thrown: unknown): undefined {
  if (!(thrown instanceof CountersignError)) throw thrown
}

/** Returns a result that is not a refusal, and throws a refusal as an error with its code. */
export function unlessRefused<Accepted extends { readonly kind: 'ok' }>(
  result: Accepted | { readonly kind: 'refused'; readonly refusal: Refusal },
): Accepted {
  if (result.kind === 'refused') throw CountersignError.fromRefusal(result.refusal)
  return result
}

/** Returns the same failure with other advice, from a caller that knows better what to do. */
export function withAdvice(
  error: CountersignError,
  next: string,
  message = error.message,
): CountersignError {
  return new CountersignError(error.code, message, {
    cause: error,
    details: { ...error.details, next },
  })
}
