/**
 * Approved deployments: ordinary values under `/deployments/`, one for each target and digest (docs/deployments.md).
 * The code is pure, so the gate, the admission webhook and the page all reach the same verdict.
 */
export {
  deploymentAt,
  deploymentLimits,
  deploymentPath,
  deploymentsPrefix,
  deploymentValue,
  imagesOfRelease,
  isDigest,
  isTarget,
  readDeploymentValue,
  readReference,
  releaseDigest,
  shortDigest,
  withoutVersion,
  type Deployment,
  type DeploymentKey,
  type DeploymentSource,
  type Digest,
} from '../../deployments/index.js'
export {
  checkDeployment,
  checkReceiptAt,
  type Claim,
  type DeploymentApproval,
  type Entry,
  type NotApproved,
} from './verdict.js'
export { checkRelease } from './releases.js'
export { approvedBy, recordOf, type RecordedDeployment } from './record.js'
export { releaseRows, releasesOf, shortCommit, type TargetReleases } from './release-record.js'
