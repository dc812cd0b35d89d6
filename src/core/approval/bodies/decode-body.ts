/** Decodes signed bodies, and defines the shapes of all that have no file of their own. */
import { caches } from '../../../base/caches.js'
import { refusal, type Refusal } from '../../../base/errors.js'
import { isObject } from '../../../base/unknown-json.js'
import { fieldText } from '../../../base/refusals/approval-texts.js'
import { decodeCanonical } from '../../signing/canonical-json.js'
import { payloadWord, type Envelope, type PayloadWord } from '../../signing/envelope.js'
import type { JsonObject } from '../../signing/json.js'
import {
  hex16,
  hex32,
  hex32OrNone,
  id,
  integer,
  invalid,
  object,
  oneOf,
  optional,
  required,
  setOfStrings,
  type FormCheck,
} from '../forms/shape.js'
import { path } from '../forms/path.js'
import { limits } from '../limits.js'
import type {
  AckBody,
  ActionBody,
  CheckBody,
  CommentBody,
  DecisionBody,
  DetectBody,
  NodeDetectBody,
  ProposeBody,
  RiskBody,
  Seen,
  StageBody,
  StampBody,
  TallyBody,
} from '../types.js'
import { checkResultBody, checkResultBodyAt } from './check.js'
import { predates, laterField, laterVersion, laterWord } from './features.js'
import { checkKind } from '../documents/registry.js'
import { head, largeProposeBody, proposeBody } from './propose.js'
import { tallyBody, tallyBodyAt } from './tally.js'
import { aside } from '../../../base/pacing.js'
import { atOnce, type Steps } from '../../../base/steps.js'
import { sha256Hex } from '../../signing/hash.js'
import { changeLimits, checkProposalSize, checkSize } from './sizes.js'

const seen = object<Seen>({ size: required(integer()), root: required(hex32) })

const aboutRevision = {
  changeId: required(hex16),
  revision: required(integer({ min: 1 })),
  contentDigest: required(hex32),
  // The maximum keeps `seq + 1` a safe integer, because a refusal may name the next expected number.
  seq: required(integer({ max: Number.MAX_SAFE_INTEGER - 1 })),
  commentDigest: optional(hex32),
}

/** Types `approve`, `reject`, `revoke`, `ratify`. */
const decisionBody = object<DecisionBody>(
  {
    ...head,
    person: required(id),
    ...aboutRevision,
    decision: required(oneOf('approve', 'reject', 'revoke', 'ratify')),
    rulesDigest: required(hex32),
    riskDigest: required(hex32OrNone),
    seen: required(seen),
  },
  (body) =>
    body.decision === 'reject' && body.commentDigest === undefined
      ? invalid('commentDigest', 'is mandatory: a rejection states its reason')
      : null,
)

/** Types `withdraw`, `activate` and `rollback`. */
const actionBody = object<ActionBody>({ ...head, person: required(id), ...aboutRevision })

const commentBody = object<CommentBody>({
  ...head,
  person: required(id),
  ...aboutRevision,
  commentDigest: required(hex32),
  path: optional(path),
})

const stageBody = object<StageBody>({
  ...head,
  person: required(id),
  changeId: aboutRevision.changeId,
  contentDigest: aboutRevision.contentDigest,
  action: required(oneOf('pause', 'resume')),
  withoutReports: optional(integer({ max: limits.stagesMax - 1 })),
  seq: aboutRevision.seq,
  commentDigest: aboutRevision.commentDigest,
})

const riskBody = object<RiskBody>({
  ...head,
  person: required(id),
  changeId: required(hex16),
  revision: required(integer({ min: 1 })),
  contentDigest: required(hex32),
  basedOn: required(integer()),
  tier: required(oneOf('low', 'medium', 'high')),
  reportDigest: required(hex32),
})

const whole = 1_000_000

const changeDetection = object<DetectBody>(
  {
    ...head,
    person: required(id),
    changeId: required(hex16),
    contentDigest: required(hex32),
    trigger: required(id),
    action: required(oneOf('rollback', 'freeze')),
    sources: required(setOfStrings(id, { min: 1, max: limits.signalSourcesMax })),
    from: required(integer()),
    to: required(integer()),
    scorePpm: required(integer({ max: whole })),
    leadPpm: required(integer({ max: whole })),
    evidenceDigest: required(hex32),
  },
  (body) => (body.from <= body.to ? null : invalid('from', 'must not be after to')),
)

const names = setOfStrings(id, { max: limits.nodesMax })

const nodeDetection = object<NodeDetectBody>(
  {
    ...head,
    person: required(id),
    changeId: required(hex16),
    contentDigest: required(hex32),
    action: required(oneOf('isolate', 'release', 'replace', 'review')),
    node: required(id),
    symptoms: required(names),
    away: required(names),
    standby: optional(id),
    caughtUp: optional(oneOf('yes', 'no')),
    outcome: optional(oneOf('worked', 'failed')),
    since: required(integer()),
    scorePpm: required(integer({ max: whole })),
    evidenceDigest: required(hex32),
  },
  ({ action, symptoms, standby, caughtUp, outcome }) => {
    const isReplacement = action === 'replace'
    const isUnhealthy = isReplacement || action === 'isolate'
    if (isReplacement !== (standby !== undefined) || isReplacement !== (caughtUp !== undefined)) {
      return invalid('standby', fieldText.requiredForReplace)
    }
    if (isUnhealthy && outcome !== undefined) return invalid('outcome', 'is known only afterwards')
    if (action === 'review' && outcome === undefined) return invalid('outcome', 'is missing')
    return isUnhealthy && symptoms.length === 0 ? invalid('symptoms', 'must hold at least 1') : null
  },
)

/** Type `detect` is about a node if it names one, and otherwise about a change. */
const detectBody: FormCheck = (body, at) =>
  (isObject(body) && Object.hasOwn(body, 'node') ? nodeDetection : changeDetection)(body, at)

const ackBody = object<AckBody>({ ...head, person: required(id), seen: required(seen) })

const stampBody = object<StampBody>({
  ...head,
  node: required(id),
  ms: required(integer()),
  lastIndex: required(integer()),
})

/** A body that passed checks 1 to 3 of docs/reference/approval-model.md. Signature, key and state come later. */
export type SignedBody =
  | { readonly word: 'propose'; readonly body: ProposeBody }
  | { readonly word: 'approve' | 'reject' | 'revoke' | 'ratify'; readonly body: DecisionBody }
  | { readonly word: 'withdraw' | 'activate' | 'rollback'; readonly body: ActionBody }
  | { readonly word: 'comment'; readonly body: CommentBody }
  | { readonly word: 'stage'; readonly body: StageBody }
  | { readonly word: 'risk'; readonly body: RiskBody }
  | { readonly word: 'check'; readonly body: CheckBody }
  | { readonly word: 'detect'; readonly body: DetectBody | NodeDetectBody }
  | { readonly word: 'tally'; readonly body: TallyBody }
  | { readonly word: 'ack'; readonly body: AckBody }
  | { readonly word: 'stamp'; readonly body: StampBody }

type DecodedBody =
  | { readonly kind: 'ok'; readonly signed: SignedBody }
  | { readonly kind: 'refused'; readonly refusal: Refusal }

export const bodyForms: Partial<Record<PayloadWord, FormCheck>> = {
  propose: proposeBody,
  approve: decisionBody,
  reject: decisionBody,
  revoke: decisionBody,
  ratify: decisionBody,
  withdraw: actionBody,
  activate: actionBody,
  rollback: actionBody,
  comment: commentBody,
  stage: stageBody,
  risk: riskBody,
  check: checkResultBody,
  detect: detectBody,
  tally: tallyBody,
  ack: ackBody,
  stamp: stampBody,
}

/** `level` is the feature level committed at the entry's index. */
export function decodeBody(
  envelope: Pick<Envelope, 'type' | 'body' | 'keyId'>,
  level: number,
): DecodedBody {
  const { type, body, keyId } = envelope
  const steps = decodeInSteps(envelope, level)
  if (body.length <= limits.bodyBytesMax) return atOnce(steps)
  const name = `body ${sha256Hex(body)} ${level} ${keyId} ${type}`
  return largeBodies.of(name, () => aside(name, steps))
}

/** A large proposal is decoded for its preview, its check, its risk report and each receipt. */
const largeBodies = caches.recent<string, DecodedBody>(8)

function* decodeInSteps(
  envelope: Pick<Envelope, 'type' | 'body' | 'keyId'>,
  level: number,
): Steps<DecodedBody> {
  const word = payloadWord(envelope.type)
  const mayBeLarge = word === 'propose' && !predates(level, 'largeChanges')
  const tooLarge = checkSize(envelope.body, mayBeLarge ? changeLimits(level) : limits)
  if (tooLarge !== null) return refused(tooLarge)
  const later = word === null ? null : laterWord(word, level)
  if (later !== null) return refused(later)
  const decoded = decodeCanonical(envelope.body)
  if (decoded.kind === 'refused') return decoded
  yield envelope.body.length
  const check = mayBeLarge ? largeProposeBody : word === null ? undefined : bodyForms[word]
  if (word === null || check === undefined) {
    return refused(refusal('BAD_TYPE', `${envelope.type} is not the type of a signed message`))
  }
  if (!isObject(decoded.value)) return refused(invalid('body', 'must be an object'))
  const fault = checkBody(word, decoded.value, check, { level, envelope })
  if (fault !== null) return refused(fault)
  return { kind: 'ok', signed: { word, body: decoded.value } as unknown as SignedBody }
}

function checkBody(
  word: PayloadWord,
  body: JsonObject,
  check: FormCheck,
  {
    level,
    envelope,
  }: { readonly level: number; readonly envelope: Pick<Envelope, 'body' | 'keyId'> },
): Refusal | null {
  const version = laterVersion(body, level)
  if (version !== null) return version
  const later = laterField(word, body, level)
  if (later !== null) return later
  const shapeAt = word === 'tally' ? tallyBodyAt : word === 'check' ? checkResultBodyAt : undefined
  const shape = (shapeAt?.(level) ?? check)(body, '')
  if (shape !== null) return shape
  if (Object.hasOwn(body, 'decision') && body['decision'] !== word) {
    return refusal('BAD_TYPE', `the type says ${word}, the body says another decision`)
  }
  // The envelope's key id is only a hint in DSSE, so it must match the signed one.
  if (body['keyId'] !== envelope.keyId)
    return invalid('keyId', 'differs from the key id of the envelope')
  if (word !== 'propose') return null
  const propose = body as unknown as ProposeBody
  const paths = propose.ops.map((op) => op.path)
  return checkProposalSize(propose, envelope.body, level) ?? checkKind(propose.kind, paths, level)
}

function refused(fault: Refusal): DecodedBody {
  return { kind: 'refused', refusal: fault }
}
