/**
 * The format of a client history: one JSON line for each operation on one key.
 *
 * The status is `ok` if the operation took effect and was answered, `fail` if it certainly had no effect, and `info` if
 * the client got no answer. An `info` operation may take effect at any later time, or never.
 */
export type Json =
  | null
  | boolean
  | number
  | string
  | readonly Json[]
  | { readonly [name: string]: Json }

export type OperationKind = 'put' | 'get' | 'delete' | 'cas'
export type OperationStatus = 'ok' | 'fail' | 'info'

export interface Operation {
  readonly client: string | number
  /** The time before the request is sent. Any replica will do, but all clients must share the clock. */
  readonly start: number
  /** The time after the answer has arrived. Ignored if the status is `info`. */
  readonly end?: number | null
  readonly op: OperationKind
  readonly key: string
  /** The value that `put` or `cas` writes. Null means absent, which is also what `get` returns for an unwritten key. */
  readonly value?: Json
  /** The value that `cas` expects. */
  readonly old?: Json
  /** For `get`, the value read. For `cas`, whether it succeeded (default: true). */
  readonly result?: Json
  readonly status: OperationStatus
}

/** Thrown for a history that cannot be checked. `line` counts from 1. */
export class BadHistory extends Error {
  override readonly name = 'BadHistory'
  readonly line: number

  constructor(line: number, problem: string) {
    super(`Operation ${line}: ${problem}`)
    this.line = line
  }
}

const kinds: readonly string[] = ['put', 'get', 'delete', 'cas']
const statuses: readonly string[] = ['ok', 'fail', 'info']

/** Parses JSON lines and skips empty ones. Throws BadHistory. */
export function parseHistory(text: string): readonly Operation[] {
  const operations: Operation[] = []
  for (const [at, line] of text.split('\n').entries()) {
    if (line.trim() === '') continue
    let parsed: unknown
    try {
      parsed = JSON.parse(line)
    } catch {
      throw new BadHistory(at + 1, 'is not JSON')
    }
    operations.push(checkOperation(parsed, at + 1))
  }
  return operations
}

export function formatHistory(history: readonly Operation[]): string {
  return history.map((operation) => `${JSON.stringify(operation)}\n`).join('')
}

/** Validates one operation. Throws BadHistory with this line number. */
export function checkOperation(value: unknown, line: number): Operation {
  if (typeof value !== 'object' || value === null) throw new BadHistory(line, 'is not an object')
  const { client, start, end, op, key, status, result, ...rest } = value as Record<string, unknown>
  const must = (holds: boolean, problem: string) => {
    if (!holds) throw new BadHistory(line, problem)
  }
  must(typeof client === 'string' || typeof client === 'number', 'has no client')
  must(typeof key === 'string', 'has no key')
  must(typeof op === 'string' && kinds.includes(op), `op must be one of ${kinds.join(', ')}`)
  must(
    typeof status === 'string' && statuses.includes(status),
    `status must be one of ${statuses.join(', ')}`,
  )
  must(typeof start === 'number' && Number.isFinite(start), 'start is no number')
  if (status === 'ok') {
    must(typeof end === 'number' && Number.isFinite(end), 'is ok and has no end')
    must(Number(end) >= Number(start), 'ends before it starts')
    must(op !== 'get' || result !== undefined, 'is a get without a result')
    must(
      op !== 'cas' || result === undefined || typeof result === 'boolean',
      'is a cas whose result is neither true nor false',
    )
  }
  if (op === 'put' || op === 'cas') must('value' in rest, `is a ${op} without a value`)
  if (op === 'cas') must('old' in rest, 'is a cas without an old value')
  return value as Operation
}
