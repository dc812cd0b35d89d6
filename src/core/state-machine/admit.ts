/**
 * Checks 1 to 6 of every signed message (docs/reference/approval-model.md), which authenticate the sender. A failure is
 * "noise": it is counted and changes nothing else. Noise in the log means that the leader appended a message that it
 * should have refused.
 */
import { decodeBody, type SignedBody } from '../approval/bodies/decode-body.js'
import { laterSignature } from '../approval/bodies/features.js'
import type { Person, PersonKey } from '../approval/documents/types.js'
import { commandBytesMaxFor } from '../approval/bodies/sizes.js'
import type { Hex32, Op } from '../approval/types.js'
import { caches } from '../../base/caches.js'
import { refusal, type Refusal } from '../../base/errors.js'
import { machineText } from '../../base/refusals/machine-texts.js'
import { whyAssertionMisfits } from '../signing/assertion.js'
import { pae, type Envelope } from '../signing/envelope.js'
import { sha256Hex } from '../signing/hash.js'
import type { Json } from '../signing/json.js'
import type { PublicKey, Verify } from '../signing/verify.js'
import type { ClusterConstants } from './apply-context.js'
import type { Command } from './commands.js'
import { decodePart } from './decode-part.js'
import { refuse, type Refused } from './refused.js'
import type { State } from './state/state.js'
import { limits } from '../approval/limits.js'

/** A message whose encoding, cluster, key and signature are valid. */
export interface Admitted {
  readonly message: AdmittedMessage
  readonly messageDigest: Hex32
  readonly envelope: Envelope
  readonly detached: readonly Uint8Array[]
  /** The values of the detached parts, by digest. */
  readonly parts: ReadonlyMap<Hex32, Json>
  readonly person: Person
  readonly key: PersonKey
}

type Admission =
  | { readonly kind: 'admitted'; readonly admitted: Admitted }
  | { readonly kind: 'noise'; readonly refusal: Refusal }

export function admit(
  constants: ClusterConstants,
  state: State,
  read: ParseResult,
  verify: Verify,
): Admission {
  if (read.kind === 'refused') return noise(read.refusal)
  const { parsed } = read
  const { message, messageDigest, envelope, detached, parts } = parsed
  const { clusterId, person: personId, keyId } = message.body
  if (clusterId !== constants.clusterId) {
    return noise(
      refusal(
        'WRONG_CLUSTER',
        machineText.wrongCluster({ id: clusterId, ourId: constants.clusterId }),
        { signedFor: clusterId, clusterId: constants.clusterId },
      ),
    )
  }
  const key = state.governance.key(keyId)
  if (key === undefined) {
    return noise(refusal('UNKNOWN_KEY', machineText.unknownKey({ id: keyId }), { field: 'keyId' }))
  }
  const person = state.governance.person(key.person)
  if (person === undefined || key.person !== personId) {
    return noise(
      refusal('UNKNOWN_KEY', machineText.keyOfOther({ id: keyId, person: personId }), {
        field: 'person',
      }),
    )
  }
  const publicKey = state.governance.publicKey(keyId)
  const later = laterSignature(publicKey, envelope.signature, state.governance.featureLevel)
  if (later !== null || !parsed.isSignedBy(publicKey, verify)) {
    const fault = whyAssertionMisfits(publicKey, envelope.signature) ?? later
    const text =
      fault === null
        ? machineText.badSignature({ person: personId })
        : `The signature of ${personId} is not valid: ${fault}.`
    return noise(refusal('BAD_SIGNATURE', text, { field: 'signature', keyId }))
  }
  return {
    kind: 'admitted',
    admitted: { message, messageDigest, envelope, detached, parts, person, key },
  }
}

function noise(refused: Refusal): Admission {
  return { kind: 'noise', refusal: refused }
}

type Submit = Extract<Command, { kind: 'submit' }>

export type AdmittedMessage = Exclude<SignedBody, { readonly word: 'stamp' }>

type ParseResult = { readonly kind: 'ok'; readonly parsed: ParsedMessage } | Refused

/**
 * A decoded message with its detached parts and digest. All of it follows from the bytes and the feature level, without
 * the state (checks 1 to 3 of docs/reference/approval-model.md).
 *
 * Signatures are verified on the main thread: passing one to a worker costs more than the check, and pays off only with
 * idle cores. A follower verifies at apply, because doing so before it acknowledges an append would delay the commit.
 */
class ParsedMessage {
  readonly message: AdmittedMessage
  readonly messageDigest: Hex32
  readonly envelope: Envelope
  readonly detached: readonly Uint8Array[]
  /** The values of the detached parts, by digest. */
  readonly parts: ReadonlyMap<Hex32, Json>
  private readonly signedBytes: Uint8Array
  private lastCheck: {
    readonly publicKey: PublicKey
    readonly verify: Verify
    readonly isSigned: boolean
  } | null = null

  constructor(command: Submit, message: AdmittedMessage, parts: ReadonlyMap<Hex32, Json>) {
    const { envelope, detached } = command
    this.message = message
    this.envelope = envelope
    this.detached = detached
    this.parts = parts
    this.signedBytes = pae(envelope.type, envelope.body)
    this.messageDigest = sha256Hex(this.signedBytes)
  }

  /** Verifies the signature, and caches the result for the last key. */
  isSignedBy(publicKey: PublicKey, verify: Verify): boolean {
    const { lastCheck } = this
    if (caches.isOn && lastCheck?.publicKey === publicKey && lastCheck.verify === verify) {
      return lastCheck.isSigned
    }
    const isSigned = verify(publicKey, this.signedBytes, this.envelope.signature)
    this.lastCheck = { publicKey, verify, isSigned }
    return isSigned
  }
}

/**
 * Lets each node decode and verify a message once. The leader needs the result twice, before it appends a command and
 * when it applies it, so the result is cached by command object. A follower needs it only at apply.
 */
export class ParseCache {
  private readonly kept = caches.byObject<
    Submit,
    { readonly level: number; readonly read: ParseResult }
  >()

  /** Parses the command and caches the result for {@link take}. */
  keep(command: Submit, level: number): ParseResult {
    const read = readMessage(command, level)
    this.kept.set(command, { level, read })
    return read
  }

  /** Returns the cached result for this command object and feature level, or parses the command. */
  take(command: Submit, level: number): ParseResult {
    const kept = this.kept.get(command)
    if (kept?.level === level) return kept.read
    // A large message takes several attempts to apply.
    const isLarge = command.envelope.body.length > limits.bodyBytesMax
    return isLarge ? this.keep(command, level) : readMessage(command, level)
  }
}

function readMessage(command: Submit, level: number): ParseResult {
  const { envelope, detached } = command
  const decoded = decodeMessage(envelope, level)
  if (decoded.kind === 'refused') return decoded
  const parts = decodeParts(decoded.message, envelope, detached)
  if (parts.kind === 'refused') return parts
  return { kind: 'ok', parsed: new ParsedMessage(command, decoded.message, parts.values) }
}

type DecodedMessage = { readonly kind: 'ok'; readonly message: AdmittedMessage } | Refused

/** Checks 1 to 3. A stamp (a node's signed clock reading) is refused, because people cannot submit one. */
function decodeMessage(envelope: Envelope, level: number): DecodedMessage {
  const decoded = decodeBody(envelope, level)
  if (decoded.kind === 'refused') return decoded
  const { signed } = decoded
  switch (signed.word) {
    case 'propose':
    case 'withdraw':
    case 'activate':
    case 'rollback':
    case 'comment':
    case 'stage':
    case 'risk':
    case 'check':
    case 'detect':
    case 'tally':
    case 'ack':
      return { kind: 'ok', message: signed }
    case 'approve':
    case 'reject':
    case 'revoke':
    case 'ratify':
      return { kind: 'ok', message: { word: signed.word, body: signed.body } }
    case 'stamp':
      return refuseFor('BAD_TYPE', machineText.typeNotForPeople({ type: signed.word }))
  }
}

type DecodedParts = { readonly kind: 'ok'; readonly values: ReadonlyMap<Hex32, Json> } | Refused

/**
 * Detached parts (values and comments sent beside the body) are not signed, so they must be exactly those that the body
 * names by digest. A mismatch is noise, so that attaching other parts cannot use up a signed message.
 */
function decodeParts(
  message: AdmittedMessage,
  envelope: Envelope,
  detached: readonly Uint8Array[],
): DecodedParts {
  const bytes = detached.reduce((sum, part) => sum + part.length, envelope.body.length)
  const most = commandBytesMaxFor(envelope.body)
  if (bytes > most) return refuseFor('TOO_LARGE', machineText.messageTooLarge({ bytes, most }))
  const named = namedParts(message)
  if (named === undefined) {
    return refuseFor('BODY_INVALID', 'The body names one detached part with two sizes.')
  }
  const values = new Map<Hex32, Json>()
  for (const part of detached) {
    const { digest, decoded } = decodePart(part)
    const size = named.get(digest)
    if (size === undefined || values.has(digest)) {
      return refuseFor('BODY_INVALID', `The body does not name the detached part ${digest}.`)
    }
    if (size !== 'any' && size !== part.length) {
      return refuseFor('BODY_INVALID', machineText.wrongPartSize({ id: digest }))
    }
    if (decoded.kind === 'refused') return decoded
    values.set(digest, decoded.value)
  }
  for (const digest of named.keys()) {
    if (!values.has(digest)) {
      return refuseFor('BODY_INVALID', `The detached part ${digest} is missing.`)
    }
  }
  return { kind: 'ok', values }
}

/** Returns the size of each part that the body names, or undefined if it gives one part two sizes. */
function namedParts(message: AdmittedMessage): ReadonlyMap<Hex32, number | 'any'> | undefined {
  const named = new Map<Hex32, number | 'any'>()
  if (message.word === 'propose') {
    const { body } = message
    const ops: readonly Op[] = [...body.ops, ...(body.rollback?.ops ?? [])]
    for (const op of ops) {
      if (!('detached' in op)) continue
      const { digest, size } = op.detached
      if ((named.get(digest) ?? size) !== size) return undefined
      named.set(digest, size)
    }
    for (const digest of [body.rationaleDigest, body.origin?.proofDigest]) {
      if (digest !== undefined && !named.has(digest)) named.set(digest, 'any')
    }
  } else if (message.word === 'risk') {
    named.set(message.body.reportDigest, 'any')
  } else if (message.word === 'check') {
    if (message.body.reportDigest !== undefined) named.set(message.body.reportDigest, 'any')
  } else if (message.word === 'detect') {
    named.set(message.body.evidenceDigest, 'any')
  } else if ('commentDigest' in message.body) {
    named.set(message.body.commentDigest, 'any')
  }
  return named
}

function refuseFor(code: Refusal['code'], message: string): Refused {
  return refuse(refusal(code, message))
}
