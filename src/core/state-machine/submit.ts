/**
 * Runs checks 7 and later of a signed message (docs/reference/approval-model.md) in order, and returns the first
 * failure. The sender is authenticated by now, so a refusal is recorded, and the same bytes get the same answer again.
 */
import { predates } from '../approval/bodies/features.js'
import type { KeyUse } from '../approval/documents/types.js'
import type { AckBody } from '../approval/types.js'
import { refusal, type Refusal } from '../../base/errors.js'
import { invariant } from '../../base/invariant.js'
import { machineText } from '../../base/refusals/machine-texts.js'
import { envelopeFromJson, messageDigest } from '../signing/envelope.js'
import { notAfterAheadMs, type ApplyContext } from './apply-context.js'
import { checkSeen } from './challenge.js'
import { reportCheck } from './checks/report.js'
import { comment } from './comment.js'
import { checkScope } from './ownership.js'
import { takeCounter } from './signature-counter.js'
import { withdrawOrActivate, decide } from './decide.js'
import { ratify } from './emergency.js'
import type { CommandResult } from './events.js'
import { takeNodeReport } from './healing/node-reports.js'
import { takeDetection } from './rollback/detect.js'
import type { Admitted, AdmittedMessage } from './admit.js'
import { checkMessageLimits } from './message-limits.js'
import { propose } from './propose.js'
import { checkRightToRead } from './readers/right-to-read.js'
import type { Accepted, FirstResult } from './state/records.js'
import { refuse, type Refused } from './refused.js'
import { findFirstResult, lastUsedSeq, remember, repeatedResult } from './replay-protection.js'
import { attachRisk } from './attach-risk.js'
import { requestRollback } from './rollback/roll-back.js'
import { pauseOrResume } from './stages/next-stage.js'
import { takeTally } from './stages/take-tally.js'
import type { State } from './state/state.js'
import { rejectStanding } from './standing/reject.js'
import { standingOfChange } from './standing/suspension.js'
import { isTemporary } from './state/change-index.js'
import { requestEnd } from './temporary/end.js'

export function submit(context: ApplyContext, admitted: Admitted): CommandResult {
  const first = findFirstResult(context.state, admitted)
  if (first !== undefined) return repeatedResult(first)
  const fault =
    checkEntitled(context.state, admitted) ??
    (predates(context.state.governance, 'rightToRead')
      ? null
      : checkRightToRead(context, admitted)) ??
    checkScope(context, admitted) ??
    checkAndTakeCounter(context.state, admitted)
  const outcome = fault === null ? dispatch(context, admitted) : refuse(fault)
  const result =
    outcome.kind === 'refused' ? recordRefusal(context, admitted, outcome.refusal) : outcome
  remember(context.state, admitted, result)
  return { repeated: false, ...result }
}

/** Writes the effect of an accepted message. A refused one writes nothing. */
function dispatch(context: ApplyContext, admitted: Admitted): Accepted | Refused {
  const { message } = admitted
  switch (message.word) {
    case 'propose':
      return propose(context, admitted, message.body)
    case 'reject': {
      const standing = standingOfChange(context.state, message.body.changeId)
      return standing === undefined
        ? decide(context, admitted, message.word, message.body)
        : rejectStanding(context, admitted, standing, message.body)
    }
    case 'approve':
    case 'revoke':
      return decide(context, admitted, message.word, message.body)
    case 'withdraw': {
      const change = context.state.changes.get(message.body.changeId)
      return isTemporary(change)
        ? requestEnd(context, admitted, change, message.body)
        : withdrawOrActivate(context, admitted, message.word, message.body)
    }
    case 'activate':
      return withdrawOrActivate(context, admitted, message.word, message.body)
    case 'ratify':
      return ratify(context, admitted, message.body)
    case 'rollback':
      return requestRollback(context, admitted, message.body)
    case 'comment':
      return comment(context, admitted, message.body)
    case 'stage':
      return pauseOrResume(context, admitted, message.body)
    case 'risk':
      return attachRisk(context, admitted, message.body)
    case 'check':
      return reportCheck(context, admitted, message.body)
    case 'detect':
      return 'node' in message.body
        ? takeNodeReport(context, admitted, message.body)
        : takeDetection(context, admitted, message.body)
    case 'tally':
      return takeTally(context, admitted, message.body)
    case 'ack':
      return acknowledge(context, admitted, message.body)
  }
}

function recordRefusal(
  context: ApplyContext,
  { message, messageDigest }: Admitted,
  refused: Refusal,
): FirstResult {
  const { state, index, events } = context
  state.setMeta({ refusals: state.stored.refusals + 1 })
  events.push({
    kind: 'refused',
    person: message.body.person,
    messageDigest,
    ...('changeId' in message.body && { changeId: message.body.changeId }),
    refusal: refused,
  })
  return { kind: 'refused', refusal: refused, index }
}

const usesOf: Readonly<Record<AdmittedMessage['word'], readonly KeyUse[]>> = {
  propose: ['propose'],
  approve: ['approve'],
  reject: ['approve'],
  revoke: ['approve'],
  withdraw: ['propose', 'approve'],
  activate: ['propose', 'approve'],
  comment: ['propose', 'approve'],
  rollback: ['approve'],
  stage: ['approve'],
  ratify: ['approve'],
  risk: ['analyse'],
  check: ['check'],
  detect: ['detect'],
  tally: ['detect'],
  ack: [],
}

const humanOnly: ReadonlySet<AdmittedMessage['word']> = new Set([
  'approve',
  'reject',
  'revoke',
  'rollback',
  'stage',
  'ratify',
])

export function checkActive({ person, key }: Admitted): Refusal | null {
  if (person.status !== 'active') {
    return refusal('PERSON_INACTIVE', `${person.id} is ${person.status}.`, { person: person.id })
  }
  if (key.status === 'revoked') {
    return refusal('KEY_REVOKED', machineText.keyRevoked({ id: key.keyId, person: person.id }), {
      keyId: key.keyId,
    })
  }
  return null
}

/** Checks 7 and 8: the person may send this message with this key, the message is fresh, and its `seen` is valid. */
function checkEntitled(state: State, admitted: Admitted): Refusal | null {
  const { message, person, key } = admitted
  const { word } = message
  const inactive = checkActive(admitted)
  if (inactive !== null) return inactive
  if (humanOnly.has(word) && person.kind !== 'human') {
    const text = person.kind === 'agent' ? machineText.isAgent : machineText.isService
    const details = { person: person.id, kind: person.kind }
    return refusal('AGENT_CANNOT_APPROVE', text({ person: person.id }), details)
  }
  const uses = usesOf[word]
  if (uses.length > 0 && !uses.some((use) => key.uses.includes(use))) {
    return refusal(
      'KEY_USE',
      machineText.wrongKeyUse({
        id: key.keyId,
        list: key.uses.join(', '),
        text: uses.join(' or '),
      }),
      { keyId: key.keyId, uses: key.uses, needed: uses },
    )
  }
  if (word !== 'ack' && state.keys.get(key.keyId)?.acknowledgedAt === undefined) {
    return refusal('KEY_PENDING', machineText.keyPending({ id: key.keyId }), { keyId: key.keyId })
  }
  return (
    checkFresh(state, admitted) ??
    checkSeen(state, admitted) ??
    (predates(state.governance, 'safeguards') ? null : checkMessageLimits(state, admitted))
  )
}

function checkFresh(state: State, { message, person }: Admitted): Refusal | null {
  const { logTime } = state
  const { notAfter } = message.body
  if (notAfter < logTime) {
    return refusal('EXPIRED', machineText.messageExpired, { notAfter, logTime })
  }
  if (notAfter > logTime + notAfterAheadMs) {
    return refusal('BODY_INVALID', 'The field `notAfter` is more than 30 days ahead of log time.', {
      field: 'notAfter',
      notAfter,
      logTime,
    })
  }
  // Comments are numbered separately, so that one cannot outdate a decision that is signed and not yet sent.
  if (message.word === 'comment' || !('seq' in message.body)) return null
  const { changeId, seq } = message.body
  const last = lastUsedSeq(state, changeId, person.id)
  if (last !== undefined && seq <= last) {
    return refusal('REPLAYED', machineText.sequenceTooLow({ person: person.id, last, seq }), {
      seq,
      last,
      next: last + 1,
    })
  }
  return null
}

/**
 * Runs last, and skips the key's proof of possession: anyone can resend that, and it must not look like a cloned key.
 */
function checkAndTakeCounter(state: State, admitted: Admitted): Refusal | null {
  return admitted.message.word === 'ack' && isProof(admitted) ? null : takeCounter(state, admitted)
}

/** Applies a pending key's acknowledgement of the log that it joins, after which the key can be used. */
function acknowledge(context: ApplyContext, admitted: Admitted, body: AckBody): Accepted | Refused {
  const { state, index } = context
  const key = state.keys.get(body.keyId)
  invariant(key !== undefined, 'A registered key has no key record.', { keyId: body.keyId })
  if (key.acknowledgedAt !== undefined) {
    const message = machineText.keyAcknowledged({ id: body.keyId })
    return refuse(refusal('TRANSITION_NOT_ALLOWED', message))
  }
  if (isProof(admitted)) {
    const message =
      'This is the proof of possession, made before the registration. Sign a new acknowledgement.'
    return refuse(refusal('REPLAYED', message))
  }
  state.keys.put(body.keyId, { ...key, acknowledgedAt: state.logTime })
  context.events.push({ kind: 'acknowledged', person: body.person, keyId: body.keyId })
  return { kind: 'accepted', index }
}

/**
 * Reports whether the message is the key's proof of possession. Anyone can read and resend that; only the holder can
 * sign a new `ack`.
 */
function isProof({ key, messageDigest: digest }: Admitted): boolean {
  if (key.proof === undefined) return false
  const proof = envelopeFromJson(key.proof)
  if (proof.kind === 'refused') return false
  return messageDigest(proof.envelope.type, proof.envelope.body) === digest
}
