/** Fetches, mirrors, replays, exports and verifies an audit log and its proofs. */
export {
  checkNamedFile,
  restoreNames,
  trustInFolder,
  trustInGenesis,
  trustInPolicy,
  withRestores,
} from './check-receipt-file.js'
export {
  accepted,
  checkpointIn,
  cosignatureJson,
  cosignatureLine,
  findingLine,
  reasonOf,
} from './checkpoint.js'
export { altered, chainAt, checkExport, exportedLeaves, ExportFile } from './export-log.js'
export { followOnce, type FollowRound } from './follow-log.js'
export { fetchLaterNodes, mirroredNodes } from './follow-nodes.js'
export { everySecondsMax, progressMs } from './limits.js'
export { logAddress, LogClient, type LogAccess } from './log-client.js'
export { mirroredLog, openLogSource, type LogSource } from './log-source.js'
export { consistencyIn, inclusionIn, openMirror, rootAt, type AuditMirror } from './mirror.js'
export { proveState, replayLog, type Resume } from './replay-log.js'
export {
  checkDivergence,
  checkStateFile,
  looksLikeDivergence,
  looksLikeStateProof,
  provenStateLine,
} from './verify-file.js'
export { logOfNode, tunnelledLog } from './node-tls.js'
export { trustedLogAt, type TrustedLog } from './trusted-log.js'
