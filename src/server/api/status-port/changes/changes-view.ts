/** The list of recent changes. Of a value it contains only what fits into the line of difference. */
import { isOpen, type ChangeState } from '../../../../core/approval/index.js'
import { CountersignError } from '../../../../base/errors.js'
import { pushAll } from '../../../../base/lists.js'
import type { Steps } from '../../../../base/steps.js'
import {
  pathsShownMax,
  type ChangeOutline,
  type ChangeSearch,
  type ChangeView,
  type FoundChanges,
  type RelatedChange,
  type RolloutSummary,
  type EndView,
  type TrialSummary,
} from '../../../../domain/queries/index.js'
import type { CheckSummary } from '../../../../core/state-machine/index.js'
import type { ChangeFilter, ConfigReads } from '../../../node/ports/index.js'
import { ratingOf, readReport, type Rating } from '../../../../domain/risk/index.js'
import { decodeDetached, shortCode } from '../../../../core/signing/index.js'
import { changesPage, differenceOf, rowsOf } from '../../reading/index.js'
import { candidatesShownMax, changesSearchedMax, findingsShownMax } from '../limits.js'

export interface ChangesView {
  readonly changes: readonly ListedChangeRow[]
  /** The applied index at which the list was read. */
  readonly revision: number
  /** Pass as `before` to get the next page. Null on the last page. */
  readonly next: number | null
}

export interface RelatedAnswer {
  readonly related: readonly RelatedChange[]
  readonly revision: number
}

export interface SearchAnswer {
  /** A short or empty list is not the end: only a null `next` is. */
  readonly changes: readonly ListedChangeRow[]
  /** Pass as `cursor` to continue. Null once every change has been searched. */
  readonly next: string | null
  /** The number of changes that this request examined. */
  readonly searched: number
  readonly revision: number
}

export interface ListedChangeRow {
  readonly changeId: string
  readonly kind: ChangeView['kind']
  readonly state: ChangeState
  readonly title: string
  /** What it does, in one escaped line: `timeout_ms 1500 -> 2500`. Empty unless `http.config` admits the caller. */
  readonly difference: string
  readonly author: string
  readonly sponsor: string | null
  readonly revision: number
  /** The digest of the latest revision, in hex. */
  readonly contentDigest: string
  /** The start of the digest, to compare by eye with what the command line shows. */
  readonly shortCode: string
  readonly paths: readonly string[]
  /** The total number of paths. `paths` lists only the first few. */
  readonly pathCount: number
  /** Log time: the cluster's clock, as recorded in the Raft log. */
  readonly openedAtMs: number
  readonly openedIndex: number
  /** The log index of the last event on this change. A client keeps the row with the higher index. */
  readonly updatedIndex: number
  /** The log index of the last comment, or 0. A comment does not move `updatedIndex`. */
  readonly commentedIndex: number
  readonly activatedIndex: number | null
  /** The log time at which the change was activated or, if later, closed. Null while it is open. */
  readonly decidedAtMs: number | null
  /** The progress of a staged rollout. Null if the change has no stages. */
  readonly rollout: RolloutRow | null
  /** The name of the standing approval that it uses. */
  readonly standing: string | null
  /** Set for a temporary change, unless it was rolled back, or closed before activation. */
  readonly end: EndView | null
  /** People whose latest decision is an approval that counts. */
  readonly approvedBy: readonly string[]
  readonly rejectedBy: readonly string[]
  /** The approvals that an open change still needs, and the people who could give each. */
  readonly missing: readonly { readonly group: string; readonly candidates: readonly string[] }[]
  /** Set for an active emergency change: who has ratified it (approved it afterwards), and what is missing. */
  readonly ratification: {
    readonly by: readonly string[]
    readonly missing: ListedChangeRow['missing']
    readonly isOverwritten?: true
    readonly retiresSecret?: true
  } | null
  /** The checks that an open change requires. */
  readonly checks: readonly CheckSummary[]
  /** The trials of an open change that have a result. Absent if there are none. */
  readonly trials?: readonly TrialSummary[]
  /** A summary of the risk report. Null while there is no report. */
  readonly risk: ListedRiskRow | null
  /** Set for an open change that gets no risk report for this reason. */
  readonly hasOnlySecrets?: true
  /** Why an open change is blocked, or why a closed one ended. Null if there is no such reason. */
  readonly reason: { readonly code: string; readonly message: string } | null
}

export interface RolloutRow extends RolloutSummary {
  /** The log time at which the stage ends. Null while that is unknown. */
  readonly untilMs: number | null
}

export interface ListedRiskRow {
  readonly tier: string
  readonly rating: Rating
  /** The most severe finding comes first. */
  readonly findings: readonly {
    readonly severity: string
    readonly ruleId: string
    readonly path: string | null
  }[]
  readonly findingCount: number
  /** Paths that cannot be rolled back. */
  readonly stays: readonly string[]
}

export function* changesView(
  now: () => ConfigReads,
  filter: ChangeFilter,
): Steps<Omit<ChangesView, 'revision'>> {
  const page = yield* changesPage(now, { ...filter, limit: filter.limit + 1 }, ({ changeId }) =>
    rowIfVisible(now(), changeId),
  )
  const rows = page.filter((row) => row !== undefined)
  const changes = rows.slice(0, filter.limit)
  return {
    changes,
    next: rows.length > changes.length ? (changes.at(-1)?.openedIndex ?? null) : null,
  }
}

/** Searches until the page is full or the request has examined `changesSearchedMax` changes. */
export function* searchInSteps(now: () => ConfigReads, search: ChangeSearch): Steps<FoundChanges> {
  const changeIds: string[] = []
  let behind = search.behind
  let searched = 0
  for (;;) {
    const limit = search.limit - changeIds.length
    const found = now().search({ ...search, limit, ...(behind && { behind }) })
    pushAll(changeIds, found.changeIds)
    searched += found.searched
    if (found.next === null) return { changeIds, next: null, searched }
    // The search stopped at a matching change for which the page has no room.
    if (found.searched === 0) return { changeIds, next: behind ?? null, searched }
    behind = found.next
    if (searched >= changesSearchedMax) return { changeIds, next: behind, searched }
    yield 0
  }
}

/** Returns a row for each of these changes that exists and that the reader may see. */
export function changeRows(
  now: () => ConfigReads,
  changeIds: readonly string[],
): Steps<readonly ListedChangeRow[]> {
  return rowsOf(now, changeIds, (changeId) => rowIfVisible(now(), changeId))
}

/** A restricted change is omitted without an error, as in every list, so that its existence is not revealed. */
function rowIfVisible(reads: ConfigReads, changeId: string): ListedChangeRow | undefined {
  const change = outlineIfVisible(reads, changeId)
  return change && changeRow(reads, change)
}

export function outlineIfVisible(reads: ConfigReads, changeId: string): ChangeOutline | undefined {
  try {
    return reads.outline(changeId)
  } catch (thrown) {
    const code = thrown instanceof CountersignError ? thrown.code : null
    if (code === 'TOKEN_NEEDED' || code === 'NOT_A_READER') return undefined
    throw thrown
  }
}

function changeRow(reads: ConfigReads, change: ChangeOutline): ListedChangeRow {
  const { review, explanation } = change
  const reason = explanation?.blocked[0] ?? change.closed?.reason
  return {
    changeId: change.changeId,
    kind: change.kind,
    state: change.state,
    title: change.title,
    difference: differenceOf(reads, change),
    author: change.author,
    sponsor: change.sponsor ?? null,
    revision: change.revision,
    contentDigest: change.contentDigest,
    shortCode: shortCode(change.contentDigest),
    paths: change.paths,
    pathCount: change.pathCount,
    openedAtMs: change.openedAt,
    openedIndex: change.openedIndex,
    updatedIndex: change.updatedIndex,
    commentedIndex: change.commentedIndex ?? 0,
    activatedIndex: change.activatedIndex ?? null,
    decidedAtMs: change.decidedAt ?? null,
    rollout: rolloutRow(change),
    standing: change.standing ?? null,
    end: change.end ?? null,
    approvedBy: change.approvedBy,
    rejectedBy: change.rejectedBy,
    missing: explanation === undefined ? [] : missingApprovals(explanation),
    ratification:
      review === undefined
        ? null
        : {
            by: review.floor.by,
            missing: missingApprovals(review),
            ...(review.isOverwritten === true && { isOverwritten: true }),
            ...(review.retiresSecret === true && { retiresSecret: true }),
          },
    checks: isOpen(change) ? (change.checks ?? []) : [],
    ...(isOpen(change) && change.trials && { trials: change.trials }),
    risk: riskRow(change),
    ...(change.hasOnlySecrets && { hasOnlySecrets: true }),
    reason: reason === undefined ? null : { code: reason.code, message: reason.message },
  }
}

function rolloutRow({ rollout }: ChangeOutline): RolloutRow | null {
  if (rollout === undefined) return null
  const { state, stage, stages, share } = rollout
  return { state, stage, stages, share, untilMs: rollout.until ?? null }
}

/** Omits the messages of findings, because they quote values, and the basis, which shows what nothing guards. */
function riskRow({ reports: [shown] }: ChangeOutline): ListedRiskRow | null {
  if (shown === undefined) return null
  const [part] = shown.detached
  const decoded = part === undefined ? null : decodeDetached(part)
  const report = decoded?.kind === 'ok' ? readReport(decoded.value) : null
  const findings = report?.findings ?? []
  return {
    tier: shown.tier,
    rating: ratingOf(shown.tier, report?.basis),
    findings: findings
      .slice(0, findingsShownMax)
      .map(({ severity, ruleId, path = null }) => ({ severity, ruleId, path })),
    findingCount: findings.length + (report?.omitted ?? 0),
    stays: report?.wayBack.stays.slice(0, pathsShownMax) ?? [],
  }
}

function missingApprovals({
  seats: requiredApprovals,
}: Pick<ChangeView['explanation'], 'seats'>): ListedChangeRow['missing'] {
  return requiredApprovals
    .filter((required) => required.filledBy === undefined)
    .map((required) => ({
      group: required.group,
      candidates: required.candidates.slice(0, candidatesShownMax),
    }))
}
