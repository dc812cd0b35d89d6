/**
 * Proves values that were written before a restore, or by the restore itself. Their leaves are in a log that has ended,
 * so the proof uses the state root that people signed in the restore document.
 */
import type { Hex16, Path } from '../../approval/index.js'
import { MapExtract } from '../index.js'
import { fromHex, toBase64, type JsonObject } from '../../signing/index.js'
import { bad, good, missing, type ReceiptFinding } from './finding.js'
import { checkCluster, type Founding, type Trust } from './check-cluster.js'
import type { StandingContent } from './check-content.js'
import { spaced } from './receipt.js'

export const stoodFormat = 'countersign.stood.v1'

export interface StoodFile extends Founding {
  /** The stored records of the configuration tree, by key. */
  readonly records: JsonObject
  /** The state map's nodes on the paths to the records. */
  readonly nodes: readonly Uint8Array[]
}

export interface StoodEntry {
  readonly path: Path
  readonly changeId: Hex16
  readonly modRevision: number
  readonly content: StandingContent
}

interface StoodReport {
  readonly findings: readonly ReceiptFinding[]
  /** Empty unless every finding is valid. */
  readonly entries: readonly StoodEntry[]
}

export function renderStood({ genesis, epoch, records, nodes }: StoodFile): string {
  return spaced({
    format: stoodFormat,
    genesis,
    records,
    nodes: nodes.map(toBase64),
    ...(epoch && { epoch }),
  })
}

export function checkStood(file: StoodFile, trust: Trust): StoodReport {
  const { cluster, finding } = checkCluster(file, trust)
  if (cluster === null) return { findings: [finding], entries: [] }
  const failed = (why: ReceiptFinding): StoodReport => ({ findings: [finding, why], entries: [] })
  const root = cluster.stood === null ? null : fromHex(cluster.stood)
  if (root === null)
    return failed(missing('state', cluster.unnamed ?? 'the file has no restore document'))
  const extract = new MapExtract(root, file.nodes)
  const other = extract.missingOf(file.records)
  if (other !== null) return failed(bad('state', `${other} is not in the restored state`))
  const entries = Object.entries(file.records).flatMap(([key, value]) =>
    key.startsWith('entry/') ? [value as unknown as StoodEntry] : [],
  )
  const paths = entries.map(({ path }) => path).join(', ')
  const found = `the signed restore includes ${paths}`
  return { findings: [finding, good('state', found)], entries }
}
