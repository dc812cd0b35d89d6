/** Receipts forged by nodes and people together: every digest and signature is valid, whatever the content. */
import type { Receipt } from '../../../src/core/audit/receipt/index.js'
import {
  encodeCanonical,
  messageDigest,
  payloadType,
  signBody,
  type Envelope,
  type Json,
  type JsonObject,
  type Signer,
} from '../../../src/core/signing/index.js'
import { certifiedLie, type Lie } from '../../core/audit/receipt/lying-nodes.js'
import { signerOf } from '../../support/state-machine/harness.js'

export interface Forgery extends Lie {
  readonly proposal?: JsonObject
  readonly rules?: Json
  /** Signers for keys in the receipt that are not their owners' default keys. */
  readonly signers?: readonly Signer[]
  /** The approvals to keep. By default all are kept. */
  readonly approvers?: readonly string[]
  /** Edits the body of the first approval, after its digests were updated. */
  readonly approval?: (body: JsonObject) => JsonObject
  /** Edits the body of the risk report. Null removes the report. */
  readonly report?: ((body: JsonObject) => JsonObject) | null
}

export const bodyOf = ({ body }: Envelope): JsonObject =>
  JSON.parse(Buffer.from(body).toString()) as JsonObject

const personOf = (envelope: Envelope): string => bodyOf(envelope)['person'] as string
const digestOf = ({ type, body }: Envelope): string => messageDigest(type, body)
const asIs = (body: JsonObject): JsonObject => body

export function forged(receipt: Receipt, forgery: Forgery): Receipt {
  const { rules = receipt.rules, approvers, approval = asIs, report = asIs } = forgery
  const signedAgain = (envelope: Envelope, body: JsonObject): Envelope => {
    const own = forgery.signers?.find(({ keyId }) => keyId === envelope.keyId)
    return signBody(envelope.type, body, own ?? signerOf(personOf(envelope)))
  }
  const revision = signedAgain(receipt.revision, forgery.proposal ?? bodyOf(receipt.revision))
  const contentDigest = digestOf(revision)
  const rulesDigest = messageDigest(payloadType('rules'), encodeCanonical(rules))
  const risk =
    receipt.risk &&
    report &&
    signedAgain(receipt.risk, report({ ...bodyOf(receipt.risk), contentDigest }))
  const riskDigest = risk === null ? 'none' : digestOf(risk)
  const kept = receipt.approvals.filter((each) => approvers?.includes(personOf(each)) ?? true)
  const number = bodyOf(revision)['revision'] ?? 1
  const approvals = kept.map((each, at) => {
    const body = { ...bodyOf(each), revision: number, contentDigest, rulesDigest, riskDigest }
    return signedAgain(each, at === 0 ? approval(body) : body)
  })
  const counted = kept.map((each, at) => ({
    person: personOf(each),
    keyId: each.keyId,
    messageDigest: digestOf(approvals[at] ?? each),
  }))
  const { takenBack: rollback } = receipt
  const rolledBack = rollback && {
    ...rollback,
    leaf: { ...rollback.leaf, body: { ...(rollback.leaf['body'] as JsonObject), contentDigest } },
  }
  return certifiedLie(
    { ...receipt, revision, rules, risk, approvals, takenBack: rolledBack },
    {
      records: forgery.records ?? {},
      leaf: { rulesDigest, ...forgery.leaf },
      body: { revision: number, contentDigest, riskDigest, counted, ...forgery.body },
    },
  )
}
