/** The keys of people, at `/sys/keys/<keyId>` and in genesis. A key is revoked, never deleted. */
import type { Refusal } from '../../../base/errors.js'
import { fieldText } from '../../../base/refusals/approval-texts.js'
import { fromBase64 } from '../../signing/base64.js'
import { canonicalText } from '../../signing/canonical-json.js'
import { envelopeFromJson, payloadType, verifyEnvelope } from '../../signing/envelope.js'
import { decodePersonKey } from '../../signing/person-key.js'
import { computeKeyId, rawPublicKey } from '../../signing/verify.js'
import { features, predates, laterSignature, signatureFormsAt } from '../bodies/features.js'
import {
  anyJson,
  base64,
  hex32,
  id,
  invalid,
  isHex,
  object,
  oneOf,
  optional,
  required,
  setOfStrings,
  within,
  type FormCheck,
  type FieldsOf,
} from '../forms/shape.js'
import type { KeyUse, Person, PersonKey, PersonKind } from './types.js'
import type { DocumentKind, Succession } from './document-kind.js'
import { holdsKey } from './node.js'
import { serviceScopeOf } from '../service-scope.js'

const plainFields: FieldsOf<Omit<PersonKey, 'authenticator'>> = {
  keyId: required(hex32),
  person: required(id),
  algorithm: required(oneOf('ed25519')),
  publicKey: required(base64),
  uses: required(
    setOfStrings(oneOf('propose', 'approve', 'detect', 'analyse'), { min: 1, max: 4 }),
  ),
  proof: optional(anyJson),
  status: required(oneOf('active', 'revoked')),
}

/** The shape before the feature level that adds authenticators. */
const plainKey = object<Omit<PersonKey, 'authenticator'>>(plainFields, checkId)

/** signing/ validates `algorithm` and `authenticator`. */
const fields = { ...plainFields, algorithm: required(anyJson), authenticator: optional(anyJson) }

/** The shape before the feature level that adds checks. */
const keyWithoutChecks = object<PersonKey>(fields, checkId)

const keyWithUses = (use: FormCheck, check = checkId): FormCheck =>
  object<PersonKey>({ ...fields, uses: required(setOfStrings(use, { min: 1, max: 4 })) }, check)

/** The shape before the feature level that adds scoped services. */
const keyWithoutReports = keyWithUses(oneOf('propose', 'approve', 'detect', 'analyse', 'check'))

const anyUse = oneOf('propose', 'approve', 'detect', 'analyse', 'check', 'report')

export const key = keyWithUses(anyUse)

/** Spares the test of the curve point, which takes most of the time. Code that verifies with the key runs it. */
const registeredKey = keyWithUses(anyUse, (one, at) => {
  const spki = fromBase64(one.publicKey)
  const isPlain = one.algorithm === 'ed25519' && one.authenticator === undefined
  const fits = isPlain && spki !== null && rawPublicKey(spki) !== null
  return fits && computeKeyId(spki) === one.keyId ? null : checkId(one, at)
})

function keyAt(level: number): FormCheck {
  if (predates(level, 'authenticators')) return plainKey
  if (predates(level, 'checks')) return keyWithoutChecks
  if (predates(level, 'scopedServices')) return keyWithoutReports
  return key
}

function checkId(one: PersonKey, at: string): Refusal | null {
  const decoded = decodePersonKey(one)
  if (decoded.kind === 'refused') return invalid(at, decoded.refusal.message)
  if (decoded.keyId === one.keyId) return null
  const why =
    one.authenticator === undefined
      ? 'is not the SHA-256 of publicKey'
      : 'is not the digest of algorithm, authenticator and publicKey'
  return invalid(within(at, 'keyId'), why)
}

export const keyRow: DocumentKind<PersonKey> = {
  path: '/sys/keys/',
  isName: (name) => isHex(name, 32),
  nameField: 'keyId',
  change: 'identity',
  level: features.basics,
  check: keyAt,
  checkStored: registeredKey,
  mayDelete: false,
  mayFollow: (after, _keyId, input) => checkKey(after, input),
  weakens: (after, keyId, { before }) => !isAsTight(before.key(keyId), after),
}

const usesOf: Readonly<Record<PersonKind, readonly KeyUse[]>> = {
  human: ['approve', 'propose'],
  agent: ['propose'],
  service: ['analyse', 'detect', 'check'],
}

/** Checks a key's uses against its owner's kind. For example, agents never approve and humans never detect. */
export function checkUses(
  one: PersonKey,
  owner: Person,
  at: string,
  level: number,
): Refusal | null {
  if (one.authenticator !== undefined && owner.kind !== 'human') {
    return invalid(within(at, 'algorithm'), `must be ed25519: ${owner.id} is of kind ${owner.kind}`)
  }
  // Every replica holds the keys of such a service, so they must be good for no message of the log but a check.
  if (serviceScopeOf(owner) !== undefined) {
    if (one.uses.join() === 'report') return null
    if (one.uses.join() === 'check' && !predates(level, 'trials')) return null
    return invalid(
      within(at, 'uses'),
      `may hold only report: ${owner.id} is a service with a scope`,
    )
  }
  // A check runs a command on content that nobody has approved yet, so its key is the easiest to steal.
  if (one.uses.includes('check') && one.uses.length > 1) {
    return invalid(within(at, 'uses'), 'may hold nothing beside check')
  }
  // A service may hold `propose`, but only for changes that carry proof from another cluster.
  const mayBring = owner.kind === 'service' && !predates(level, 'federation')
  const wrong = one.uses.find(
    (use) => !usesOf[owner.kind].includes(use) && !(mayBring && use === 'propose'),
  )
  if (wrong === undefined) return null
  return invalid(within(at, 'uses'), `may not hold ${wrong}: ${owner.id} is of kind ${owner.kind}`)
}

/** A key's owner and proof never change, and `revoked` is final. */
function checkKey(one: PersonKey, input: Succession): Refusal | null {
  const at = `/sys/keys/${one.keyId}`
  const owner = input.after.person(one.person)
  if (owner === undefined) return invalid(`${at}.person`, `${one.person} is not known`)
  const uses = checkUses(one, owner, at, input.featureLevel)
  if (uses !== null) return uses
  const old = input.before.key(one.keyId)
  if (old === undefined) return checkNewKey(one, at, input)
  if (proofText(old.proof) !== proofText(one.proof)) {
    return invalid(`${at}.proof`, fieldText.proofFixed)
  }
  if (old.person !== one.person) return invalid(`${at}.person`, fieldText.ownerFixed)
  if (old.status === 'revoked' && one.status !== 'revoked') {
    return invalid(`${at}.status`, fieldText.revokedIsFinal)
  }
  return null
}

function proofText(proof: PersonKey['proof']): string {
  return proof === undefined ? '' : canonicalText(proof)
}

function checkNewKey(one: PersonKey, at: string, input: Succession): Refusal | null {
  if (one.status !== 'active') return invalid(`${at}.status`, 'must be active in a new key')
  if (holdsKey(input.before.nodes(), one.publicKey)) {
    return invalid(`${at}.publicKey`, fieldText.nodeKey)
  }
  return checkUnused(one, at, input) ?? checkProof(one, `${at}.proof`, input)
}

/**
 * One private key has a different id for each algorithm and web origin. Registered twice, it could count as two people
 * or outlive a revocation.
 */
function checkUnused(one: PersonKey, at: string, input: Succession): Refusal | null {
  if (predates(input, 'authenticators')) return null
  for (const other of input.after.keys()) {
    if (other.publicKey !== one.publicKey || other.keyId === one.keyId) continue
    // The message omits the other key, because the order of keys differs between nodes.
    return invalid(`${at}.publicKey`, 'is registered under another key id')
  }
  return null
}

/** Checks the proof of possession: an `ack` for this cluster, signed by the key, that names the key and its owner. */
function checkProof(one: PersonKey, at: string, input: Succession): Refusal | null {
  if (one.proof === undefined) return invalid(at, 'is missing: an ack signed by the new key')
  const decoded = envelopeFromJson(one.proof, signatureFormsAt(input.featureLevel))
  if (decoded.kind === 'refused') return invalid(at, decoded.refusal.message)
  const { envelope } = decoded
  if (envelope.type !== payloadType('ack')) return invalid(at, 'is not of type ack')
  const ack = input.decodeAck(envelope)
  if (ack.kind === 'refused') return invalid(at, ack.refusal.message)
  const { clusterId, person, keyId } = ack.body
  if (clusterId !== input.clusterId) return invalid(at, `was made for cluster ${clusterId}`)
  if (person !== one.person || keyId !== one.keyId) {
    return invalid(at, fieldText.proofOfOther)
  }
  const own = decodePersonKey(one)
  const isSigned =
    own.kind === 'ok' &&
    laterSignature(own.publicKey, envelope.signature, input.featureLevel) === null &&
    verifyEnvelope(envelope, own.publicKey, input.verify)
  // The audit log records this text, so it cannot name the level. The page does, before it makes a request.
  return isSigned ? null : invalid(at, 'is not signed by the new key')
}

/** Revoking a key or reducing its uses is never delayed. */
function isAsTight(before: PersonKey | undefined, after: PersonKey): boolean {
  if (after.status === 'revoked') return true
  return before?.status === 'active' && after.uses.every((use) => before.uses.includes(use))
}
