/** Receipts that nodes and people make up together: every digest and signature fits, whatever it says. */
import type { Receipt } from '../../../src/audit/receipt/index.js'
import {
  encodeCanonical,
  messageDigest,
  payloadType,
  signBody,
  type Envelope,
  type Json,
  type JsonObject,
  type Signer,
} from '../../../src/signing/index.js'
import { certifiedLie, type Lie } from '../../audit/receipt/lying-nodes.js'
import { signerOf } from '../../support/state-machine/harness.js'

export interface Forgery extends Lie {
  readonly proposal?: JsonObject
  readonly rules?: Json
  /** The keys of the receipt that are not the usual ones of their owners. */
  readonly signers?: readonly Signer[]
  /** Default: all of the receipt. */
  readonly approvers?: readonly string[]
  /** Applied to the body of the first approval, after its digests were put right. */
  readonly approval?: (body: JsonObject) => JsonObject
  /** The same for the risk report. Null: there is none. */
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
    ...{ person: personOf(each), keyId: each.keyId },
    messageDigest: digestOf(approvals[at] ?? each),
  }))
  const { takenBack } = receipt
  const rolledBack = takenBack && {
    ...takenBack,
    leaf: { ...takenBack.leaf, body: { ...(takenBack.leaf['body'] as JsonObject), contentDigest } },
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
