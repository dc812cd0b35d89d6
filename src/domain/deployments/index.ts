/**
 * Approved deployments: ordinary values under `/deployments/`, one for each target and digest (docs/reference/deployments.md).
 * The code is pure, so nodes, the gate, the admission webhook and the page all reach the same verdict.
 */
export {
  deploymentAt,
  deploymentPath,
  deploymentsPrefix,
  isDigest,
  isTarget,
  productOf,
  readReference,
  shortDigest,
  splitTag,
  withoutVersion,
  type DeploymentKey,
  type Digest,
} from './names.js'
export {
  deploymentValue,
  readDeploymentValue,
  type Deployment,
  type DeploymentSource,
} from './document.js'
export {
  deploymentRules,
  hasEmergencyRule,
  hotfixAllowance,
  noHotfixRuleText,
} from './hotfix-rules.js'
export { deploymentLimits } from './limits.js'
export { imagesOfRelease, releaseDigest } from './releases.js'
export {
  checkDeployment,
  checkReceiptAt,
  type DeploymentClaim,
  type DeploymentApproval,
  type DeploymentEntry,
  type NotApproved,
} from './verdict.js'
export { checkRelease } from './release-verdict.js'
export { approvedBy, recordOf, type RecordedDeployment } from './record.js'
export { releaseRows, releasesOf, shortCommit, type TargetReleases } from './release-record.js'
export { originalAmong, originalsSearchedMax, whyOvertaken, type Contender } from './overtaking.js'
export {
  differentCommits,
  evidenceIn,
  hasLowerVersion,
  orderOf,
  type OrderEvidence,
  type VersionOrder,
} from './version-order.js'
export {
  areDifferentBuilds,
  areVariants,
  areVersions,
  buildIn,
  deploymentIn,
  mayBeVersions,
  versionKey,
  type Build,
} from './versions.js'
