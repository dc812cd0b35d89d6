/** Encodes and verifies receipts, which prove offline that a change took effect. This folder does no I/O. */
export {
  dense,
  encodeReceipt,
  renderReceipt,
  type IncludedLeaf,
  type ProvenActivation,
  type Receipt,
} from './receipt.js'
export { excerptOf, renderExcerpt } from './excerpt.js'
export { decodeReceiptFile, looksLikeReceipt, type ReceiptFile } from './decode-receipt.js'
export { renderPromise, signPromise, type PromisedPosition } from './promise.js'
export { checkCluster, type Trust } from './check-cluster.js'
export {
  checkReceipt,
  checkReceiptFile,
  provenSigners,
  type FileReport,
  type ProvenChange,
  type ProvenLevel,
  type ReceiptLevel,
} from './check-receipt.js'
export { readRestore, whyNotTrusted, type RestoreDocument, type RestoreTrust } from './restores.js'
export { asksForLineage, requiresLineage, type KeysFrom } from './check-lineage.js'
export { isGoverning, ruleNameOf, type Lineage, type LineageStep } from './lineage.js'
export { receiptBytesMax } from './limits.js'
export {
  renderRestoredState,
  restoredStateFormat,
  type RestoredEntry,
  type RestoredStateProof,
} from './restored-state.js'
export { deliveryIn } from './delivery.js'
export { recordedRollback } from './check-content.js'
