/** Standing approvals, and the ends of temporary changes. */
import type { StandingApproval } from '../../core/approval/index.js'
import type { EndView, StandingView } from '../../domain/queries/index.js'
import { asJson, encodeCanonical } from '../../core/signing/index.js'
import { countersign } from '../protobuf.js'
import {
  as,
  custom,
  list,
  message,
  named,
  number,
  optional,
  present,
  text,
  texts,
  uint64,
  word,
  type Converts,
} from './message.js'
import { jsonFrom } from './values.js'

const v1 = countersign.v1

/** The client checks its form. */
const document = custom<StandingApproval, Uint8Array>(
  (value) => encodeCanonical(asJson(value)),
  (wire, name) => jsonFrom(present(wire, name), name) as unknown as StandingApproval,
)

export const standingState = named(
  'standing.state',
  word('in-force', 'used-up', 'frozen', 'suspended', 'expired', 'ended', 'restored', 'quorum-lost'),
)

export const standingApproval = message(() => v1.StandingApproval, {
  name: text,
  changeId: text,
  documentJson: as('document', document),
  state: standingState,
  why: text,
  suspended: optional(
    message(() => v1.Suspension, {
      at: uint64,
      why: word('person', 'rollback', 'incident'),
      by: optional(text),
      changeId: optional(text),
    }),
  ),
  usesLeft: number,
  approvers: texts,
  people: texts,
  maySuspend: texts,
}) satisfies Converts<StandingView>

export const end = message(() => v1.End, {
  state: named('end.state', word('planned', 'running', 'ended', 'extended')),
  forMs: uint64,
  until: optional(uint64),
  endedAt: optional(uint64),
  by: optional(list(text)),
  extendedBy: optional(text),
  kept: optional(message(() => v1.KeptValues, { paths: texts, why: text })),
}) satisfies Converts<EndView>

export const temporaryFields = { holds: optional(list(text)), mayEnd: optional(list(text)) }
