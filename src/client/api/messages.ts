/**
 * Composes the exact bytes that people sign. Composing and signing are separate steps, so that a key can be in hardware
 * or on an offline machine.
 *
 * A digest from a server is never signed unchecked. The digests of content, rules and risk are computed from the raw
 * revision, rules and report, and a server that claims other digests is refused.
 */
import { randomBytes } from 'node:crypto'
import {
  epochPath,
  isTicket,
  limits,
  rulesDigest,
  ticketFormText,
  validateCheckReport,
} from '../../core/approval/index.js'
import type {
  AckBody,
  ActionBody,
  ChangeKind,
  CheckBody,
  CheckOutcome,
  CommentBody,
  DecisionBody,
  Duration,
  Hex16,
  Hex32,
  Id,
  Ms,
  Op,
  Origin,
  Path,
  PathRevision,
  ProposeBody,
  ReportBody,
  Revision,
  SamplesBody,
  Seen,
  StageBody,
} from '../../core/approval/index.js'
import { definedFields } from '../../base/defined-fields.js'
import { CountersignError } from '../../base/errors.js'
import { badInput } from '../../base/failures.js'
import { renameField } from '../../base/refusals/read-texts.js'
import type { ChangeView } from '../../domain/queries/index.js'
import {
  compareCodeUnits,
  detachedDigest,
  encodeCanonical,
  encodeDetached,
  messageDigest,
  pae,
  payloadType,
  previewBytes,
  sha256Hex,
  type AsyncSigner,
  type Json,
  type Signer,
} from '../../core/signing/index.js'
import { checkArgument } from './arguments/check-argument.js'
import * as forms from './arguments/forms.js'
import { kindOfPaths } from './current-entries.js'
import { openRevision, openRisk, type OpenedRevision } from '../../domain/changes/index.js'
import { messageLifeMs } from './signing-time.js'
import type { SignedMessage } from './types.js'

/** A body that is ready to be signed. The signature covers `bytes`, wrapped in DSSE's pre-authentication encoding. */
export interface Composed<Body> {
  /** Full payload type. */
  readonly type: string
  readonly body: Body
  /** Canonical JSON of `body`. */
  readonly bytes: Uint8Array
  /** Message digest; for a proposal this is the content digest. */
  readonly digest: Hex32
  readonly detached: readonly Uint8Array[]
}

interface Signatory {
  readonly clusterId: Hex32
  readonly person: Id
  readonly keyId: Hex32
  /**
   * The message is refused once the cluster's time has passed this. At most 30 days ahead. Default: a day from now by
   * the local clock. `client.notAfter()` also takes the cluster's time into account.
   */
  readonly notAfter?: Ms
}

/** One write of a proposal. With `detach`, or if large, the value is detached: the body has only its digest. */
export type ProposedOp =
  | { readonly action: 'put'; readonly path: Path; readonly value: Json; readonly detach?: boolean }
  | {
      readonly action: 'put'
      readonly path: Path
      readonly sealed: { readonly ciphertext: string; readonly keyReference: string }
    }
  /** A detached part that is already encoded, so that its digest is preserved. */
  | { readonly action: 'put'; readonly path: Path; readonly part: Uint8Array }
  | { readonly action: 'delete'; readonly path: Path }

export interface ProposeInput extends Signatory {
  readonly title: string
  /** The writes, in any order, at most one per path. */
  readonly ops: readonly ProposedOp[]
  /** The current revision of each path in `ops`, and of the restore epoch if any, in any order. See `readCurrent`. */
  readonly base: readonly PathRevision[]
  /** Default: derived from the paths. */
  readonly kind?: ChangeKind
  /** The change that a change of kind `rollback` undoes. */
  readonly target?: ProposeBody['target']
  /** Default: a new id. To revise a change, set it with `revision` and `previousDigest`; see `nextRevisionOf`. */
  readonly changeId?: Hex16
  readonly revision?: number
  readonly previousDigest?: Hex32
  readonly asserts?: readonly PathRevision[]
  readonly dependsOn?: readonly Hex16[]
  readonly deploy?: ProposeBody['deploy']
  readonly notBefore?: Ms
  /** The stages of a rollout (docs/guides/rollouts.md). The last one has share 100. */
  readonly stages?: ProposeBody['stages']
  readonly activate?: 'auto' | 'manual'
  readonly open?: Duration
  readonly use?: Duration
  readonly rollback?: ProposeBody['rollback']
  /** The full reason for the change. It is sent as a detached part. */
  readonly rationale?: string
  /** The https URL of the change's ticket. */
  readonly ticket?: string
  /** The name of the standing approval that covers the change (docs/guides/standing-approvals.md). */
  readonly standing?: Id
  /** The earlier values return this long after it takes effect (docs/guides/standing-approvals.md#make-a-temporary-change). */
  readonly lasts?: Duration
  /** Proof that another cluster approved the change (docs/operating/federation.md). */
  readonly origin?: Omit<Origin, 'proofDigest'> & { readonly proof: Json }
  readonly sponsor?: Id
  /** Accounts of the people who started the job, such as `github:bob`. */
  readonly requestedBy?: readonly string[]
  readonly provenance?: ProposeBody['provenance']
}

interface AboutChange extends Signatory {
  /** The result of `getChange`, called with this person as `asker`. */
  readonly change: ChangeView
  /**
   * The content digest of the revision that the person has read. If `change` has a later revision, composing fails with
   * CONTENT_MISMATCH.
   */
  readonly contentDigest?: Hex32
  /** Required for `reject`. It is sent as a detached part. */
  readonly comment?: string
  /** Default: `change.nextSeq`. */
  readonly seq?: number
}

export interface DecisionInput extends AboutChange {
  readonly decision: 'approve' | 'reject' | 'revoke' | 'ratify'
}

export interface ActionInput extends AboutChange {
  readonly action: 'withdraw' | 'activate' | 'rollback'
}

export interface StageInput extends AboutChange {
  /** `waive` asks that the current stage of `change` pass without reports of replicas. */
  readonly action: 'pause' | 'resume' | 'waive'
}

export interface CommentInput extends Omit<AboutChange, 'comment' | 'seq'> {
  /** The text. It is sent as a detached part. */
  readonly comment: string
  /** One of the paths of the latest revision. Default: the comment is about the whole change. */
  readonly path?: Path
}

export interface CheckInput extends Omit<AboutChange, 'comment' | 'seq'> {
  readonly name: Id
  /** Set for a trial. */
  readonly program?: Id
  /** A required trial also waits for these other programs of the service. Only a pass can name any. */
  readonly awaits?: readonly Id[]
  /** The trial goes on, and its verdict will replace this inconclusive result. */
  readonly interim?: boolean
  readonly outcome: CheckOutcome
  /** The log index of the state that the check saw: the `revision` of its oldest read. */
  readonly basedOn: Revision
  /** The paths or prefixes that it read, in any order. A write there after `basedOn` outdates the result. */
  readonly reads?: readonly Path[]
  /** The check also covered the values of the change's own rollback plan. A pass needs this if there are any. */
  readonly rollbackPlanChecked?: boolean
  /** The check covered the choices of the standing approval that the change writes. A pass needs this if there are any. */
  readonly choicesChecked?: boolean
  /** Anybody who may read the change and `reads` sees the text and the link. */
  readonly text?: string
  readonly link?: string
}

export type AckInput = Signatory

/** A larger value outside /sys/ is detached, because a signed body holds 40 KiB in all. */
const inlineBytesMax = 8 * 1024

/** The head of the empty audit log, H(""). Signers pin it until the first checkpoint is certified. */
const genesisHead: Seen = { size: 0, root: sha256Hex(new Uint8Array(0)) }

/** Composes a proposal. Throws INPUT_INVALID, KIND_MISMATCH or VALUE_NOT_CANONICAL. The nodes check the rest. */
export function composePropose(given: ProposeInput): Composed<ProposeBody> {
  const input = checkArgument(forms.propose, given, 'input')
  const detached: Uint8Array[] = []
  const ops = sortedByPath(input.ops).map((op) => opOf(op, detached))
  const epoch = input.base.filter(({ path }) => path === epochPath)
  const base = sortedByPath(input.base.filter((each) => !epoch.includes(each)))
  const asserts = [...(input.asserts ?? []), ...epoch]
  if (base.length !== ops.length || base.some((item, i) => item.path !== ops[i]?.path)) {
    throw badInput('base must name exactly the paths of the ops')
  }
  if (input.ticket !== undefined && !isTicket(input.ticket)) {
    throw badInput(`The ticket ${ticketFormText}.`)
  }
  const requesters = [...new Set(input.requestedBy)].sort(compareCodeUnits)
  const body: ProposeBody = {
    ...headOf(input),
    changeId: input.changeId ?? randomBytes(16).toString('hex'),
    revision: input.revision ?? 1,
    ...definedFields({ previousDigest: input.previousDigest }),
    kind: input.kind ?? kindOfPaths(ops.map((op) => op.path)),
    ...definedFields({ target: input.target }),
    title: input.title,
    ops,
    base,
    ...definedFields({
      asserts: asserts.length === 0 ? undefined : sortedByPath(asserts),
      deploy: input.deploy,
      dependsOn: input.dependsOn?.toSorted(compareCodeUnits),
    }),
    ...(input.notBefore !== undefined && { schedule: { notBefore: input.notBefore } }),
    ...definedFields({
      stages: input.stages,
      activate: input.activate,
      open: input.open,
      use: input.use,
      rollback: input.rollback,
      rationaleDigest: detach(input.rationale, detached),
      ticket: input.ticket,
      standing: input.standing,
      lasts: input.lasts,
      origin: originOf(input.origin, detached),
      sponsor: input.sponsor,
      requestedBy: requesters.length === 0 ? undefined : requesters,
      provenance: input.provenance,
    }),
  }
  return composed('propose', body, detached)
}

/**
 * Composes a decision on the latest revision of the change, after verifying it. Throws CONTENT_MISMATCH, RULES_CHANGED,
 * RISK_CHANGED or WRONG_CLUSTER if the server's claims do not match its raw data.
 */
export function composeDecision(given: DecisionInput): Composed<DecisionBody> {
  const input = checkArgument(forms.decision, given, 'input')
  const { change, decision } = input
  if (decision === 'reject' && (input.comment ?? '') === '') {
    throw badInput('Give a reason for the rejection.')
  }
  const opened = openRead(input)
  if (decision === 'approve' || decision === 'ratify') requireValues(opened)
  const detached: Uint8Array[] = []
  const body: DecisionBody = {
    ...headOf(input),
    decision,
    ...identifyRevision(opened),
    rulesDigest: checkedRulesDigest(change),
    riskDigest: openRisk(change, opened)?.digest ?? 'none',
    seq: input.seq ?? change.nextSeq,
    seen: change.challenge ?? genesisHead,
    ...definedFields({ commentDigest: detach(input.comment, detached) }),
  }
  return composed(decision, body, detached)
}

/** Composes a message that withdraws, activates or rolls back the latest revision, after verifying it. */
export function composeAction(given: ActionInput): Composed<ActionBody> {
  const input = checkArgument(forms.action, given, 'input')
  const opened = openRead(input)
  const detached: Uint8Array[] = []
  const body: ActionBody = {
    ...headOf(input),
    ...identifyRevision(opened),
    seq: input.seq ?? input.change.nextSeq,
    ...definedFields({ commentDigest: detach(input.comment, detached) }),
  }
  return composed(input.action, body, detached)
}

/** Composes a comment on the latest revision, after verifying it. Throws INPUT_INVALID. */
export function composeComment(given: CommentInput): Composed<CommentBody> {
  const input = checkArgument(forms.comment, given, 'input')
  const { change, comment, path, person } = input
  if (comment.trim() === '') throw badInput('The comment is empty. Write what you want to say.')
  const bytes = Buffer.byteLength(comment)
  if (bytes > limits.commentBytesMax) {
    throw badInput(
      `The comment has ${bytes} bytes, and the limit is ${limits.commentBytesMax}. Shorten it, or link to the details.`,
    )
  }
  const opened = openRead(input)
  if (path !== undefined && !opened.body.ops.some((op) => op.path === path)) {
    throw badInput(`The change does not write ${path}. Name one of its paths, or none.`)
  }
  const part = encodeDetached(comment, salt())
  const body: CommentBody = {
    ...headOf(input),
    ...identifyRevision(opened),
    seq: (change.comments?.findLast((earlier) => earlier.person === person)?.seq ?? 0) + 1,
    commentDigest: part.digest,
    ...definedFields({ path }),
  }
  return composed('comment', body, [part.bytes])
}

/** Composes a message that pauses or resumes a staged rollout. */
export function composeStage(given: StageInput): Composed<StageBody> {
  const input = checkArgument(forms.stage, given, 'input')
  const { change, action, seq, comment } = input
  const opened = openRead(input)
  const detached: Uint8Array[] = []
  const body: StageBody = {
    ...headOf(input),
    changeId: opened.body.changeId,
    contentDigest: opened.contentDigest,
    ...(action === 'waive'
      ? { action: 'resume', withoutReports: change.rollout?.stage ?? 0 }
      : { action }),
    seq: seq ?? change.nextSeq,
    ...definedFields({ commentDigest: detach(comment, detached) }),
  }
  return composed('stage', body, detached)
}

/**
 * Composes the service's next result of a check on the latest revision, after verifying it. Throws INPUT_INVALID, or
 * CONTENT_MISMATCH if a value that would be passed is missing.
 */
export function composeCheck(given: CheckInput): Composed<CheckBody> {
  const input = checkArgument(forms.check, given, 'input')
  const { change, name, program, outcome, basedOn, person, text = '', link = '' } = input
  const { awaits = [], interim = false } = input
  const opened = openRead(input)
  if (outcome === 'pass') requireValues(opened)
  const report = { ...(text !== '' && { text }), ...(link !== '' && { link }) }
  const fault = validateCheckReport(report)
  if (fault !== null) {
    const names = { 'report.text': 'The text', 'report.link': 'The link' }
    throw badInput(renameField(fault, names) ?? fault.message)
  }
  const reads = [...new Set(input.reads?.map((path) => path.replace(/(?<=.)\/$/, '')))]
  if (reads.length > limits.checkReadsMax) {
    throw badInput(`A result names at most ${limits.checkReadsMax} paths. Name a common prefix.`)
  }
  const kept =
    program === undefined ? change.checks?.filter((check) => check.name === name) : change.trials
  const earlier = kept
    ?.flatMap(({ results }) => results)
    .find((result) => result.person === person && result.program === program)
  const part = text === '' && link === '' ? undefined : encodeDetached(report, salt())
  const body: CheckBody = {
    ...headOf(input),
    ...identifyRevision(opened),
    name,
    ...definedFields({ program }),
    ...(awaits.length > 0 && { awaits: awaits.toSorted(compareCodeUnits) }),
    ...(interim && { interim }),
    outcome,
    attempt: (earlier?.attempt ?? 0) + 1,
    basedOn,
    ...(reads.length > 0 && { reads: reads.sort(compareCodeUnits) }),
    ...(input.rollbackPlanChecked === true && { rollbackPlan: 'checked' }),
    ...(input.choicesChecked === true && { choices: 'checked' }),
    ...(part && { reportDigest: part.digest }),
  }
  return composed('check', body, part === undefined ? [] : [part.bytes])
}

/** Composes an acknowledgement, by which a key proves possession and confirms that it has seen the log. */
export function composeAck(given: AckInput): Composed<AckBody> {
  const input = checkArgument(forms.ack, given, 'input')
  return composed('ack', { ...headOf(input), seen: genesisHead }, [])
}

/** Composes a service's measurements for `postSamples`. The same message can go to every node. */
export function composeSamples(
  given: Pick<SamplesBody, 'clusterId' | 'person' | 'keyId' | 'samples'>,
): Composed<SamplesBody> {
  const input = checkArgument(forms.samples, given, 'input')
  const { clusterId, person, keyId, samples } = input
  return composed('samples', { v: 1, clusterId, person, keyId, samples }, [])
}

/** Composes what replicas have applied, for `report`. `at` must rise with each report of a `source`. */
export function composeReport(given: Omit<ReportBody, 'v'>): Composed<ReportBody> {
  const input = checkArgument(forms.report, given, 'input')
  const { clusterId, person, keyId, source, at, everyMs, relays, units } = input
  const body = { clusterId, person, keyId, source, at, everyMs, units }
  return composed('report', { v: 1, ...body, ...definedFields({ relays }) }, [])
}

/** Signs exactly `composed.bytes`. Throws KEY_USE when the body names another key. */
export function sign<Body extends { readonly keyId: Hex32 }>(
  message: Composed<Body>,
  signer: Signer,
): SignedMessage {
  const covered = bytesToSign(message, signer)
  return withSignature(message, signer.sign(covered))
}

/**
 * Signs for `preview` only. No node accepts the message for anything else, so it can be sent before its author has
 * confirmed it.
 */
export function signForPreview<Body extends { readonly keyId: Hex32 }>(
  message: Composed<Body>,
  signer: Signer,
): SignedMessage {
  const covered = bytesToSign(message, signer)
  return withSignature(message, signer.sign(previewBytes(covered)))
}

/** Like {@link sign}, for an asynchronous key such as one in an ssh-agent or a key service. */
export async function signAsync<Body extends { readonly keyId: Hex32 }>(
  message: Composed<Body>,
  signer: AsyncSigner,
  options?: { readonly forPreview?: boolean },
): Promise<SignedMessage> {
  const forPreview = options?.forPreview ?? false
  const covered = bytesToSign(message, signer)
  return withSignature(message, await signer.sign(forPreview ? previewBytes(covered) : covered))
}

type OfKey = Composed<{ readonly keyId: Hex32 }>

function bytesToSign(message: OfKey, signer: AsyncSigner): Uint8Array {
  const { type, body, bytes } = checkArgument(forms.composed, message, 'message')
  const { keyId } = checkArgument(forms.signer, signer, 'signer')
  if (keyId === body.keyId) return pae(type, bytes)
  throw new CountersignError('KEY_USE', 'The `keyId` in the body is not that of the signing key.', {
    details: { bodyKeyId: body.keyId, signerKeyId: keyId },
  })
}

function withSignature(message: OfKey, signature: Uint8Array): SignedMessage {
  if (!ArrayBuffer.isView(signature)) {
    throw badInput('`signer.sign` must return bytes. If it returns a promise, use `signAsync`.')
  }
  const { type, body, bytes, detached } = message
  return { envelope: { type, body: bytes, signature, keyId: body.keyId }, detached }
}

function composed<Body extends object>(
  word: Parameters<typeof payloadType>[0],
  body: Body,
  detached: readonly Uint8Array[],
): Composed<Body> {
  const type = payloadType(word)
  const bytes = encodeCanonical(body as Json)
  return { type, body, bytes, digest: messageDigest(type, bytes), detached }
}

function headOf(input: Signatory): Required<Signatory> & { readonly v: 1 } {
  const { clusterId, person, keyId, notAfter } = input
  return { v: 1, clusterId, person, keyId, notAfter: notAfter ?? Date.now() + messageLifeMs }
}

/** Opens the latest revision, and throws if it is not the one that the person has read. */
function openRead({ change, clusterId, contentDigest }: AboutChange): OpenedRevision {
  const opened = openRevision(change, { clusterId })
  if (contentDigest === undefined || contentDigest === opened.contentDigest) return opened
  throw new CountersignError(
    'CONTENT_MISMATCH',
    `${opened.body.person} has changed this since it was read. Nothing was signed.`,
    { details: { read: contentDigest, contentDigest: opened.contentDigest } },
  )
}

type RevisionFields = Pick<ActionBody, 'changeId' | 'revision' | 'contentDigest'>

function identifyRevision({ body, contentDigest }: OpenedRevision): RevisionFields {
  return { changeId: body.changeId, revision: body.revision, contentDigest }
}

function requireValues({ missing }: OpenedRevision): void {
  if (missing.length === 0) return
  throw new CountersignError(
    'CONTENT_MISMATCH',
    'A detached value of this revision is missing, so it cannot be reviewed. Nothing was signed.',
    { details: { missing } },
  )
}

function checkedRulesDigest(change: ChangeView): Hex32 {
  const computed = rulesDigest(change.rules)
  if (computed === change.rulesDigest) return computed
  throw new CountersignError(
    'RULES_CHANGED',
    'The server sent a rules digest that does not match its rules. Nothing was signed.',
    { details: { claimed: change.rulesDigest, computed } },
  )
}

function opOf(op: ProposedOp, detached: Uint8Array[]): Op {
  if (op.action === 'delete') return { action: 'delete', path: op.path }
  if ('sealed' in op) return { action: 'put', path: op.path, sealed: op.sealed }
  if ('part' in op) {
    detached.push(op.part)
    const named = { digest: detachedDigest(op.part), size: op.part.length }
    return { action: 'put', path: op.path, detached: named }
  }
  if (op.detach ?? isLarge(op)) {
    const part = encodeDetached(op.value, salt())
    detached.push(part.bytes)
    return { action: 'put', path: op.path, detached: { digest: part.digest, size: part.size } }
  }
  return { action: 'put', path: op.path, value: op.value }
}

function isLarge(op: { readonly path: Path; readonly value: Json }): boolean {
  return !op.path.startsWith('/sys/') && encodeCanonical(op.value).length > inlineBytesMax
}

function originOf(origin: ProposeInput['origin'], detached: Uint8Array[]): ProposeBody['origin'] {
  if (origin === undefined) return undefined
  const { proof, ...named } = origin
  return { ...named, proofDigest: addPart(proof, detached) }
}

function detach(text: string | undefined, detached: Uint8Array[]): Hex32 | undefined {
  return text === undefined || text === '' ? undefined : addPart(text, detached)
}

/** Appends the value to `detached`, and returns the digest by which the body names it. */
function addPart(value: Json, detached: Uint8Array[]): Hex32 {
  const part = encodeDetached(value, salt())
  detached.push(part.bytes)
  return part.digest
}

function salt(): string {
  return randomBytes(16).toString('hex')
}

function sortedByPath<T extends { readonly path: Path }>(items: readonly T[]): readonly T[] {
  const sorted = items.toSorted((a, b) => compareCodeUnits(a.path, b.path))
  const twice = sorted.find((item, i) => i > 0 && item.path === sorted[i - 1]?.path)
  if (twice !== undefined) throw badInput(`${twice.path} appears twice in the change`)
  return sorted
}
