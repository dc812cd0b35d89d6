/** Receipt verification for the web page, with plain data in and out. `npm run build` bundles it. */
import { decodeGenesis } from '../../approval/genesis.js'
import { jsonBytes, textBytes } from '../../../base/text.js'
import { decodeReceiptFile } from './decode-receipt.js'
import type { ReceiptFinding } from './finding.js'
import { checkReceiptFile, type ProvenChange } from './check-receipt.js'

export { decodeNodesProof, nodesProofName, policyFor } from './nodes-proof.js'

export interface PageReport {
  readonly verdict: 'valid' | 'invalid' | 'undecided' | 'malformed'
  readonly findings: readonly (Pick<ReceiptFinding, 'verdict' | 'found'> & {
    readonly step: string
  })[]
  readonly change: ProvenChange | null
}

export function checkForPage(
  receipt: Uint8Array,
  clusterId: string,
  restores: readonly string[] = [],
): PageReport {
  const decoded = decodeReceiptFile(textBytes(receipt))
  if (decoded.kind === 'refused') {
    const finding = { step: 'file', verdict: 'invalid', found: decoded.why } as const
    return { verdict: 'malformed', findings: [finding], change: null }
  }
  const { verdict, findings, change } = checkReceiptFile(decoded.value, {
    kind: 'genesis',
    clusterId,
    restores,
    namedIn: 'page',
  })
  return { verdict, findings, change }
}

/** Returns null unless the file is a genesis that this build can decode. */
export function clusterIn(
  genesis: Uint8Array,
): { readonly name: string; readonly clusterId: string } | null {
  const decoded = decodeGenesis(jsonBytes(genesis))
  if (decoded.kind === 'refused') return null
  return { name: decoded.genesis.name, clusterId: decoded.clusterId }
}
