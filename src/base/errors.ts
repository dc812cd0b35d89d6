/** Refusals and errors. This file takes only a type from the table of codes, so `apply` does not load its texts. */
import type { ErrorCode } from './error-table.js'

export type ErrorDetails = Readonly<Record<string, unknown>>

/** An expected failure of the state machine. Code without I/O returns it as data and never throws it. */
export interface Refusal {
  readonly code: ErrorCode
  /** One sentence with the specifics, such as the field, the path, or the people who can help. */
  readonly message: string
  readonly details?: ErrorDetails
}

/**
 * Never reword a refusal that the state machine's `apply` can return. Message and details go into audit leaves and the
 * state digest byte for byte, so an old log would no longer replay if one letter changed. To show a clearer message,
 * add both wordings to a table in base/refusals/.
 */
export function refusal(code: ErrorCode, message: string, details?: ErrorDetails): Refusal {
  return details === undefined ? { code, message } : { code, message, details }
}

/** An operating failure, or a refusal that an adapter throws to its caller. */
export class CountersignError extends Error {
  override readonly name = 'CountersignError'
  readonly code: ErrorCode
  readonly details: ErrorDetails

  constructor(
    code: ErrorCode,
    message: string,
    options: { readonly details?: ErrorDetails; readonly cause?: unknown } = {},
  ) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause })
    this.code = code
    this.details = options.details ?? {}
  }

  /** Converts any thrown value. An unknown value becomes INTERNAL and is kept as the cause. */
  static from(thrown: unknown): CountersignError {
    if (thrown instanceof CountersignError) return thrown
    return new CountersignError('INTERNAL', messageOf(thrown), { cause: thrown })
  }

  static fromRefusal(refused: Refusal): CountersignError {
    return new CountersignError(
      refused.code,
      refused.message,
      refused.details === undefined ? {} : { details: refused.details },
    )
  }
}

export function messageOf(thrown: unknown): string {
  return thrown instanceof Error ? thrown.message : String(thrown)
}

/** Returns the message of the error's cause, if it has one. `fetch` throws a generic error and puts the reason there. */
export function causeMessageOf(thrown: unknown): string {
  return messageOf(thrown instanceof Error && thrown.cause instanceof Error ? thrown.cause : thrown)
}

/** Returns the code of an error from Node.js, such as `ENOENT`. */
export function systemCodeOf(thrown: unknown): string | undefined {
  const code: unknown = thrown instanceof Error && 'code' in thrown ? thrown.code : undefined
  return typeof code === 'string' ? code : undefined
}
