/**
 * Proves values that were written before a restore, or by the restore itself. Their leaves are in a log that has ended,
 * so the proof uses the state root that people signed in the restore document.
 */
import type { Hex16, Path } from '../../approval/types.js'
import { MapExtract } from '../state-map-proof.js'
import { fromHex } from '../../signing/base64.js'
import type { JsonObject } from '../../signing/json.js'
import { bad, good, missing, type ReceiptFinding } from './finding.js'
import { checkCluster, type ClusterDocuments, type Trust } from './check-cluster.js'
import type { ReceiptContent } from './check-content.js'

export const restoredStateFormat = 'countersign.stood.v1'

export interface RestoredStateProof extends ClusterDocuments {
  /** The stored records of the configuration tree, by key. */
  readonly records: JsonObject
  /** The nodes of the state map (a Merkle trie) on the paths to the records. */
  readonly nodes: readonly Uint8Array[]
}

export interface RestoredEntry {
  readonly path: Path
  readonly changeId: Hex16
  readonly modRevision: number
  readonly content: ReceiptContent
}

interface RestoredStateReport {
  readonly findings: readonly ReceiptFinding[]
  /** Empty unless every finding is valid. */
  readonly entries: readonly RestoredEntry[]
}

export function verifyRestoredState(file: RestoredStateProof, trust: Trust): RestoredStateReport {
  const { cluster, finding } = checkCluster(file, trust)
  if (cluster === null) return { findings: [finding], entries: [] }
  const failed = (why: ReceiptFinding): RestoredStateReport => ({
    findings: [finding, why],
    entries: [],
  })
  const root = cluster.restoredRoot === null ? null : fromHex(cluster.restoredRoot)
  if (root === null)
    return failed(missing('state', cluster.unnamed ?? 'the file has no restore document'))
  const extract = new MapExtract(root, file.nodes)
  const other = extract.firstUnproven(file.records)
  if (other !== null) return failed(bad('state', `${other} is not in the restored state`))
  const entries = Object.entries(file.records).flatMap(([key, value]) =>
    key.startsWith('entry/') ? [value as unknown as RestoredEntry] : [],
  )
  const paths = entries.map(({ path }) => path).join(', ')
  const found = `the signed restore includes ${paths}`
  return { findings: [finding, good('state', found)], entries }
}
