/** A new member asks the others for their settings, which hold secrets. Only its approved node key can ask. */
import { verifyStrict, type Signer } from '../../../core/signing/index.js'

interface Question {
  readonly clusterId: string
  /** The node that is asked, so that it cannot repeat the question to another. */
  readonly to: string
}

const bytesOf = ({ clusterId, to }: Question): Uint8Array =>
  new TextEncoder().encode(`countersign.settings-question.v1 ${clusterId} ${to}`)

export const signSettingsQuestion = (question: Question, nodeKey: Signer): Uint8Array =>
  nodeKey.sign(bytesOf(question))

/** `asker` is undefined if the peer is no member. */
export function isAskedByMember(
  question: Question,
  signature: Uint8Array,
  asker: { readonly nodeKey: Uint8Array } | undefined,
): boolean {
  return asker !== undefined && verifyStrict(asker.nodeKey, bytesOf(question), signature)
}
