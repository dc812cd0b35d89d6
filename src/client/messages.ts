/**
 * Bodies that people sign, exact to the byte. Composing and signing are two steps, so that a key may
 * stand in hardware or on a machine without network: compose here, sign the bytes there.
 *
 * A digest that a server provides is never signed blind: those of content, rules and risk are computed
 * from the raw revision, rules and report, and a server that claims others is refused.
 */
import { randomBytes } from 'node:crypto'
import { epochPath, rulesDigest } from '../approval/index.js'
import type {
  AckBody,
  ActionBody,
  ChangeKind,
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
  SamplesBody,
  Seen,
  StageBody,
} from '../approval/index.js'
import { CountersignError } from '../base/errors.js'
import type { ChangeView } from '../state-machine/index.js'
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
} from '../signing/index.js'
import { kindOfPaths, openRevision, openRisk, type OpenedRevision } from './raw.js'
import { messageLifeMs } from './signing-time.js'
import type { SignedMessage } from './types.js'

/** A body that is ready to be signed; `bytes` are what the signature will cover (inside the PAE). */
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
   * Refused once log time is past it; at most 30 days ahead. Default: a day from now by the clock of this machine.
   * `client.notAfter()` minds the cluster's time, too.
   */
  readonly notAfter?: Ms
}

/** An op as people mean it; the value is detached when asked for, or when it is large. */
export type ProposedOp =
  | { readonly action: 'put'; readonly path: Path; readonly value: Json; readonly detach?: boolean }
  | {
      readonly action: 'put'
      readonly path: Path
      readonly sealed: { readonly ciphertext: string; readonly keyReference: string }
    }
  /** A detached part as it was made elsewhere, so that its digest stays. */
  | { readonly action: 'put'; readonly path: Path; readonly part: Uint8Array }
  | { readonly action: 'delete'; readonly path: Path }

export interface ProposeInput extends Signatory {
  readonly title: string
  /** In any order; one op a path. */
  readonly ops: readonly ProposedOp[]
  /** One for each path of the ops, in any order, and the epoch if there is one: see `readCurrent`. */
  readonly base: readonly PathRevision[]
  /** Follows from the paths when absent. */
  readonly kind?: ChangeKind
  /** What a change of kind `rollback` rolls back. */
  readonly target?: ProposeBody['target']
  /** Default: a new one. With `revision` and `previousDigest`, see `nextRevisionOf`. */
  readonly changeId?: Hex16
  readonly revision?: number
  readonly previousDigest?: Hex32
  readonly asserts?: readonly PathRevision[]
  readonly dependsOn?: readonly Hex16[]
  /** From feature level 4 on. */
  readonly deploy?: ProposeBody['deploy']
  readonly notBefore?: Ms
  /** Whom it reaches when (docs/policies.md); from feature level 7 on. The last one has share 100. */
  readonly stages?: ProposeBody['stages']
  readonly activate?: 'auto' | 'manual'
  readonly open?: Duration
  readonly use?: Duration
  readonly rollback?: ProposeBody['rollback']
  /** The whole reason; travels as a detached part. */
  readonly rationale?: string
  /** Another cluster proves the change (docs/operating.md#federation); from feature level 8 on. */
  readonly origin?: Omit<Origin, 'proofDigest'> & { readonly proof: Json }
  readonly sponsor?: Id
  /** Accounts of those who started the job, such as `github:bob`; from feature level 11 on. */
  readonly requestedBy?: readonly string[]
  readonly provenance?: ProposeBody['provenance']
}

interface AboutChange extends Signatory {
  /** As `getChange` gave it, asked with this person as `asker`. */
  readonly change: ChangeView
  /**
   * Of the revision that the person has read. Where `change` was asked for again since, this refuses to sign
   * a later one: CONTENT_MISMATCH.
   */
  readonly contentDigest?: Hex32
  /** Mandatory for `reject`; travels as a detached part. */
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
  readonly action: 'pause' | 'resume'
}

export type AckInput = Signatory

/** Above it a value outside /sys/ is detached: a signed body has room for 40 KiB in all. */
const inlineBytesMax = 8 * 1024

/** The head that everybody can pin before the first certified checkpoint: nothing, H(""). */
const genesisHead: Seen = { size: 0, root: sha256Hex(new Uint8Array(0)) }

/** Throws INPUT_INVALID, KIND_MISMATCH, VALUE_NOT_CANONICAL. The nodes judge the rest. */
export function composePropose(input: ProposeInput): Composed<ProposeBody> {
  const detached: Uint8Array[] = []
  const ops = sortedByPath(input.ops).map((op) => opOf(op, detached))
  const epoch = input.base.filter(({ path }) => path === epochPath)
  const base = sortedByPath(input.base.filter((each) => !epoch.includes(each)))
  const asserts = [...(input.asserts ?? []), ...epoch]
  if (base.length !== ops.length || base.some((item, i) => item.path !== ops[i]?.path)) {
    throw invalid('base must name exactly the paths of the ops')
  }
  const requesters = [...new Set(input.requestedBy)].sort(compareCodeUnits)
  const body: ProposeBody = {
    ...headOf(input),
    changeId: input.changeId ?? randomBytes(16).toString('hex'),
    revision: input.revision ?? 1,
    ...given('previousDigest', input.previousDigest),
    kind: input.kind ?? kindOfPaths(ops.map((op) => op.path)),
    ...given('target', input.target),
    title: input.title,
    ops,
    base,
    ...given('asserts', asserts.length === 0 ? undefined : sortedByPath(asserts)),
    ...given('deploy', input.deploy),
    ...given('dependsOn', input.dependsOn?.toSorted(compareCodeUnits)),
    ...(input.notBefore !== undefined && { schedule: { notBefore: input.notBefore } }),
    ...given('stages', input.stages),
    ...given('activate', input.activate),
    ...given('open', input.open),
    ...given('use', input.use),
    ...given('rollback', input.rollback),
    ...given('rationaleDigest', detach(input.rationale, detached)),
    ...given('origin', originOf(input.origin, detached)),
    ...given('sponsor', input.sponsor),
    ...given('requestedBy', requesters.length === 0 ? undefined : requesters),
    ...given('provenance', input.provenance),
  }
  return composed('propose', body, detached)
}

/**
 * A decision on the latest revision of the change, which is opened and checked first. Throws
 * CONTENT_MISMATCH, RULES_CHANGED, RISK_CHANGED or WRONG_CLUSTER when what the server claims is not what its raw
 * data says.
 */
export function composeDecision(input: DecisionInput): Composed<DecisionBody> {
  const { change, decision } = input
  if (decision === 'reject' && (input.comment ?? '') === '') {
    throw invalid('Give a reason for the rejection.')
  }
  const opened = openRead(input)
  if ((decision === 'approve' || decision === 'ratify') && opened.missing.length > 0) {
    throw new CountersignError(
      'CONTENT_MISMATCH',
      'A detached value of this revision is missing, so it cannot be reviewed. Nothing was signed.',
      { details: { missing: opened.missing } },
    )
  }
  const detached: Uint8Array[] = []
  const body: DecisionBody = {
    ...headOf(input),
    decision,
    changeId: opened.body.changeId,
    revision: opened.body.revision,
    contentDigest: opened.contentDigest,
    rulesDigest: checkedRulesDigest(change),
    riskDigest: openRisk(change, opened)?.digest ?? 'none',
    seq: input.seq ?? change.nextSeq,
    seen: change.challenge ?? genesisHead,
    ...given('commentDigest', detach(input.comment, detached)),
  }
  return composed(decision, body, detached)
}

/** Withdraw, activate or roll back the latest revision, which is opened and checked first. */
export function composeAction(input: ActionInput): Composed<ActionBody> {
  const opened = openRead(input)
  const detached: Uint8Array[] = []
  const body: ActionBody = {
    ...headOf(input),
    changeId: opened.body.changeId,
    revision: opened.body.revision,
    contentDigest: opened.contentDigest,
    seq: input.seq ?? input.change.nextSeq,
    ...given('commentDigest', detach(input.comment, detached)),
  }
  return composed(input.action, body, detached)
}

/** Hold back the next stages of a change that goes out in stages, or let them come again. */
export function composeStage(input: StageInput): Composed<StageBody> {
  const { change, action, seq, comment } = input
  const opened = openRead(input)
  const detached: Uint8Array[] = []
  const body: StageBody = {
    ...headOf(input),
    changeId: opened.body.changeId,
    contentDigest: opened.contentDigest,
    action,
    seq: seq ?? change.nextSeq,
    ...given('commentDigest', detach(comment, detached)),
  }
  return composed('stage', body, detached)
}

/** A key says that it has seen the log: its proof of possession, and its acknowledgement. */
export function composeAck(input: AckInput): Composed<AckBody> {
  return composed('ack', { ...headOf(input), seen: genesisHead }, [])
}

/** What a service has measured, for `postSamples`: one message for all nodes. */
export function composeSamples(
  input: Pick<SamplesBody, 'clusterId' | 'person' | 'keyId' | 'samples'>,
): Composed<SamplesBody> {
  const { clusterId, person, keyId, samples } = input
  return composed('samples', { v: 1, clusterId, person, keyId, samples }, [])
}

/** Signs exactly `composed.bytes`. Throws KEY_USE when the body names another key. */
export function sign<Body extends { readonly keyId: Hex32 }>(
  message: Composed<Body>,
  signer: Signer,
): SignedMessage {
  return withSignature(message, signer.sign(bytesToSign(message, signer)))
}

/**
 * For `preview` alone: no node takes the message as anything else, so it may be sent before its author has
 * agreed. Nodes that are older than this program refuse it with BAD_SIGNATURE.
 */
export function signForPreview<Body extends { readonly keyId: Hex32 }>(
  message: Composed<Body>,
  signer: Signer,
): SignedMessage {
  return withSignature(message, signer.sign(previewBytes(bytesToSign(message, signer))))
}

/** {@link sign} with a key that has to be waited for, such as one in an ssh-agent or a key service. */
export async function signAsync<Body extends { readonly keyId: Hex32 }>(
  message: Composed<Body>,
  signer: AsyncSigner,
  { forPreview = false }: { readonly forPreview?: boolean } = {},
): Promise<SignedMessage> {
  const covered = bytesToSign(message, signer)
  return withSignature(message, await signer.sign(forPreview ? previewBytes(covered) : covered))
}

type OfKey = Composed<{ readonly keyId: Hex32 }>

function bytesToSign({ type, body, bytes }: OfKey, { keyId }: AsyncSigner): Uint8Array {
  if (keyId === body.keyId) return pae(type, bytes)
  throw new CountersignError('KEY_USE', 'The `keyId` in the body is not that of the signing key.', {
    details: { bodyKeyId: body.keyId, signerKeyId: keyId },
  })
}

function withSignature(message: OfKey, signature: Uint8Array): SignedMessage {
  const { type, body, bytes, detached } = message
  return { envelope: { type, body: bytes, signature, keyId: body.keyId }, detached }
}

function composed<Body extends object>(
  word: Parameters<typeof payloadType>[0],
  body: Body,
  detached: readonly Uint8Array[],
): Composed<Body> {
  const type = payloadType(word)
  const bytes = encodeCanonical(body as unknown as Json)
  return { type, body, bytes, digest: messageDigest(type, bytes), detached }
}

function headOf(input: Signatory): {
  readonly v: 1
  readonly clusterId: Hex32
  readonly person: Id
  readonly keyId: Hex32
  readonly notAfter: Ms
} {
  const { clusterId, person, keyId, notAfter } = input
  return { v: 1, clusterId, person, keyId, notAfter: notAfter ?? Date.now() + messageLifeMs }
}

/** The latest revision, if it is the one that was read. */
function openRead({ change, clusterId, contentDigest }: AboutChange): OpenedRevision {
  const opened = openRevision(change, { clusterId })
  if (contentDigest === undefined || contentDigest === opened.contentDigest) return opened
  throw new CountersignError(
    'CONTENT_MISMATCH',
    `${opened.body.person} has changed this since it was read. Nothing was signed.`,
    { details: { read: contentDigest, contentDigest: opened.contentDigest } },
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
    return {
      action: 'put',
      path: op.path,
      detached: { digest: part.digest, size: part.size },
    }
  }
  return { action: 'put', path: op.path, value: op.value }
}

function isLarge(op: { readonly path: Path; readonly value: Json }): boolean {
  return !op.path.startsWith('/sys/') && encodeCanonical(op.value).length > inlineBytesMax
}

function originOf(origin: ProposeInput['origin'], detached: Uint8Array[]): ProposeBody['origin'] {
  if (origin === undefined) return undefined
  const { proof, ...named } = origin
  const part = encodeDetached(proof, salt())
  detached.push(part.bytes)
  return { ...named, proofDigest: part.digest }
}

function detach(text: string | undefined, detached: Uint8Array[]): Hex32 | undefined {
  if (text === undefined || text === '') return undefined
  const part = encodeDetached(text, salt())
  detached.push(part.bytes)
  return part.digest
}

function salt(): string {
  return randomBytes(16).toString('hex')
}

function sortedByPath<T extends { readonly path: Path }>(items: readonly T[]): readonly T[] {
  const sorted = items.toSorted((a, b) => compareCodeUnits(a.path, b.path))
  const twice = sorted.find((item, i) => i > 0 && item.path === sorted[i - 1]?.path)
  if (twice !== undefined) throw invalid(`${twice.path} appears twice in the change`)
  return sorted
}

function given<K extends string, V>(name: K, value: V | undefined): { readonly [k in K]?: V } {
  return value === undefined ? {} : ({ [name]: value } as { readonly [k in K]: V })
}

function invalid(message: string): CountersignError {
  return new CountersignError('INPUT_INVALID', message)
}
