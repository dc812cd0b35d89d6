/** A key request is a public key with its own signature over an `ack`, which proves that the holder has the private
 * key. It contains no secret. The person who proposes to register the key needs it. */
import {
  decodeBody,
  featureLevelMax,
  type KeyUse,
  type PersonKey,
} from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { shortId } from '../../base/short-id.js'
import { composeAck, signAsync } from '../../client/api/index.js'
import {
  decodePersonKey,
  copyKeyDescription,
  envelopeFromJson,
  envelopeToJson,
  toBase64,
  verifyEnvelope,
  type AsyncSigner,
  type Json,
  type KeyDescription,
} from '../../core/signing/index.js'
import { DocumentFields } from '../../domain/formats/index.js'
import { badInput, withAdvice } from '../../base/failures.js'
import { readAccounts } from './accounts.js'
import { requireLongestMessage } from './longest-message.js'

/** `algorithm` and `authenticator` are present only for a passkey or security key. */
export interface KeyRequest extends KeyDescription {
  readonly format: 1
  readonly person: string
  readonly keyId: string
  readonly uses: readonly KeyUse[]
  /**
   * The accounts in CI systems that the holder claims. The proof does not cover them, so approvers must review them.
   */
  readonly accounts?: readonly string[]
  /** The DSSE envelope of the `ack`. */
  readonly proof: Json
}

export async function makeKeyRequest(
  holder: { readonly clusterId: string; readonly person: string; readonly nowMs: number },
  signer: AsyncSigner,
  uses: readonly KeyUse[],
): Promise<KeyRequest> {
  const { clusterId, person, nowMs } = holder
  const ack = composeAck({
    clusterId,
    person,
    keyId: signer.keyId,
    notAfter: nowMs + proofLifetimeMs,
  })
  const { envelope } = await signAsync(ack, signer)
  await requireLongestMessage(signer, uses)
  return {
    format: 1,
    person,
    keyId: signer.keyId,
    ...(signer.description ?? { publicKey: toBase64(signer.publicKeySpki) }),
    uses: [...uses].sort(),
    proof: envelopeToJson(envelope),
  }
}

/** The cluster id in a request that was made before the cluster existed. Such a request works only for `init`. */
export const noCluster = '0'.repeat(64)

/** A signed message may be valid for at most 30 days. One day is left for clock differences. */
const proofLifetimeMs = 29 * 86_400_000

export function decodeKeyRequest(document: Json, file: string): KeyRequest {
  const request = fieldsOfRequest(document, file)
  const key = decodePersonKey(request)
  if (key.kind === 'refused') throw badInput(`${file}: ${key.refusal.message}`)
  if (key.keyId !== request.keyId) throw badInput(`${file}: keyId does not match publicKey.`)
  const proof = envelopeFromJson(request.proof)
  if (proof.kind === 'refused') throw badInput(`${file}: ${proof.refusal.message}`)
  if (!verifyEnvelope(proof.envelope, key.publicKey)) {
    throw badInput(`${file}: the proof was not signed with this key.`)
  }
  return request
}

/** Each error names the file, because `init` reads several. */
function fieldsOfRequest(document: Json, file: string): KeyRequest {
  try {
    const fields = new DocumentFields(document, '')
    if (fields.whole('format') !== 1) throw badInput('format must be 1.')
    const request: KeyRequest = {
      format: 1,
      person: fields.text('person'),
      keyId: fields.text('keyId'),
      ...descriptionIn(fields, fields.text('publicKey')),
      // The nodes refuse a use that does not exist, or does not suit the person's kind.
      uses: fields.texts('uses') as KeyUse[],
      ...(fields.has('accounts') && { accounts: readAccounts(fields.texts('accounts')) }),
      proof: fields.any('proof') ?? null,
    }
    fields.end()
    return request
  } catch (thrown) {
    if (!(thrown instanceof CountersignError)) throw thrown
    const { next = 'Ask its owner to send the request again, unchanged.' } = thrown.details
    const message = `${file} is not a key request of format 1: ${thrown.message}`
    throw withAdvice(thrown, String(next), message)
  }
}

/** Does not validate the fields, because `decodePersonKey` does. */
export function descriptionIn(fields: DocumentFields, publicKey: string): KeyDescription {
  const algorithm = fields.any('algorithm')
  const authenticator = fields.any('authenticator')
  return {
    ...(algorithm !== undefined && { algorithm }),
    publicKey,
    ...(authenticator !== undefined && { authenticator }),
  } as unknown as KeyDescription
}

/** Returns the option that keeps these uses in a suggested command. It is empty for the default uses. */
export function usesArgument(uses: KeyRequest['uses']): string {
  // The uses may come from somebody else's file, and only plain words are safe to paste into a shell.
  const list = uses
    .filter((use) => /^[a-z]+$/.test(use))
    .sort()
    .join(',')
  return list === '' || list === 'approve,propose' ? '' : ` --uses ${list}`
}

/** The nodes would refuse a proof for another cluster. This refuses it earlier, with advice. */
export function refuseOtherCluster(request: KeyRequest, clusterId: string, file: string): void {
  const envelope = envelopeFromJson(request.proof)
  if (envelope.kind === 'refused') throw badInput(`${file}: ${envelope.refusal.message}`)
  const decoded = decodeBody(envelope.envelope, featureLevelMax)
  if (decoded.kind === 'refused') throw badInput(`${file}: ${decoded.refusal.message}`)
  const madeFor = decoded.signed.body.clusterId
  if (madeFor === clusterId) return
  const { person } = request
  throw badInput(
    madeFor === noCluster
      ? `${file} was created without a cluster. It can only be used to found one.`
      : `${file} was created for another cluster, ${shortId(madeFor)}.`,
    `Ask ${person} to run \`countersign key request --as ${person} --cluster-id ${clusterId}${usesArgument(request.uses)}\` and send you the new file.`,
  )
}

export function keyDocument(request: KeyRequest): PersonKey {
  return {
    keyId: request.keyId,
    person: request.person,
    algorithm: 'ed25519',
    ...copyKeyDescription(request),
    uses: request.uses,
    proof: request.proof,
    status: 'active',
  }
}
