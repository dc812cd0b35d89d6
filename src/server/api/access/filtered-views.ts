/**
 * Filters what an open change tells about other paths and changes. A signed attachment cannot be cut, so it is left
 * out. Clients then show the signed outcome without it.
 */
import {
  changesRedactedBy,
  documentsIn,
  isAtOrBelow,
  type Path,
  type Revision,
  featureLevelPath,
  pathsOfStanding,
  type Id,
} from '../../../core/approval/index.js'
import { listOf, membersOf, textOf } from '../../../base/unknown-json.js'
import type { ConfigReads } from '../../node/ports/index.js'
import {
  restrictedText,
  type ChangeOutline,
  type ChangeView,
  type DetectionView,
  type IncidentView,
  type MachineStatus,
  type PreviewView,
  type ReadFilter,
  type RiskReportView,
  type HistoryView,
  type StandingView,
  type TrialView,
} from '../../../domain/queries/index.js'
import { decodeDetached } from '../../../core/signing/index.js'

export function filteredStatus(status: MachineStatus, { titled }: ReadFilter): MachineStatus {
  const { unratified, rollouts } = status
  return { ...status, unratified: unratified.map(titled), rollouts: rollouts.map(titled) }
}

/** Filters the reasons why a change or its rollback cannot go ahead. */
export function filteredObstacles<
  View extends Partial<Pick<ChangeView, 'explanation' | 'wayBack'>>,
>(view: View, filter: ReadFilter): View {
  const { explanation, wayBack: rollback } = view
  const blocked = explanation?.blocked.map((refusal) => filter.refusal(refusal))
  const closes = rollback?.closes?.filter(filter.seesChange)
  return {
    ...view,
    ...(explanation && { explanation: { ...explanation, blocked } }),
    ...(rollback && {
      wayBack: { ...rollback, why: filter.reason(rollback.why), ...(closes && { closes }) },
    }),
  }
}

/** A message can activate or close restricted changes, for example by lifting a freeze. No caller gets the other events. */
export function visibleTransitions(
  { events }: PreviewView,
  filter: ReadFilter,
): PreviewView['events'] {
  return events.flatMap((event) => {
    if (event.kind !== 'stateChanged' || !filter.seesChange(event.changeId)) return []
    return event.message === undefined ? event : { ...event, message: filter.reason(event.message) }
  })
}

/** The reason why an end had to keep values may lie at another path. */
export function filteredEnd<View extends Pick<ChangeView, 'end'>>(
  view: View,
  filter: ReadFilter,
): View {
  const { end } = view
  if (end?.kept === undefined) return view
  return { ...view, end: { ...end, kept: { ...end.kept, why: filter.reason(end.kept.why) } } }
}

/** Its choices are public, so the count of its uses could tell which value a restricted path has. */
export function filteredStanding(view: StandingView, filter: ReadFilter): StandingView {
  const { document, state } = view
  if (pathsOfStanding(document).every(filter.sees)) return view
  return {
    ...view,
    usesLeft: document.perDay,
    ...(state === 'used-up' && { state: 'in-force', why: '' }),
  }
}

/** The name of a standing approval tells what else the change wrote. */
export function withoutHiddenUse<Row extends Pick<HistoryView, 'standing'>>(
  row: Row,
  changeId: string,
  filter: ReadFilter,
): Omit<Row, 'standing'> {
  const { standing, ...rest } = row
  return standing === undefined || filter.seesChange(changeId) ? row : rest
}

/** `reads` is not filtered. */
export function filteredChange(
  change: ChangeView,
  reads: ConfigReads,
  { filter, person }: { readonly filter: ReadFilter; readonly person: Id | null },
): ChangeView {
  const { checks, trials, sources, standingApproval } = change
  // A result names the paths that its check read, and its text may quote any value there.
  const filtered = <Check extends Pick<TrialView, 'results'>>(check: Check): Check => ({
    ...check,
    results: check.results
      .filter((result) => result.person === person || result.reads.every(filter.mayWatch))
      .map((result) => {
        const isRead = (path: Path): boolean => result.reads.some((one) => isAtOrBelow(path, one))
        const isOpen =
          result.reads.every(filter.seesAllBelow) &&
          !mayQuoteRedacted(reads, filter, result.index, isRead)
        return withPartsIf(isOpen, result)
      }),
  })
  return {
    ...filteredOutline(change, reads, filter),
    ...(checks && { checks: checks.map(filtered) }),
    ...(trials && { trials: trials.map(filtered) }),
    ...(standingApproval && { standingApproval: filteredStanding(standingApproval, filter) }),
    ...(sources && { sources: sources.filter(({ changeId }) => filter.seesChange(changeId)) }),
  }
}

export function filteredOutline<View extends ChangeOutline | ChangeView>(
  change: View,
  reads: ConfigReads,
  filter: ReadFilter,
): View {
  const { closed, review, rollout } = change
  const paused = rollout?.paused
  return {
    ...filteredObstacles(filteredEnd(change, filter), filter),
    reports: change.reports.map((one) =>
      withPartsIf(isReportOpen(one, change, reads, filter), one),
    ),
    ...(closed?.reason && { closed: { ...closed, reason: filter.refusal(closed.reason) } }),
    ...(paused?.emergency !== undefined && {
      rollout: { ...rollout, paused: withoutHiddenUse(paused, paused.emergency, filter) },
    }),
    ...(review && { review: { ...review, why: filter.reason(review.why) } }),
  }
}

export function filteredIncident(
  incident: IncidentView,
  filter: ReadFilter,
  reads: ConfigReads,
): IncidentView {
  const isBeside = isNear(() => reads.pathsOf(incident.changeId))
  const isOpen = (one: DetectionView): boolean =>
    isEvidenceOpen(one, filter) && !mayQuoteRedacted(reads, filter, one.index, isBeside)
  return {
    ...incident,
    obstacle: filter.reason(incident.obstacle),
    detections: incident.detections.map((one) => withPartsIf(isOpen(one), one)),
  }
}

function withPartsIf<Signed extends Pick<RiskReportView, 'detached'>>(
  isOpen: boolean,
  signed: Signed,
): Signed {
  return isOpen ? signed : { ...signed, detached: [] }
}

/** A finding names another change by its short id, with the title in brackets. */
const changeInText = /\b([0-9a-f]{8}) (\([^)]*\))/g

/**
 * The input of a report is filtered. So only one from before the restrictions, or from a build before this feature
 * level, is searched. Otherwise an author could hide a report from approvers with a value that looks like a path.
 */
function isReportOpen(
  report: RiskReportView,
  { paths }: Pick<ChangeOutline, 'paths'>,
  reads: ConfigReads,
  filter: ReadFilter,
): boolean {
  // It compares the change with all that the members may read.
  if (!filter.isMember) return false
  const documents = ['/sys/readers/', featureLevelPath].flatMap((prefix) =>
    reads.list(prefix, { limit: Number.MAX_SAFE_INTEGER }, 'tree'),
  )
  if (documents.every(({ modRevision }) => modRevision < report.index)) return true
  const text = new TextDecoder().decode(report.detached[0])
  const isBeside = isNear(() => paths)
  if (
    mayQuoteRedacted(reads, filter, report.index, (path) => isBeside(path) || text.includes(path))
  )
    return false
  const named = [...text.matchAll(changeInText)].flatMap(([, idPrefix = '', title = '']) =>
    // eslint-disable-next-line local/no-sentence-matching -- A stored report has only this mark in place of a hidden title.
    title.includes(restrictedText) ? [] : reads.changes({ idPrefix, limit: 8 }),
  )
  return !filter.isHiddenNamedIn(text) && named.every(({ changeId }) => filter.seesChange(changeId))
}

/** Reports whether a text from this index was made while a change that is redacted now could be read, and concerns its paths. */
function mayQuoteRedacted(
  reads: ConfigReads,
  filter: ReadFilter,
  index: Revision,
  concerns: (path: Path) => boolean,
): boolean {
  if (filter.redacted.size === 0) return false
  const later = reads
    .list('/sys/readers/', { limit: Number.MAX_SAFE_INTEGER }, 'tree')
    .filter(({ modRevision }) => modRevision > index)
  return documentsIn('readers', later)
    .flatMap(changesRedactedBy)
    .filter((id) => filter.redacted.has(id) && (reads.outline(id)?.openedIndex ?? 0) < index)
    .some((id) => reads.pathsOf(id).some(concerns))
}

/** Returns a test for the paths that share a folder with one of these. */
function isNear(paths: () => readonly Path[]): (path: Path) => boolean {
  const folderOf = (path: Path): string => path.slice(0, path.lastIndexOf('/'))
  let folders: ReadonlySet<string> | undefined
  return (path) => (folders ??= new Set(paths().map(folderOf))).has(folderOf(path))
}

/** Evidence has the titles of other suspects, and reasons of replicas, which may quote any value that they read. */
function isEvidenceOpen({ detached: [part] }: DetectionView, filter: ReadFilter): boolean {
  const decoded = part === undefined ? null : decodeDetached(part)
  const evidence = decoded?.kind === 'ok' ? decoded.value : null
  // Earlier builds did not say what the replicas read.
  const { ranking, stragglers, reads = ['/'] } = membersOf(evidence)
  const suspects = listOf(ranking).map((suspect) => textOf(membersOf(suspect)['changeId']))
  const hasReasons = listOf(stragglers).some((replica) => membersOf(replica)['why'] !== undefined)
  const quoted = hasReasons ? listOf(reads).map((prefix) => textOf(prefix)) : []
  return suspects.every(filter.seesChange) && quoted.every(filter.seesAllOf)
}
