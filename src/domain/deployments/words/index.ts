/** What approvers and operators are told about a deployment. */
export {
  contestedAmong,
  currentAmong,
  emergencyText,
  markDeployments,
  markReleases,
  overtakenWarning,
  overtakerName,
  proposalEvidenceIn,
  type DeployingChange,
  type Emergency,
  type MarkedDeployment,
  type MarkedReleases,
} from './deployment-marks.js'
export { keepsRunningText, lapseTexts } from './keeps-running.js'
export { mayGoBackText, newerVersionText, unorderedText } from './order-texts.js'
export { sourceFacts, type SourceFact } from './source-links.js'
