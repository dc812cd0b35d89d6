import {
  isOpen,
  limits,
  type Id,
  type Ms,
  type EffectiveRule,
} from '../../../core/approval/index.js'
import { definedFields } from '../../../base/defined-fields.js'
import { compareCodeUnits } from '../../../core/signing/index.js'
import type { ReadContext } from '../../../core/state-machine/apply-context.js'
import {
  eligible,
  evaluateApprovals,
  whyDecisionFails,
  type Approvals,
} from '../../../core/state-machine/counted-approvals.js'
import {
  evaluateRatifications,
  mayRatify,
  ratifyingBinding,
  whyNoRatification,
} from '../../../core/state-machine/emergency.js'
import type { CountedApproval } from '../../../core/state-machine/events.js'
import type { Activation } from '../../../core/state-machine/events.js'
import { deadlineOf } from '../../../core/state-machine/guard.js'
import { lastUsedSeq } from '../../../core/state-machine/replay-protection.js'
import { findUnsettledOver } from '../../../core/state-machine/rollback/lapse.js'
import { findTemporaryBefore, stillRestsOn } from '../../../core/state-machine/rollback/rests-on.js'
import {
  evaluateWaiver,
  isWaivable,
  waivingRules,
} from '../../../core/state-machine/stages/waiver.js'
import { isRollingOut, isUnderReview } from '../../../core/state-machine/state/change-index.js'
import {
  isAction,
  type ChangeRow,
  type DecisionRow,
  type Salted,
} from '../../../core/state-machine/state/records.js'
import type { State } from '../../../core/state-machine/state/state.js'
import { hasOnlySecrets } from '../../risk/index.js'
import { cachedExcerpts } from '../excerpts.js'
import type {
  ActionView,
  ChangeSummary,
  ChangeView,
  DecisionView,
  Milestones,
  ReviewSummary,
  ReviewView,
  RevisionView,
  RiskReportView,
  WaitingReview,
} from '../views.js'
import { checkMilestones, trialMilestones, checkViews, skippedChecks } from './checks-view.js'
import { commentViews } from './conversation.js'
import { explain, requiredApprovalViews } from './explain.js'
import { rollbackView } from './rollback-view.js'
import { rolloutSummary, rolloutView } from './rollout-view.js'
import { warnOfSideEffects } from './side-effects.js'
import { sourceViews } from './sources.js'
import { endView, temporaryFacts } from '../standing/end-view.js'
import { standingWrittenIn } from '../standing/standing-view.js'
import { trialSummaries, trialViews } from './trials-view.js'

export function summaryOf(context: ReadContext, change: ChangeRow): ChangeSummary {
  const activation = context.state.activationOf(change)
  const review = reviewSummary(context.state, change)
  const rollout = rolloutSummary(context, change)
  const checks = checkViews(context, change).map(({ name, state }) => ({ name, state }))
  const trials = trialSummaries(context, change)
  return {
    changeId: change.changeId,
    kind: change.kind,
    state: change.state,
    title: change.title,
    author: change.author,
    ...definedFields({ sponsor: change.sponsor }),
    revision: change.revision,
    contentDigest: change.contentDigest,
    paths: change.paths,
    openedAt: change.openedAt,
    openedIndex: change.openedIndex,
    updatedIndex: change.updatedIndex,
    ...definedFields({ commentedIndex: change.commentedIndex }),
    approvals: isOpen(change)
      ? evaluateApprovals(context, change).floor.have
      : (activation?.counted.length ?? 0),
    ...(activation !== undefined && { activatedIndex: activation.index }),
    ...definedFields({ review, rollout, standing: change.standing, end: endView(context, change) }),
    ...(checks.length > 0 && { checks }),
    ...(trials.length > 0 && { trials }),
  }
}

/** Cheap enough to call for many changes. */
export function milestonesOf(context: ReadContext, change: ChangeRow): Milestones {
  const { approvedAt, closed } = change
  const activation = context.state.activationOf(change)
  const expiresAt = isOpen(change) ? deadlineOf(change) : undefined
  return {
    ...(approvedAt !== undefined && { approvedAt }),
    ...(activation && { activatedAt: activation.at }),
    ...(closed && { closedAt: closed.at }),
    ...(expiresAt !== undefined && { expiresAt }),
    ...checkMilestones(context, change),
    ...trialMilestones(context, change),
  }
}

/** What a row in a list needs. `paths` has only the first few, and `reports` only the one to show. */
export interface ChangeOutline
  extends
    Omit<ChangeSummary, 'review' | 'rollout'>,
    Pick<ChangeView, 'reports' | 'closed' | 'review' | 'rollout'> {
  readonly pathCount: number
  readonly decidedAt?: Ms
  /** The people whose approvals were counted at activation or, before it, whose approvals count now. */
  readonly approvedBy: readonly Id[]
  /** The people whose latest decision is a rejection. */
  readonly rejectedBy: readonly Id[]
  /** Set while the change is open. */
  readonly explanation?: ChangeView['explanation']
  /** Set for an open change that gets no risk report for this reason. */
  readonly hasOnlySecrets?: true
}

/** Enough to recognise a change. */
export const pathsShownMax = 20

export const findOutline = cachedExcerpts({
  table: ({ changes }) => changes,
  make: outlineOf,
  isLive: (change) => isOpen(change) || isUnderReview(change) || isRollingOut(change),
  extraBytes: ({ reports, paths }) => paths.join().length + (reports[0]?.detached[0]?.length ?? 0),
})

/** Unlike the full view, it neither decodes the body of a decided change nor matches rules against its paths. */
function outlineOf(context: ReadContext, change: ChangeRow): ChangeOutline {
  const { review: _review, rollout: _rollout, ...summary } = summaryOf(context, change)
  const { paths, closed } = change
  const activation = context.state.activationOf(change)
  const decisions = decisionViews(context, change)
  const approvals =
    activation?.counted ??
    decisions.filter(({ decision, counts }) => decision === 'approve' && counts)
  const latest = new Map<Id, DecisionView>()
  for (const one of decisions) {
    if (one.seq > (latest.get(one.person)?.seq ?? -1)) latest.set(one.person, one)
  }
  const reports = reportViews(context, change).filter(
    ({ revision }) => revision === change.revision,
  )
  const shown = reports.find(({ counts }) => counts) ?? reports.at(-1)
  return {
    ...summary,
    paths: paths.slice(0, pathsShownMax),
    pathCount: paths.length,
    approvedBy: [...new Set(approvals.map(({ person }) => person))],
    rejectedBy: [...latest.keys()].filter((person) => latest.get(person)?.decision === 'reject'),
    reports: shown === undefined ? [] : [shown],
    ...(isOpen(change) && hasOnlySecrets(context.reader.body(change)) && { hasOnlySecrets: true }),
    ...definedFields({
      closed,
      decidedAt: (closed ?? activation)?.at,
      review: reviewView(context, change),
      rollout: change.rollout && rolloutView(context, change),
      explanation: isOpen(change) ? explain(context, change) : undefined,
    }),
  }
}

/** `requester` is the person for whom `nextSeq` is computed. */
export function changeView(
  context: ReadContext,
  change: ChangeRow,
  requester: Id | undefined,
  revisions: 'all' | 'latest' = 'all',
  nowMs: Ms = context.state.logTime,
): ChangeView {
  const { rules, digest, terms, tier } = context.reader.binding(change)
  const activation = context.state.activationOf(change)
  const { openDeadline, useDeadline, approvedAt, closed, changeId } = change
  const { lifeDeadline } = change
  const rollback = rollbackView(context, change)
  const review = reviewView(context, change)
  const rollout = rolloutView(context, change)
  const lastSeq =
    requester === undefined ? undefined : lastUsedSeq(context.state, changeId, requester)
  const shown = revisionViews(context, change, revisions === 'all' ? 1 : change.revision)
  const revokedSigners = findRevokedSigners(context, change, shown)
  const sources = sourceViews(context, change)
  const comments = commentViews(context, change)
  const checks = [...checkViews(context, change), ...skippedChecks(context, change)]
  const trials = trialViews(context, change)
  const {
    review: _review,
    rollout: _rollout,
    checks: _checks,
    trials: _trials,
    ...summary
  } = summaryOf(context, change)
  return withinBudget({
    ...summary,
    rulesDigest: digest,
    rules,
    riskDigest: change.risk?.digest ?? 'none',
    tier: activation?.tier ?? (terms.asksRisk ? tier : 'none'),
    reports: reportViews(context, change),
    revisions: shown,
    decisions: decisionViews(context, change),
    actions: context.state.decisionIndex.of(changeId).flatMap(actionView),
    ...(comments.length > 0 && { comments }),
    ...(openDeadline !== undefined && {
      openDeadline: Math.min(openDeadline, lifeDeadline ?? openDeadline),
    }),
    ...(useDeadline !== undefined && {
      useDeadline: Math.min(useDeadline, lifeDeadline ?? useDeadline),
    }),
    ...definedFields({ approvedAt, closed }),
    ...(activation !== undefined && { activation: shownActivation(activation) }),
    explanation: explain(context, change),
    ...definedFields({ wayBack: rollback, review, rollout, waiver: waiverView(context, change) }),
    ...(checks.length > 0 && { checks }),
    ...(trials.length > 0 && { trials }),
    ...(sources.length > 0 && { sources }),
    ...(revokedSigners.length > 0 && { revokedSigners }),
    ...temporaryFacts(context, change),
    ...definedFields({ standingApproval: standingWrittenIn(context, change, nowMs) }),
    ...warnOfSideEffects(context, change),
    nextSeq: (lastSeq ?? 0) + 1,
    ...(change.challenge && { challenge: change.challenge }),
  })
}

/**
 * Drops the detached parts of old comments, reports and revisions when they are too large together, so that flooding
 * cannot make a change unreadable. What an approver signs is always complete, and so is every signed body.
 */
function withinBudget(view: ChangeView): ChangeView {
  let left: number = limits.changeHistoryBytesMax
  const fit = <Row extends Pick<RevisionView, 'detached'>>(
    rows: readonly Row[],
    isNeeded: (row: Row) => boolean = () => false,
  ): Row[] =>
    rows
      .toReversed()
      .map((row) => {
        if (isNeeded(row)) return row
        const bytes = row.detached.reduce((sum, part) => sum + part.length, 0)
        if (bytes > left) return { ...row, detached: [] }
        left -= bytes
        return row
      })
      .reverse()
  return {
    ...view,
    decisions: fit(view.decisions),
    actions: fit(view.actions),
    ...(view.comments && { comments: fit(view.comments) }),
    ...(view.checks && {
      checks: view.checks.map((check) => ({ ...check, results: fit(check.results) })),
    }),
    ...(view.trials && {
      trials: view.trials.map((trial) => ({ ...trial, results: fit(trial.results) })),
    }),
    revisions: fit(view.revisions, ({ superseded }) => !superseded),
    reports: fit(view.reports, ({ counts }) => counts),
  }
}

/** The grant and the checks have views of their own, the rules say whose reports count, and the receipt has the seed. */
function shownActivation({
  seed: _seed,
  grant: _grant,
  checks: _checks,
  reports: _reports,
  salt: _salt,
  ...activation
}: Activation & Salted): Activation {
  return activation
}

export function revisionViews(
  context: ReadContext,
  change: ChangeRow,
  from: number,
): readonly RevisionView[] {
  const views: RevisionView[] = []
  for (let revision = from; revision <= change.revision; revision++) {
    const row = context.reader.revision(change.changeId, revision)
    const { contentDigest, author, index, at, envelope, detached } = row
    const superseded = revision < change.revision
    views.push({ revision, contentDigest, author, index, at, superseded, envelope, detached })
  }
  return views
}

function findRevokedSigners(
  context: ReadContext,
  change: ChangeRow,
  revisions: readonly RevisionView[],
): readonly Id[] {
  if (!isOpen(change) && !isUnderReview(change)) return []
  const revoked = revisions.filter(
    ({ envelope }) => context.state.governance.key(envelope.keyId)?.status === 'revoked',
  )
  return [...new Set(revoked.map(({ author }) => author))]
}

function reportViews({ state }: ReadContext, change: ChangeRow): readonly RiskReportView[] {
  return state.riskIndex.of(change.changeId).map((row) => {
    const { person, revision, tier, index, at, messageDigest, envelope, detached } = row
    const counts = messageDigest === change.risk?.digest
    return { person, revision, tier, index, at, messageDigest, envelope, detached, counts }
  })
}

function actionView(row: DecisionRow): readonly ActionView[] {
  const { word: action, person, index, at, envelope, detached } = row
  return isAction(action) ? [{ person, action, index, at, envelope, detached }] : []
}

function decisionViews(context: ReadContext, change: ChangeRow): readonly DecisionView[] {
  const rows = context.state.decisionIndex.of(change.changeId)
  return rows.flatMap((row) => decisionView(context, change, row))
}

/** Returns nothing for an action, which is not a decision about the content. */
function decisionView(
  context: ReadContext,
  change: ChangeRow,
  row: DecisionRow,
): readonly DecisionView[] {
  const { word, person, revision, seq, index, at, messageDigest, envelope, detached } = row
  if (isAction(word)) return []
  const isLive = isOpen(change) || (word === 'ratify' && isUnderReview(change))
  const whyNotCounted = word === 'ratify' ? whyNoRatification : whyDecisionFails
  const whyNot = isLive ? whyNotCounted(context, change, row) : null
  const counted = [context.state.activationOf(change)?.counted, ratifiersOf(change)]
  const counts = isLive
    ? whyNot === null
    : counted.some((by) => by?.some((one) => one.messageDigest === messageDigest) === true)
  return [
    {
      person,
      decision: word,
      revision,
      seq,
      index,
      at,
      messageDigest,
      envelope,
      detached,
      counts,
      ...(whyNot !== null && { whyNot }),
    },
  ]
}

function ratifiersOf({ review }: ChangeRow): readonly CountedApproval[] {
  const { by = [], others = [] } = review?.ratified ?? {}
  return [...by, ...others]
}

/** Returns undefined except for an activated emergency change that was not rolled back before its ratification. */
function reviewSummary(state: State, change: ChangeRow): ReviewSummary | undefined {
  const { review } = change
  if (review === undefined) return undefined
  const until = review.until === undefined ? {} : { until: review.until }
  if (review.ratified !== undefined) return { state: 'ratified', ...until }
  if (!isUnderReview(change)) return undefined
  if (review.overdue !== undefined) return { state: 'overdue', ...until }
  if (review.retiresSecret) return { state: 'open', ...until, retiresSecret: true }
  return { state: 'open', ...until, ...(isOverwritten(state, change) && { isOverwritten: true }) }
}

/** Each path costs reads from the disk, at every status of the node. */
const overwrittenPathsMax = 16

/** A value under a rollout, another emergency or a temporary change may return, and then lapse. */
function isOverwritten(state: State, change: ChangeRow): boolean {
  if (change.paths.length > overwrittenPathsMax) return false
  const activation = state.activationOf(change)
  return (
    activation !== undefined &&
    change.paths.every(
      (path) =>
        !stillRestsOn(state, activation, path) &&
        findTemporaryBefore(state, path, Infinity) === undefined,
    ) &&
    findUnsettledOver(state, change).length === 0
  )
}

function reviewView(context: ReadContext, change: ChangeRow): ReviewView | undefined {
  const summary = reviewSummary(context.state, change)
  if (summary === undefined) return undefined
  const { ratified, overdue } = change.review ?? {}
  if (ratified !== undefined) {
    const by = ratifiersOf(change).map(({ person }) => person)
    const minimum = { need: by.length, have: by.length, by }
    return { ...summary, why: '', seats: [], floor: minimum }
  }
  const found: Approvals = evaluateRatifications(context, change)
  const candidates = mayRatify(context, change, found)
  return {
    ...summary,
    why: overdue?.message ?? '',
    seats: requiredApprovalViews(context, ratifyingBinding(context, change), found, candidates),
    floor: found.floor,
  }
}

function waiverView(context: ReadContext, change: ChangeRow): ChangeView['waiver'] {
  if (!isRollingOut(change) || !isWaivable(context, change)) return undefined
  const binding = waivingRules(context, change)
  const quorum = evaluateWaiver(context, change)
  const { floor: minimum } = quorum
  const candidates = eligible(context, change, binding).filter((one) => !minimum.by.includes(one))
  return {
    seats: requiredApprovalViews(context, binding, quorum, candidates),
    floor: minimum,
    candidates,
  }
}

/** A node's status lists at most this many. `countersign changes` lists all. */
const shownMax = 100

/** Returns the pending reviews by deadline, so overdue ones come first. */
export function waitingReviews(state: State): readonly WaitingReview[] {
  const { changeIndex, changes } = state
  const waiting = [...changeIndex.underReview].flatMap((changeId): readonly WaitingReview[] => {
    const change = changes.get(changeId)
    const review = change && reviewSummary(state, change)
    return review === undefined ? [] : [{ changeId, title: change?.title ?? '', ...review }]
  })
  const end = ({ until = Infinity }: WaitingReview): number => until
  return waiting
    .sort((a, b) => end(a) - end(b) || (a.changeId < b.changeId ? -1 : 1))
    .slice(0, shownMax)
}

/** Returns the channels that the rules of a change name in `notify`, sorted. */
export function channelsOf(rules: readonly EffectiveRule[]): readonly Id[] {
  return [...new Set(rules.flatMap(({ rule }) => rule.notify ?? []))].sort(compareCodeUnits)
}
