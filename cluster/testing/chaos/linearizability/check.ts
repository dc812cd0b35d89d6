/** Checks a whole history for linearizability, key by key. */
import { partition, prepare } from './key-history.js'
import { modelOfKey, type Model } from './models.js'
import { BadHistory, checkOperation, type Operation } from './operation.js'
import { search, type SearchLimits } from './search.js'

export type Verdict = 'linearizable' | 'not linearizable' | 'unknown' | 'bad input'

export interface CheckOptions {
  /** Returns the model of a key. By default `change:...` is a change, and any other key is a register. */
  readonly modelOf?: (key: string) => Model
  /** The search limits for each key. */
  readonly limits?: Partial<SearchLimits>
}

export interface KeyVerdict {
  readonly key: string
  readonly verdict: Verdict
  readonly operations: number
  /** The number of model steps that the search tried. */
  readonly steps: number
}

export interface HistoryVerdict {
  /** The worst verdict of any key. `not linearizable` is worse than `unknown`. */
  readonly verdict: Verdict
  readonly keys: readonly KeyVerdict[]
  readonly operations: number
  /** The reason for the verdict `bad input`. */
  readonly problem?: string
}

/** About ten seconds of one core, and 200 MB. Counting steps instead of time keeps the verdict deterministic. */
const defaultLimits: SearchLimits = { stepsMax: 20_000_000, memoMax: 2_000_000 }

/**
 * Checks a history. A malformed history gives `bad input` and does not throw. Failed operations and unanswered reads
 * are ignored. An unanswered write may take effect at any time after its start.
 */
export function checkHistory(
  history: readonly Operation[],
  options: CheckOptions = {},
): HistoryVerdict {
  const facts = { operations: history.length }
  try {
    for (const [at, operation] of history.entries()) checkOperation(operation, at + 1)
  } catch (error) {
    if (!(error instanceof BadHistory)) throw error
    return { ...facts, verdict: 'bad input', keys: [], problem: error.message }
  }
  const keys = [...partition(history)].map(([key, operations]) =>
    checkKey(key, operations, options),
  )
  const worst = (['not linearizable', 'unknown'] as const).find((verdict) =>
    keys.some((key) => key.verdict === verdict),
  )
  return { ...facts, verdict: worst ?? 'linearizable', keys }
}

/** Checks one key. All operations must be well-formed and belong to that key. */
export function checkKey(
  key: string,
  operations: readonly Operation[],
  { modelOf = modelOfKey, limits = {} }: CheckOptions,
): KeyVerdict {
  const model = modelOf(key)
  const result = search(prepare(key, operations, model), model, { ...defaultLimits, ...limits })
  return { key, operations: operations.length, ...result }
}
