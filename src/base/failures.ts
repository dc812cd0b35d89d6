/** Errors about what the user typed or supplied. `next` is the line that tells the user what to do. */
import { errorTable } from './error-table.js'
import { CountersignError, messageOf } from './errors.js'

export function usage(message: string, next?: string): CountersignError {
  return new CountersignError('USAGE', message, withNext(next))
}

export function badInput(message: string, next?: string): CountersignError {
  return new CountersignError('INPUT_INVALID', message, withNext(next))
}

export function cancelled(message: string): CountersignError {
  return new CountersignError('CANCELLED', message, withNext('Nothing was signed or sent.'))
}

function withNext(next: string | undefined): { details?: { next: string } } {
  return next === undefined ? {} : { details: { next } }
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
