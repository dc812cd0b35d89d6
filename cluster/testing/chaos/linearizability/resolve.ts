/**
 * Resolves unanswered writes after a run, by looking them up in the nodes' logs. This reveals lost writes that an
 * unknown outcome would excuse, and shortens the search.
 */
import type { Operation } from './operation.js'

/** The result of looking up an operation in the logs. */
export type ReadBack = 'committed' | 'not in any log' | 'cannot be told'

/**
 * Calls `readBack` for every unanswered write. A committed write becomes `ok` and ends at `readAt`. A write in no log
 * becomes `fail`. `readBack` may answer `not in any log` only if it has read every node and no request is in flight,
 * because the entry could otherwise still arrive.
 */
export function resolveUnknown(
  history: readonly Operation[],
  readAt: number,
  readBack: (operation: Operation) => ReadBack,
): readonly Operation[] {
  return history.map((operation) => {
    if (operation.status !== 'info' || operation.op === 'get') return operation
    switch (readBack(operation)) {
      case 'committed':
        return { ...operation, status: 'ok', end: Math.max(readAt, operation.start) }
      case 'not in any log':
        return { ...operation, status: 'fail' }
      case 'cannot be told':
        return operation
    }
  })
}
