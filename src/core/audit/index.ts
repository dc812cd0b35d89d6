/** The Merkle audit log and its C2SP formats. This folder does no I/O. */

export {
  checkCheckpoint,
  checkProof,
  parseProofFile,
  renderProofFile,
  worstVerdict,
  type CheckpointReport,
  type ProofFinding,
  type ProofFile,
  type ProofReport,
  type SeenCosignature,
  type ProofVerdict,
} from './checkpoint/check-proof.js'
export { parseTrustPolicy } from './checkpoint/policy-file.js'
export { displayName, type TrustPolicy } from './checkpoint/trust-policy.js'
export { renderTrustPolicy } from './checkpoint/render-policy.js'
export {
  checkGrowth,
  checkTree,
  type Growth,
  type KnownSigners,
  type ProvedLeaf,
  type StatedTree,
  type TreeEvidence,
  type TreeVerdict,
} from './checkpoint/check-tree.js'

export {
  answerSubmission,
  parseSubmission,
  readReply,
  renderWitnessRequest,
  treeSizeType,
  witnessedOf,
  type Submission,
  type WitnessAnswer,
  type Witnessed,
  type WitnessedLog,
  type WitnessReply,
} from './checkpoint/witness.js'
export { cosign, makeCosignerKey, renderCheckpoint } from './checkpoint/cosign.js'
export {
  cosignatureVerifier,
  cosignedAt,
  cosignerName,
  isOrigin,
  parseCheckpoint,
  shortOrigin,
  type Checkpoint,
  type Cosigner,
  type ParsedCheckpoint,
} from './checkpoint/checkpoint.js'

export {
  concatenated,
  emptyRoot,
  hashBytes,
  leafHash,
  nodeHash,
  type HashReader,
  type Subtree,
} from './merkle/hash.js'
export {
  appendLeaf,
  computeRoot,
  emptyFrontier,
  makeFrontier,
  type Frontier,
} from './merkle/tree.js'
export { GrowingTree } from './merkle/growing-tree.js'
export { proveConsistency, proveInclusion, rangeRoot, readFrontier } from './merkle/prove.js'
export {
  TreeByProofs,
  type SizedTree,
  type TreeChange,
  type TreeStep,
} from './merkle/tree-by-proofs.js'
export {
  isConsistent,
  verifyConsistency,
  verifyConsistencyByShape,
  type ConsistencyProof,
} from './merkle/consistency.js'
export {
  isIncluded,
  verifyInclusion,
  verifyInclusionByShape,
  type InclusionProof,
} from './merkle/verify.js'
export {
  decodeBundle,
  edgeTilesOf,
  encodeBundle,
  locateEntries,
  type EntryRange,
  hashIn,
  hashReaderOver,
  parsePath,
  pathOf,
  placeOf,
  subtreeRoot,
  tileAt,
  TileEdge,
  tileHeight,
  tileOfEntry,
  tilesToWrite,
  tileWidthMax,
  type NamedTile,
  type Tile,
  type TileContent,
} from './tiles.js'
export { bundleBytesMax } from './limits.js'

export { verifyAbsence, verifyPresence } from './state-map-key-proof.js'
export { recordHashHex, type MapProof } from './state-map-proof.js'

export {
  chained,
  chainStart,
  checkJsonLine,
  exportFormats,
  type ExportedLeaf,
  type ExportFormat,
  type LineBefore,
} from './export.js'

export { decodeLeaf, isInReceipts, listPartDigests, partsInLeaf } from './read-leaf.js'
export {
  encodeLeaf,
  fitPaths,
  leafTypes,
  type LeafDraft,
  type LeafFields,
  type LeafType,
  type Unlisted,
} from './leaf.js'
export { hashOfLeaf } from './frozen/activation-leaf.js'
export { policyOfNodes } from './frozen/nodes-policy.js'
export { isGoverning } from './receipt/lineage.js'
