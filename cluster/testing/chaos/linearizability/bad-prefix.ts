/** Finds the shortest prefix of a key's history that is not linearizable, which shows where the fault is. */
import { checkKey, type CheckOptions } from './check.js'
import type { Operation } from './operation.js'

export interface BadPrefix {
  /** The operations that had started by then, in order of start. Unfinished ones have the status `info`. */
  readonly operations: readonly Operation[]
  /** The first answer that no linearization can explain. */
  readonly last: Operation
}

/**
 * Bisects over the answers, which works because every extension of a bad prefix is bad too. Returns undefined if the
 * history is linearizable or the search gives up.
 */
export function shortestBadPrefix(
  key: string,
  history: readonly Operation[],
  options: CheckOptions = {},
): BadPrefix | undefined {
  const answers = history
    .filter(({ status }) => status === 'ok')
    .sort((a, b) => (a.end ?? 0) - (b.end ?? 0))
  const isBad = (count: number) =>
    checkKey(key, until(history, answers[count - 1]?.end ?? -Infinity), options).verdict ===
    'not linearizable'
  if (!isBad(answers.length)) return undefined
  let good = 0
  let bad = answers.length
  while (bad - good > 1) {
    const middle = (good + bad) >> 1
    if (isBad(middle)) bad = middle
    else good = middle
  }
  const last = answers[bad - 1]
  return last && { operations: until(history, last.end ?? 0), last }
}

/** Returns the history as it was known at this time. */
function until(history: readonly Operation[], time: number): readonly Operation[] {
  return history
    .filter(({ start }) => start <= time)
    .map((operation) => {
      if (operation.status !== 'ok' || (operation.end ?? 0) <= time) return operation
      const { result: _, ...request } = operation
      return { ...request, end: null, status: 'info' as const }
    })
    .sort((a, b) => a.start - b.start)
}
