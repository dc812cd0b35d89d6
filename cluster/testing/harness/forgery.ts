/** Forges and alters signed messages, for the attacks and the demo. */
import { composeDecision, type SignedMessage } from '../../../src/client/api/index.js'
import {
  encodeCanonical,
  pae,
  type JsonObject,
  type Signer,
} from '../../../src/core/signing/index.js'
import { generateSigner } from '../../../src/core/signing/key-file.js'
import type { ProcessCluster } from './process-cluster.js'

/** Returns an approval in this person's name, signed with a key of the attacker. */
export async function forgeApproval(
  harness: ProcessCluster,
  person: string,
  changeId: string,
): Promise<SignedMessage> {
  const { value: change } = await harness.client.getChange(changeId, { asker: person })
  const { keyId } = await harness.signerOf(person)
  const { clusterId } = harness.cluster.file
  const composed = composeDecision({ clusterId, person, keyId, change, decision: 'approve' })
  const { type, bytes, detached } = composed
  // Every field is right, key id included; only the signature comes from another key.
  const signature = generateSigner().sign(pae(type, bytes))
  return { envelope: { type, body: bytes, signature, keyId }, detached }
}

/** Returns the message with these fields replaced. It keeps the old signature, unless `signer` is given. */
export function altered(
  { envelope, detached }: SignedMessage,
  fields: JsonObject,
  signer?: Signer,
): SignedMessage {
  const before = JSON.parse(Buffer.from(envelope.body).toString('utf8')) as JsonObject
  const body = encodeCanonical({ ...before, ...fields })
  const signature = signer?.sign(pae(envelope.type, body)) ?? envelope.signature
  return { envelope: { ...envelope, body, signature }, detached }
}
