/**
 * Searches for a linearization of one key's history. The algorithm is that of Wing and Gong, *Testing and Verifying
 * Concurrent Objects* (1993), with the linked list of events and the memo of Lowe, *Testing for Linearizability*
 * (2017).
 *
 * Calls and returns are kept in one list, sorted by time. Any call before the first return may take effect next, and is
 * then lifted out of the list with its return. If no call fits, the search puts the last one back and tries the next. A
 * configuration that was reached before (the same operations taken, and the same state) is skipped.
 */
import type { KeyHistory } from './key-history.js'
import { absent, type Model } from './models.js'

export interface SearchLimits {
  /** The most model steps that the search may try. */
  readonly stepsMax: number
  /** The most configurations that the search may remember. Each takes about 100 bytes. */
  readonly memoMax: number
}

export interface SearchResult {
  readonly verdict: 'linearizable' | 'not linearizable' | 'unknown'
  /** The number of model steps tried. */
  readonly steps: number
}

export function search(
  { operations, textOf }: KeyHistory,
  model: Model,
  limits: SearchLimits,
): SearchResult {
  const list = new EventList(operations)
  const seen = new Set<string>()
  const taken: Taken[] = []
  let state = absent
  /** The highest operation taken so far. The memo key lists only the gaps before it. */
  let furthest = -1
  let steps = 0

  const stepOf = (operation: number): number | undefined => {
    const step = operations[operation]
    steps += 1
    return step === undefined ? undefined : model.step(state, step, textOf)
  }
  const take = (operation: number, next: number, isForced: boolean) => {
    taken.push({ operation, state, furthest, isForced })
    state = next
    furthest = Math.max(furthest, operation)
  }
  /** A read that fits the current state is taken at once. It changes nothing, so a later position cannot be better. */
  const takeFittingReads = () => {
    let at = list.first
    while (list.isCall(at)) {
      const operation = list.operationAt(at)
      const isRead = operations[operation]?.readsOnly ?? false
      if (isRead && stepOf(operation) === state) {
        list.lift(operation)
        take(operation, state, true)
        at = list.first
      } else {
        at = list.after(at)
      }
    }
  }
  /** Undoes the last choice and returns the event after its call. Returns undefined if all choices were tried. */
  const backtrack = (): number | undefined => {
    for (;;) {
      const last = taken.pop()
      if (last === undefined) return undefined
      list.putBack(last.operation)
      ;({ state, furthest } = last)
      if (!last.isForced) return list.after(list.callOf(last.operation))
    }
  }

  takeFittingReads()
  let at = list.first
  while (list.returnsLeft > 0) {
    if (steps > limits.stepsMax || seen.size > limits.memoMax) return { verdict: 'unknown', steps }
    if (!list.isCall(at)) {
      const next = backtrack()
      if (next === undefined) return { verdict: 'not linearizable', steps }
      at = next
      continue
    }
    const operation = list.operationAt(at)
    const next = stepOf(operation)
    if (next !== undefined) {
      list.lift(operation)
      const reached = `${list.holesBefore(Math.max(furthest, operation))}${next}`
      if (!seen.has(reached)) {
        seen.add(reached)
        take(operation, next, false)
        takeFittingReads()
        at = list.first
        continue
      }
      list.putBack(operation)
    }
    at = list.after(at)
  }
  return { verdict: 'linearizable', steps }
}

interface Taken {
  readonly operation: number
  /** The state before the operation took effect. */
  readonly state: number
  readonly furthest: number
  /** The operation was a fitting read, so backtracking has no alternative to try here. */
  readonly isForced: boolean
}

const none = -1

/**
 * A doubly linked list of events. Event 0 is the head, 1 + 2n is the call of operation n, and 2 + 2n is its return. An
 * unanswered operation has no return.
 */
class EventList {
  readonly #next: Int32Array
  readonly #previous: Int32Array
  readonly #hasReturn: Uint8Array
  #returnsLeft = 0

  constructor(operations: readonly { readonly start: number; readonly end: number }[]) {
    this.#next = new Int32Array(1 + 2 * operations.length).fill(none)
    this.#previous = new Int32Array(1 + 2 * operations.length).fill(none)
    this.#hasReturn = new Uint8Array(operations.length)
    const events: { readonly event: number; readonly time: number }[] = []
    operations.forEach(({ start, end }, n) => {
      events.push({ event: 1 + 2 * n, time: start })
      if (end === Infinity) return
      events.push({ event: 2 + 2 * n, time: end })
      this.#hasReturn[n] = 1
      this.#returnsLeft += 1
    })
    // At equal times calls come first, so operations that touch count as concurrent.
    events.sort((a, b) => a.time - b.time || (b.event % 2) - (a.event % 2) || a.event - b.event)
    let last = 0
    for (const { event } of events) {
      this.#next[last] = event
      this.#previous[event] = last
      last = event
    }
  }

  get first(): number {
    return this.after(0)
  }

  /** The number of operations that must still take effect. */
  get returnsLeft(): number {
    return this.#returnsLeft
  }

  after(event: number): number {
    return this.#next[event] ?? none
  }

  callOf(operation: number): number {
    return 1 + 2 * operation
  }

  isCall(event: number): boolean {
    return event !== none && event % 2 === 1
  }

  operationAt(event: number): number {
    return (event - 1) >> 1
  }

  lift(operation: number): void {
    this.#unlink(1 + 2 * operation)
    if (this.#hasReturn[operation] !== 1) return
    this.#unlink(2 + 2 * operation)
    this.#returnsLeft -= 1
  }

  /** Undoes `lift`. Must be called in the reverse order of the lifts, so that the stored neighbours are still right. */
  putBack(operation: number): void {
    if (this.#hasReturn[operation] === 1) {
      this.#link(2 + 2 * operation)
      this.#returnsLeft += 1
    }
    this.#link(1 + 2 * operation)
  }

  /** Returns a short, exact key for the set of taken operations: the highest one, and the untaken ones before it. */
  holesBefore(furthest: number): string {
    let text = `${furthest}:`
    for (let at = this.first; this.isCall(at); at = this.after(at)) {
      const operation = this.operationAt(at)
      if (operation > furthest) break
      text += `${operation},`
    }
    return `${text};`
  }

  #unlink(event: number): void {
    const before = this.#previous[event] ?? none
    const after = this.#next[event] ?? none
    this.#next[before] = after
    if (after !== none) this.#previous[after] = before
  }

  #link(event: number): void {
    const before = this.#previous[event] ?? none
    const after = this.#next[event] ?? none
    this.#next[before] = event
    if (after !== none) this.#previous[after] = event
  }
}
