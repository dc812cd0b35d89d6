/** Encodes and verifies receipts, which prove offline that a change took effect. This folder does no I/O. */
export { dense, type IncludedLeaf, type ProvenActivation, type Receipt } from './receipt.js'
export { encodeReceipt, renderPromise, renderReceipt, renderRestoredState } from './render.js'
export { packReceipts, type NamedReceipt } from './pack-receipts.js'
export { excerptOf, handoversIn, renderExcerpt } from './excerpt.js'
export { decodeReceiptFile, looksLikeReceipt, type ReceiptFile } from './decode-receipt.js'
export {
  decodeNodesProof,
  encodeNodesProof,
  laterNodesProof,
  nodesAt,
  nodesProofBytesMax,
  nodesProofName,
  nodesProofOf,
  policyFor,
  type NodesProof,
} from './nodes-proof.js'
export { signPromise } from './sign-promise.js'
export type { PromisedPosition } from './promise.js'
export { checkCluster, type Trust } from './check-cluster.js'
export {
  checkReceipt,
  checkReceiptFile,
  provenRollback,
  provenSigners,
  type ReceiptFileReport,
  type ProvenChange,
  type ProvenLevel,
  type ReceiptLevel,
} from './check-receipt.js'
export { readRestore, whyNotTrusted, type RestoreDocument, type RestoreTrust } from './restores.js'
export { asksForLineage, requiresLineage, type KeysFrom } from './check-lineage.js'
export { isGoverning, ruleNameOf, type Lineage, type LineageStep } from './lineage.js'
export { receiptBytesMax, receiptSetMax } from './limits.js'
export {
  restoredStateFormat,
  type RestoredEntry,
  type RestoredStateProof,
} from './restored-state.js'
export { PastState } from './past-state.js'
export { deliveryIn } from './delivery.js'
export { recordedRollback, type ProvenRollback } from './check-content.js'
