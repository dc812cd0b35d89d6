/**
 * Opens a change for review, the same way for the terminal, the page and MCP. The node sends the signed bytes and its
 * own summary of them. What a person sees and signs is computed from the bytes, and a summary that differs is refused.
 */
import { isOpen, replacedBy, type Hex16, type Hex32, type Path } from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import type { ChangeView, EntryView } from '../queries/index.js'
import {
  diffOps,
  openReport,
  openRevision,
  openRisk,
  shownReport,
  type OpenedRevision,
  type OpenedRisk,
} from '../changes/index.js'
import type { ClaimedDiff } from '../differences/index.js'
import { shownChecks } from '../checks/index.js'
import { shownTrials } from '../trials/index.js'

export interface CheckedChange {
  readonly change: ChangeView
  readonly opened: OpenedRevision
  /** The risk report to show for the latest revision, or null if there is none. */
  readonly risk: OpenedRisk | null
}

export interface RequestedChange {
  readonly changeId: Hex16
  readonly clusterId: Hex32
  /** Default: the latest. */
  readonly revision?: number
}

/** Throws CONTENT_MISMATCH, RISK_CHANGED, WRONG_CLUSTER or NON_CANONICAL. */
export function openChange(change: ChangeView, requested: RequestedChange): CheckedChange {
  if (change.changeId !== requested.changeId) {
    throw new CountersignError('CONTENT_MISMATCH', 'The node sent a different change.')
  }
  const opened = openRevision(change, requested)
  // Throws if the node passes off another message as the result of a check.
  shownChecks(change)
  shownTrials(change)
  // `openRevision` has verified `change.contentDigest`, also when it opened an earlier revision.
  return { change, opened, risk: openRisk(change, change) ?? lateReport(change) }
}

/** Returns a report that arrived too late to count. It is shown for information. */
function lateReport(change: ChangeView): OpenedRisk | null {
  const claimed = change.reports.findLast(({ revision }) => revision === change.revision)
  // Throws if the node passes off another message as a report. `shownReport` would only skip it.
  if (claimed !== undefined) openReport(claimed)
  const view = shownReport(change)
  return view === undefined ? null : openReport(view)
}

export interface CurrentComparison {
  /** Its old values are only the node's claim. Pass it to `verifyOldValues` or `withoutProof` before showing them. */
  readonly claimed: ClaimedDiff & { readonly writers: ReadonlyMap<Path, string> }
  /** Paths that other changes have written since this revision. Empty for a change that is not open. */
  readonly moved: readonly Path[]
}

export function compareWithCurrent(
  { change, opened: { body, values } }: CheckedChange,
  entries: ReadonlyMap<Path, EntryView>,
): CurrentComparison {
  const { ops, base } = body
  const writers = new Map([...entries].map(([path, { changeId }]) => [path, changeId]))
  const moved = base.filter(
    ({ path, modRevision }) => (entries.get(path)?.modRevision ?? 0) !== modRevision,
  )
  return {
    claimed: { diff: diffOps({ ops, values }, { entries }), base, writers },
    // The base of a replacement is meant to be older than the current values.
    moved: isOpen(change) && replacedBy(body) === undefined ? moved.map(({ path }) => path) : [],
  }
}
