/** Decides which of two approved versions gives way. The gate, the page and `countersign deployments` all ask here. */
import type { ChangeSummary } from '../../queries/index.js'
import type { Evidence, Order } from './version-order.js'

/** An approved version. */
export interface Contender {
  /** The change that approves it. */
  readonly by: Pick<ChangeSummary, 'kind' | 'openedIndex'>
  /** Its proposal. For an emergency, that is the one which it has copied. */
  readonly version: Pick<Evidence, 'openedIndex'>
}

/** `other` was approved while `own` waited, and `order` is what `own` is beside it. Undefined if `own` may go on. */
export function whyOvertaken(
  own: Contender,
  other: Contender,
  order: Order,
): 'newer' | 'hotfix' | 'later' | undefined {
  if (order !== 'unknown') return order === 'older' ? 'newer' : undefined
  // Stopping the wrong job costs an `--again`, and passing the wrong one undoes a deployment.
  if (other.by.kind === 'emergency' && other.by.openedIndex > own.by.openedIndex) return 'hotfix'
  return other.version.openedIndex > own.version.openedIndex ? 'later' : undefined
}

/** How many changes of its path are searched for the proposal that an emergency has copied. */
export const originalsSearchedMax = 30

/** Returns the last ordinary proposal before an emergency. `rows` are the changes of its path, the newest first. */
export function originalAmong<Row extends Contender['by']>(
  rows: readonly Row[],
  emergency: Contender['by'],
): Row | undefined {
  return rows.find((one) => one.kind === 'config' && one.openedIndex < emergency.openedIndex)
}
