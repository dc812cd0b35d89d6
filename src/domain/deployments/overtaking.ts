/** Decides which of two approved versions gives way. The gate, the page and `countersign deployments` all ask here. */
import type { ChangeKind, Revision } from '../../core/approval/index.js'
import { hasLowerVersion, type OrderEvidence, type VersionOrder } from './version-order.js'

/** An approved version. */
export interface Contender {
  /** The change that approves it. */
  readonly by: { readonly kind: ChangeKind; readonly openedIndex: Revision }
  /** Its proposal. For an emergency, that is the one which it has copied. */
  readonly version: OrderEvidence
  /** When it took effect. */
  readonly revision: Revision
}

/** `order` is what `own` is beside `other`. Returns undefined if `own` may be deployed. */
export function whyOvertaken(
  own: Contender,
  other: Contender,
  order: VersionOrder,
): 'newer' | 'hotfix' | 'later' | undefined {
  if (order !== 'unknown') return order === 'older' ? 'newer' : undefined
  // The approvers of `own` were told that it may go back.
  if (other.revision < own.by.openedIndex) return undefined
  // Stopping the wrong job costs an `--again`, and passing the wrong one undoes a deployment.
  if (other.by.kind === 'emergency' && other.by.openedIndex > own.by.openedIndex) return 'hotfix'
  const waitedBeside = other.version.openedIndex < own.revision
  if (waitedBeside && hasLowerVersion(other.version.build, own.version.build)) return undefined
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
