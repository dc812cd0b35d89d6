/** The paths and values under `/deployments/`, which nodes and clients read alike (docs/deployment-reference.md). */
export {
  deploymentAt,
  deploymentPath,
  deploymentsPrefix,
  isDigest,
  isTarget,
  readReference,
  shortDigest,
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
export { deploymentLimits } from './limits.js'
export { imagesOfRelease, releaseDigest } from './releases.js'
