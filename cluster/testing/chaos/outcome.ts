/** Tells from an error whether a write certainly had no effect, or has an unknown outcome. */
const unknownOutcomeCodes: readonly string[] = [
  'UNKNOWN_OUTCOME',
  'UNREACHABLE',
  'NO_QUORUM',
  'CANCELLED',
  'INTERNAL',
]

export function codeOf(error: unknown): string {
  if (error instanceof Error && 'code' in error && typeof error.code === 'string') return error.code
  // An error without a code is a bug in this program, and must not pass as a network fault.
  throw error
}

export function hasUnknownOutcome(error: unknown): boolean {
  return unknownOutcomeCodes.includes(codeOf(error))
}
