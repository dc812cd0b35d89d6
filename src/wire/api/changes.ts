import { isErrorCode } from '../../base/error-table.js'
import type { Refusal } from '../../base/errors.js'
import { decodeCanonical, encodeCanonical, type Json } from '../../core/signing/index.js'
import type {
  DiffView,
  PendingEnd,
  PreviewView,
  WaitingListed,
  WaitingRollout,
  TemporaryListed,
} from '../../domain/queries/index.js'
import type { MachineEvent } from '../../core/state-machine/index.js'
import { countersign, malformed } from '../protobuf.js'
import {
  change,
  changeSummary,
  explanation,
  relatedChange,
  rollback,
  timing,
} from './change-view.js'
import { entry } from './config.js'
import {
  answer,
  as,
  bytes,
  custom,
  flag,
  joined,
  list,
  message,
  number,
  optional,
  request,
  spread,
  text,
  texts,
  uint64,
  unary,
  word,
  type Converts,
  type ValueOf,
} from './message.js'
import { forecast } from './forecast.js'
import { refused } from './refusals.js'
import { changeStates, rules, signedMessage, liveContent } from './values.js'
import { standingApproval, temporaryFields } from './standing.js'

const v1 = countersign.v1
type V1StreamAnswer = countersign.v1.StreamSubmitResponse.$Properties
type V1Refusal = countersign.v1.Refusal.$Properties
type V1Transition = countersign.v1.PreviewedTransition.$Properties
type StateChanged = Extract<MachineEvent, { kind: 'stateChanged' }>

// ---- submit -----------------------------------------------------------------------------------

const accepted = {
  changeId: optional(text),
  revision: optional(uint64),
  state: optional(word(...changeStates)),
  index: uint64,
  activatedAt: optional(uint64),
  repeatedMessage: as('repeated', flag),
}
const acceptance = message(() => v1.SubmitResponse, accepted)
export type Accepted = ValueOf<typeof acceptance>

const submitRequest = request(() => v1.SubmitRequest, { message: spread(signedMessage) })
const submitResponse = answer(() => v1.SubmitResponse, accepted)

const submit = (method: string) => unary(`Changes/${method}`, submitRequest, submitResponse)

type SubmitResult =
  | { readonly kind: 'accepted'; readonly accepted: Accepted }
  | { readonly kind: 'refused'; readonly refusal: Refusal }

const submitResult = custom<SubmitResult, V1StreamAnswer>(
  (result) =>
    result.kind === 'accepted'
      ? { accepted: acceptance.toWire(result.accepted) }
      : { refused: refused.toWire(result.refusal) },
  (wire, name) => {
    if (wire?.accepted) {
      return { kind: 'accepted', accepted: acceptance.fromWire(wire.accepted, name) }
    }
    if (wire?.refused) return { kind: 'refused', refusal: refused.fromWire(wire.refused, name) }
    throw malformed('The answer on the stream has no result')
  },
)

const proposeStream = {
  ...unary(
    'Changes/ProposeStream',
    request(() => v1.StreamSubmitRequest, { number: uint64, message: signedMessage }),
    answer(() => v1.StreamSubmitResponse, { number: uint64, result: joined(submitResult) }),
  ),
  requestStream: true,
  responseStream: true,
}
export type NumberedMessage = ValueOf<(typeof proposeStream)['request']>
export type NumberedAnswer = ValueOf<(typeof proposeStream)['response']>

// ---- preview ----------------------------------------------------------------------------------

const diff = message(() => v1.DiffItem, {
  path: text,
  modRevision: uint64,
  before: optional(liveContent),
  after: optional(liveContent),
}) satisfies Converts<DiffView>

const transition = message(() => v1.PreviewedTransition, {
  changeId: text,
  from: word(...changeStates),
  to: word(...changeStates),
  code: custom<StateChanged['code'], string>(
    (code) => code ?? null,
    (wire) => (isErrorCode(wire ?? '') ? (wire as StateChanged['code']) : undefined),
  ),
  message: optional(text),
})

/** Only `stateChanged` events are sent. */
const transitions = custom<PreviewView['events'], V1Transition[]>(
  (events) => events.filter((event) => event.kind === 'stateChanged').map(transition.toWire),
  (wire, name) =>
    (wire ?? []).map((each) => ({ kind: 'stateChanged', ...transition.fromWire(each, name) })),
)

const result = custom<PreviewView['result'], V1Refusal>(
  (value) => (value.kind === 'refused' ? refused.toWire(value.refusal) : null),
  (wire, name) =>
    wire ? { kind: 'refused', refusal: refused.fromWire(wire, name) } : { kind: 'accepted' },
)

const previewFields = {
  refused: as('result', result),
  rulesJson: as('rules', rules),
  rulesDigest: text,
  explanation: optional(explanation),
  wayBack: optional(rollback),
  transitions: as('events', transitions),
  warnings: optional(list(text)),
  timing: optional(timing),
  arrival: optional(list(text)),
  forecast: optional(forecast),
}

const preview = message(() => v1.PreviewResponse, {
  ...previewFields,
  diff: list(diff),
}) satisfies Converts<PreviewView>

/** Encodes a part of a preview's answer. Its values can be megabytes, which is too much for one time slice. */
export const previewDiff = answer(() => v1.PreviewResponse, { diff: list(diff) })

const risk = custom<Json | null, Uint8Array>(
  (report) => (report === null ? null : encodeCanonical(report)),
  (wire) => {
    if (!wire?.length) return null
    const decoded = decodeCanonical(wire)
    if (decoded.kind === 'ok') return decoded.value
    throw malformed('The risk report is not canonical JSON.')
  },
)

// ---- the service ------------------------------------------------------------------------------

const listRequest = request(() => v1.ListChangesRequest, {
  /** Empty means all states. The server validates them. */
  states: texts,
  prefix: text,
  author: text,
  /** 0 means the server's default. */
  limit: number,
  /** 0 starts at the newest change. */
  before: uint64,
  local: flag,
  idPrefix: text,
  withDifference: optional(flag),
})
export type ListChangesRequest = ValueOf<typeof listRequest>

const waitingChange = message(() => v1.WaitingChange, {
  summary: spread(changeSummary),
  needs: word('approval', 'activation', 'ratification', 'answer', 'check', 'time'),
  due: optional(
    message(() => v1.Due, { what: word('expires', 'reverts', 'opens', 'closes'), atMs: uint64 }),
  ),
  isUrgent: flag,
  rejectedBy: texts,
  askedBy: texts,
}) satisfies Converts<WaitingListed>

const waitingRollout = message(() => v1.WaitingRollout, {
  summary: spread(changeSummary),
  needs: word('rollback', 'pause', 'resume', 'waiver'),
}) satisfies Converts<WaitingRollout>

const temporaryChange = message(() => v1.TemporaryChange, {
  summary: spread(changeSummary),
  ...temporaryFields,
}) satisfies Converts<TemporaryListed>

const pendingEnd = message(() => v1.PendingEnd, {
  changeId: text,
  until: optional(uint64),
  returns: list(message(() => v1.ReturningWrite, { path: text, revision: uint64 })),
}) satisfies Converts<PendingEnd>

const review = answer(() => v1.GetReviewResponse, {
  change: optional(change),
  revision: uint64,
  entries: list(entry),
  unsetPaths: texts,
  openOfAuthor: list(changeSummary),
  receipts: list(message(() => v1.ChangeReceipt, { changeId: text, receipt: bytes })),
})
export type Review = ReturnType<typeof review.decode>

export const changesMethods = {
  propose: submit('Propose'),
  proposeStream,
  decide: submit('Decide'),
  comment: submit('Comment'),
  withdraw: submit('Withdraw'),
  activate: submit('Activate'),
  rollback: submit('Rollback'),
  stage: submit('Stage'),
  acknowledge: submit('Acknowledge'),
  attachRisk: submit('AttachRisk'),
  reportCheck: submit('ReportCheck'),
  get: unary(
    'Changes/Get',
    request(() => v1.GetChangeRequest, {
      changeId: text,
      local: flag,
      /** The person who asks; empty if anonymous. */
      asker: text,
    }),
    answer(() => v1.GetChangeResponse, { change, revision: uint64 }),
  ),
  getReview: unary(
    'Changes/GetReview',
    request(() => v1.GetReviewRequest, { idPrefix: text, asker: text, withReceipts: flag }),
    review,
  ),
  list: unary(
    'Changes/List',
    listRequest,
    answer(() => v1.ListChangesResponse, {
      changes: list(changeSummary),
      revision: uint64,
      /** 0 on the last page. */
      next: uint64,
    }),
  ),
  listWaiting: unary(
    'Changes/ListWaiting',
    request(() => v1.ListWaitingRequest, { person: text, limit: number, local: flag }),
    answer(() => v1.ListWaitingResponse, {
      changes: list(waitingChange),
      count: number,
      others: number,
      pendingKeys: texts,
      rollouts: optional(list(waitingRollout)),
      revision: uint64,
    }),
  ),
  listRelated: unary(
    'Changes/ListRelated',
    request(() => v1.ListRelatedRequest, { changeId: text, path: text, local: flag }),
    answer(() => v1.ListRelatedResponse, { related: list(relatedChange), revision: uint64 }),
  ),
  listStanding: unary(
    'Changes/ListStanding',
    request(() => v1.ListStandingRequest, { local: flag, endsUnder: optional(text) }),
    answer(() => v1.ListStandingResponse, {
      approvals: list(standingApproval),
      temporary: list(temporaryChange),
      ends: list(pendingEnd),
      revision: uint64,
    }),
  ),
  preview: unary(
    'Changes/Preview',
    submitRequest,
    answer(() => v1.PreviewResponse, {
      preview: joined(preview),
      /** The risk report that a proposal would get (docs/reference/risk.md). */
      riskJson: as('risk', risk),
      revision: uint64,
    }),
  ),
}

/** The same call for a caller that shows no diff, and so need not decode its values. */
export const previewWithoutDiff = unary(
  'Changes/Preview',
  submitRequest,
  answer(() => v1.PreviewResponse, {
    preview: joined(message(() => v1.PreviewResponse, previewFields)),
    riskJson: as('risk', risk),
    revision: uint64,
  }),
)
