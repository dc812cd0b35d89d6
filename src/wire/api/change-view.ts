import { isErrorCode, type ErrorCode } from '../../base/error-table.js'
import type {
  ActionView,
  ChangeListed,
  ChangeSummary,
  ChangeView,
  RelatedChange,
  CommentView,
  DecisionView,
  Explanation,
  ReviewSummary,
  ReviewView,
  RevisionView,
  RiskReportView,
  RollbackView,
  RequiredApprovalView,
  TimingView,
  TrialSummary,
  TrialView,
  WaitingReview,
} from '../../domain/queries/index.js'
import type { CheckSummary, CheckView, Activation } from '../../core/state-machine/index.js'
import { countersign } from '../protobuf.js'
import {
  as,
  custom,
  explicit,
  flag,
  joined,
  list,
  message,
  named,
  number,
  optional,
  spread,
  text,
  texts,
  uint64,
  word,
  type Converts,
} from './message.js'
import { forecast } from './forecast.js'
import { simulation } from './simulations.js'
import { promotionSource, rollout, rolloutSummary } from './rollout.js'
import { refused } from './refusals.js'
import { changeStates, rules, signedMessage } from './values.js'
import { end, standingApproval, temporaryFields } from './standing.js'

const v1 = countersign.v1
type V1Summary = countersign.v1.ChangeSummary.$Properties
type V1Explanation = countersign.v1.Explanation.$Properties

const tier = word('low', 'medium', 'high')
const tierOrNone = word('low', 'medium', 'high', 'none')

const requiredApproval = message(() => v1.Seat, {
  policy: text,
  rule: text,
  line: number,
  group: text,
  filledBy: optional(text),
  candidates: texts,
}) satisfies Converts<RequiredApprovalView>

const minimumFields = {
  floorNeed: as('need', number),
  floorHave: as('have', number),
  floorBy: as('by', texts),
}

const waiver = message(() => v1.Waiver, {
  seats: list(requiredApproval),
  floor: joined(message(() => v1.Waiver, minimumFields)),
  candidates: texts,
})

// ---- emergencies ------------------------------------------------------------------------------

const reviewState = {
  state: named('review.state', word('open', 'overdue', 'ratified')),
  until: optional(uint64),
  isOverwritten: optional(flag),
  retiresSecret: optional(flag),
}

const reviewSummary = message(() => v1.Review, reviewState) satisfies Converts<ReviewSummary>

const review = message(() => v1.Review, {
  ...reviewState,
  why: text,
  seats: list(requiredApproval),
  floor: joined(message(() => v1.Review, minimumFields)),
}) satisfies Converts<ReviewView>

export const waitingReview = message(() => v1.WaitingReview, {
  changeId: text,
  title: text,
  ...reviewState,
}) satisfies Converts<WaitingReview>

// ---- signed messages --------------------------------------------------------------------------

const revision = message(() => v1.Revision, {
  revision: number,
  contentDigest: text,
  author: text,
  index: uint64,
  at: uint64,
  superseded: flag,
  message: spread(signedMessage),
}) satisfies Converts<RevisionView>

const report = message(() => v1.RiskReport, {
  person: text,
  revision: number,
  tier,
  index: uint64,
  at: uint64,
  messageDigest: text,
  message: spread(signedMessage),
  counts: flag,
}) satisfies Converts<RiskReportView>

const decision = message(() => v1.Decision, {
  person: text,
  decision: word('approve', 'reject', 'revoke', 'ratify'),
  revision: number,
  seq: uint64,
  index: uint64,
  at: uint64,
  messageDigest: text,
  message: spread(signedMessage),
  counts: flag,
  whyNot: optional(refused),
}) satisfies Converts<DecisionView>

const action = message(() => v1.Action, {
  person: text,
  action: word('withdraw', 'activate', 'rollback', 'pause', 'resume'),
  index: uint64,
  at: uint64,
  message: spread(signedMessage),
}) satisfies Converts<ActionView>

const comment = message(() => v1.SignedComment, {
  person: text,
  revision: number,
  path: optional(text),
  seq: uint64,
  index: uint64,
  at: uint64,
  message: spread(signedMessage),
  unanswered: flag,
}) satisfies Converts<CommentView>

// ---- checks -----------------------------------------------------------------------------------

const checkState = {
  name: text,
  state: named('check.state', word('passed', 'failed', 'outdated', 'missing', 'skipped')),
}

const checkSummary = message(() => v1.Check, checkState) satisfies Converts<CheckSummary>

const checkResults = list(
  message(() => v1.CheckResult, {
    person: text,
    outcome: word('pass', 'fail', 'inconclusive'),
    program: optional(text),
    awaits: optional(texts),
    interim: optional(flag),
    attempt: number,
    basedOn: uint64,
    reads: texts,
    index: uint64,
    at: uint64,
    messageDigest: text,
    message: spread(signedMessage),
    counts: flag,
    outdatedIndex: optional(uint64),
    whyNot: optional(refused),
  }),
)

const check = message(() => v1.Check, {
  ...checkState,
  by: texts,
  results: checkResults,
}) satisfies Converts<CheckView>

const trialState = {
  service: text,
  state: named('trial.state', word('passed', 'failed', 'inconclusive', 'outdated', 'missing')),
  isInterim: optional(flag),
}

const trialSummary = message(() => v1.Trial, trialState) satisfies Converts<TrialSummary>

const trial = message(() => v1.Trial, {
  ...trialState,
  required: flag,
  results: checkResults,
  runner: optional(word('ready', 'no-isolation', 'no-key')),
  awaited: optional(texts),
  isUnreadable: optional(flag),
}) satisfies Converts<TrialView>

// ---- outcome ----------------------------------------------------------------------------------

const closed = message(() => v1.Closed, { at: uint64, index: uint64, reason: optional(refused) })

const activation = message(() => v1.Activation, {
  changeId: text,
  revision: number,
  contentDigest: text,
  index: uint64,
  at: uint64,
  // Only the modes of changes. Other activations have no ChangeView.
  mode: word<Activation['mode']>('auto', 'manual', 'tick', 'rollback'),
  rulesDigest: text,
  riskDigest: text,
  tier: tierOrNone,
  weakening: word('yes', 'no'),
  counted: list(
    message(() => v1.CountedApproval, {
      person: text,
      keyId: text,
      messageDigest: text,
      seats: list(message(() => v1.SeatReference, { policy: text, rule: text, line: number })),
    }),
  ),
  written: list(
    message(() => v1.ActivatedPath, {
      path: text,
      modRevision: uint64,
      previousModRevision: uint64,
    }),
  ),
  standing: optional(text),
}) satisfies Converts<Activation>

const next = message(() => v1.Explanation, {
  nextAt: as('at', uint64),
  nextWhat: as('what', word('opens', 'expires', 'activates', 'advances')),
})

export const explanation = message(() => v1.Explanation, {
  blocked: list(refused),
  seats: list(requiredApproval),
  floor: joined(message(() => v1.Explanation, minimumFields)),
  mayWithdraw: texts,
  hasNoVeto: optional(text),
  next: joined(
    custom<Explanation['next'], V1Explanation>(
      (value) => (value ? next.toWire(value) : null),
      (wire, name) => (wire?.nextWhat ? next.fromWire(wire, name) : undefined),
    ),
  ),
}) satisfies Converts<Explanation>

/** As in a refusal, a code of a later version reads as INTERNAL. */
const errorCode = custom<ErrorCode, string>(
  (code) => code,
  (wire) => (wire != null && isErrorCode(wire) ? wire : 'INTERNAL'),
)

export const rollback = message(() => v1.WayBack, {
  state: named('way_back.state', word('none', 'planned', 'open', 'closed')),
  why: text,
  code: optional(errorCode),
  steps: list(
    message(() => v1.WayBackStep, {
      path: text,
      does: named('way_back.does', word('restores', 'deletes', 'writes')),
      skipsTo: explicit(uint64),
    }),
  ),
  stays: texts,
  by: list(
    message(() => v1.GrantRule, {
      policy: text,
      rule: text,
      lines: list(message(() => v1.GrantLine, { count: number, group: text })),
    }),
  ),
  people: texts,
  asked: texts,
  triggers: texts,
  forMs: uint64,
  until: optional(uint64),
  first: texts,
  closes: optional(list(text)),
  suspends: optional(list(text)),
  overwrites: optional(list(text)),
  expectedMs: named('expected_ms', explicit(uint64)),
}) satisfies Converts<RollbackView>

// ---- the change -------------------------------------------------------------------------------

export const changeSummary = message(() => v1.ChangeSummary, {
  changeId: text,
  kind: word(
    ...(['config', 'policy', 'identity', 'schema'] as const),
    ...(['node', 'freeze', 'rollback', 'emergency'] as const),
  ),
  state: word(...changeStates),
  title: text,
  author: text,
  sponsor: optional(text),
  revision: number,
  contentDigest: text,
  paths: texts,
  openedAt: uint64,
  openedIndex: uint64,
  updatedIndex: uint64,
  commentedIndex: optional(uint64),
  approvals: number,
  activatedIndex: optional(uint64),
  review: optional(reviewSummary),
  rollout: optional(rolloutSummary),
  checks: optional(list(checkSummary)),
  trials: optional(list(trialSummary)),
  difference: optional(text),
  standing: optional(text),
  end: optional(end),
}) satisfies Converts<ChangeListed>

export const relatedChange = message(() => v1.RelatedChange, {
  relation: text,
  changeId: text,
  title: text,
  state: word(...changeStates),
  author: text,
  openedAt: uint64,
  paths: texts,
  hasMorePaths: flag,
}) satisfies Converts<RelatedChange>

/** The summary without review, rollout, checks and trials, which the full change carries in more detail. */
const ownSummary = custom<
  Omit<ChangeSummary, 'review' | 'rollout' | 'checks' | 'trials'>,
  V1Summary
>(changeSummary.toWire, (wire, name) => {
  const {
    review: _review,
    rollout: _rollout,
    checks: _checks,
    trials: _trials,
    ...own
  } = changeSummary.fromWire(wire, name)
  return own
})

export const timing = message(() => v1.Timing, {
  notes: list(text),
  warnings: list(text),
  refusal: optional(refused),
}) satisfies Converts<TimingView>

export const change = message(() => v1.Change, {
  summary: spread(ownSummary),
  rulesDigest: text,
  rulesJson: as('rules', rules),
  riskDigest: text,
  tier: tierOrNone,
  reports: list(report),
  revisions: list(revision),
  decisions: list(decision),
  actions: list(action),
  comments: optional(list(comment)),
  openDeadline: optional(uint64),
  useDeadline: optional(uint64),
  approvedAt: optional(uint64),
  closed: optional(closed),
  activation: optional(activation),
  explanation,
  wayBack: optional(rollback),
  review: optional(review),
  rollout: optional(rollout),
  checks: optional(list(check)),
  trials: optional(list(trial)),
  sources: optional(list(promotionSource)),
  revokedSigners: optional(list(text)),
  waiver: optional(waiver),
  warnings: optional(list(text)),
  timing: optional(timing),
  arrival: optional(list(text)),
  forecast: optional(forecast),
  simulations: optional(list(simulation)),
  nextSeq: uint64,
  challenge: optional(message(() => v1.Challenge, { size: uint64, root: text })),
  ...temporaryFields,
  standingApproval: optional(standingApproval),
}) satisfies Converts<ChangeView>
