/**
 * Sequential models of one key. A model gives the state after an operation, or says that the operation cannot happen in
 * this state. Values are interned as small integers before the search, and 0 means absent.
 */
import type { OperationKind } from './operation.js'

/** An operation with interned values. */
export interface Step {
  readonly op: OperationKind
  readonly value: number
  readonly old: number
  readonly result: number
  /** The result of a `cas`, as reported to the client. */
  readonly outcome: 'done' | 'refused' | 'not known'
}

export interface Model {
  readonly name: string
  /** True if a value can only be read after it was written, so that a read proves the write. */
  readonly valuesProveWrites: boolean
  /** Returns the state after the step, or undefined if the step is impossible. `textOf` decodes an interned value. */
  step(state: number, step: Step, textOf: (value: number) => string): number | undefined
}

export const absent = 0

function compareAndSet(state: number, { old, value, outcome }: Step): number | undefined {
  const fits = state === old
  switch (outcome) {
    case 'done':
      return fits ? value : undefined
    case 'refused':
      return fits ? undefined : state
    case 'not known':
      return fits ? value : state
  }
}

/** A register with put, get, delete and compare-and-set. */
export const registerModel: Model = {
  name: 'register',
  valuesProveWrites: true,
  step(state, step) {
    switch (step.op) {
      case 'put':
        return step.value
      case 'delete':
        return absent
      case 'get':
        return step.result === state ? state : undefined
      case 'cas':
        return compareAndSet(state, step)
    }
  },
}

/** The transitions that a signed message can cause (docs/reference/approval-model.md). Closed states are final. */
const following: Readonly<Record<string, readonly string[]>> = {
  null: ['"OPEN"', '"APPROVED"', '"ACTIVE"'],
  '"OPEN"': ['"APPROVED"', '"ACTIVE"', '"REJECTED"', '"WITHDRAWN"'],
  '"APPROVED"': ['"OPEN"', '"ACTIVE"', '"REJECTED"', '"WITHDRAWN"'],
}

/**
 * The transitions that the cluster makes by itself, for example when a base value changes or a deadline passes. All of
 * them lead to final states.
 */
const byItself: Readonly<Record<string, readonly string[]>> = {
  '"OPEN"': ['"STALE"', '"EXPIRED"', '"VOIDED"'],
  '"APPROVED"': ['"ACTIVE"', '"STALE"', '"EXPIRED"', '"VOIDED"'],
}

const isIn = (table: Readonly<Record<string, readonly string[]>>, from: string, to: string) =>
  table[from]?.includes(to) ?? false

/**
 * The state of a change. `put` is its proposal, which happens once. `cas` is a decision that moves it between states.
 * `get` may also see a state that the cluster has moved it to.
 */
export const changeModel: Model = {
  name: 'change',
  valuesProveWrites: false,
  step(state, step, textOf) {
    switch (step.op) {
      case 'put':
        return state === absent && isIn(following, 'null', textOf(step.value))
          ? step.value
          : undefined
      case 'delete':
        return undefined
      case 'get': {
        const isSeen = step.result === state
        return isSeen || isIn(byItself, textOf(state), textOf(step.result))
          ? step.result
          : undefined
      }
      case 'cas': {
        const next = compareAndSet(state, step)
        const moved = next !== undefined && next !== state
        return moved && !isIn(following, textOf(state), textOf(next)) ? undefined : next
      }
    }
  },
}

/** Keys of changes have this prefix. All other keys are registers. */
export const changePrefix = 'change:'

export function modelOfKey(key: string): Model {
  return key.startsWith(changePrefix) ? changeModel : registerModel
}
