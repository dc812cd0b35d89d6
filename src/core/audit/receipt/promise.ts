/**
 * A promise is one node's signed statement, before the others have cosigned, that a leaf will be in the log. It does
 * not prove the change. But if the log gets a different leaf at that index, the promise is evidence against the node,
 * and genesis is enough to verify it.
 */
import { toHex } from '../../signing/base64.js'
import { decodeCanonical } from '../../signing/canonical-json.js'
import { payloadType, verifyEnvelope, type Envelope } from '../../signing/envelope.js'
import type { JsonObject } from '../../signing/json.js'
import { decodePublicKey } from '../../signing/verify.js'
import { hashOfLeaf } from '../frozen/activation-leaf.js'
import { bad, good, missing, type ReceiptFinding } from './finding.js'
import { checkCluster, type ClusterDocuments, type Trust } from './check-cluster.js'

export const promiseFormat = 'countersign.promise.v1'

export interface NodePromise extends ClusterDocuments {
  /** The activation's leaf. */
  readonly leaf: JsonObject
  /** Signed with the node key, which also signs the node's timestamps. The log's keys are never used for this. */
  readonly promise: Envelope
}

export interface PromisedPosition {
  readonly clusterId: string
  readonly node: string
  /** Log index and term of the entry. */
  readonly index: number
  readonly term: number
  /** Index and hash of the leaf. */
  readonly leaf: number
  readonly leafHash: string
  /** The deadline for certification, in ms since the Unix epoch on the node's clock. */
  readonly dueBy: number
}

interface PromiseReport {
  readonly findings: readonly ReceiptFinding[]
  /** Null unless every finding is valid. */
  readonly place: PromisedPosition | null
}

export function checkPromise(file: NodePromise, trust: Trust): PromiseReport {
  const { leaf, promise } = file
  const clusterCheck = checkCluster(file, trust)
  const failed = (finding: ReceiptFinding): PromiseReport => ({
    findings: [clusterCheck.finding, finding],
    place: null,
  })
  if (clusterCheck.cluster === null) return { findings: [clusterCheck.finding], place: null }
  const { clusterId, nodes, unnamed } = clusterCheck.cluster
  if (unnamed !== undefined) return failed(missing('promise', unnamed))
  const place = decodePromisedPosition(promise)
  if (place?.clusterId !== clusterId || place.leafHash !== toHex(hashOfLeaf(leaf))) {
    return failed(bad('promise', 'the promise is for another leaf'))
  }
  const node = nodes.find(({ id }) => id === place.node)
  if (node === undefined)
    return failed(
      missing('promise', `${place.node} is not one of the nodes that the log began with`),
    )
  const key = decodePublicKey(node.nodeKey)
  const isSigned = key.kind === 'ok' && verifyEnvelope(promise, key.publicKey)
  if (!isSigned) return failed(bad('promise', `${place.node} has not signed it`))
  const found = `${place.node} promises it as entry ${place.leaf} of the log`
  return { findings: [clusterCheck.finding, good('promise', found)], place }
}

const numbers = ['index', 'term', 'leaf', 'dueBy'] as const
const texts = ['clusterId', 'node', 'leafHash'] as const

function decodePromisedPosition({ type, body }: Envelope): PromisedPosition | null {
  const decoded = decodeCanonical(body)
  if (type !== payloadType('promise') || decoded.kind === 'refused') return null
  const fields = decoded.value as JsonObject | null
  const isWhole =
    numbers.every((name) => typeof fields?.[name] === 'number') &&
    texts.every((name) => typeof fields?.[name] === 'string')
  return isWhole ? (fields as unknown as PromisedPosition) : null
}
