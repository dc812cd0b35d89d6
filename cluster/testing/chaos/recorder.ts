/** Records the client history of a phase, and the activations that must survive it. */
import type { Json, Operation } from './linearizability/index.js'
import type { Journal } from './journal.js'

/** An acknowledged activation, which must be in the history of every node. */
export interface Acknowledged {
  readonly path: string
  readonly changeId: string
  readonly activatedAt: number
}

export type OperationRequest = Pick<Operation, 'client' | 'op' | 'key'> & Partial<Operation>

export class Recorder {
  readonly operations: Operation[] = []
  readonly acknowledged: Acknowledged[] = []
  /** The id of the change that wrote each value. Values are unique. */
  readonly #changeOfValue = new Map<Json, string>()
  readonly #journal: Journal
  #values = 0

  constructor(journal: Journal) {
    this.#journal = journal
  }

  nowMs(): number {
    return this.#journal.nowMs()
  }

  /** Returns a value that was never written before, so that a read identifies the write that it saw. */
  newValue(): number {
    this.#values += 1
    return this.#values
  }

  putBy(changeId: string, value: Json): void {
    this.#changeOfValue.set(value, changeId)
  }

  changeOf(operation: Operation): string | undefined {
    return this.#changeOfValue.get(operation.value ?? null)
  }

  ok(startMs: number, request: OperationRequest): void {
    this.#journal.answered()
    this.#record(startMs, request, 'ok')
  }

  fail(startMs: number, request: OperationRequest): void {
    this.#journal.answered()
    this.#record(startMs, request, 'fail')
  }

  /** Records an operation whose outcome is unknown. */
  info(startMs: number, request: OperationRequest): void {
    this.operations.push({ ...request, start: startMs, end: null, status: 'info' })
  }

  count(status: Operation['status']): number {
    return this.operations.filter((operation) => operation.status === status).length
  }

  #record(startMs: number, request: OperationRequest, status: 'ok' | 'fail'): void {
    this.operations.push({ ...request, start: startMs, end: this.nowMs(), status })
  }
}
