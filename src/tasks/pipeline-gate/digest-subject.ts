/** A single digest as what the gate asks for. */
import {
  checkDeployment,
  deploymentPath,
  type DeploymentClaim,
  type Deployment,
  type DeploymentKey,
} from '../../domain/deployments/index.js'
import { revocationIn } from '../../domain/changes/index.js'
import { asksFor, readStatus } from './deployment-status.js'
import type { GateSubject } from './subject.js'
import { planTitle, titleFor } from './titles.js'

export function digestClaim(requested: DeploymentKey & Pick<Deployment, 'plan'>): DeploymentClaim {
  const { target, digest } = requested
  const path = deploymentPath(requested)
  return { target, digest, path, check: (entry) => checkDeployment(entry, requested) }
}

export function digestSubject(deployment: Deployment, isNamed: boolean): GateSubject {
  const { plan } = deployment
  return {
    ...digestClaim(deployment),
    title: plan === undefined ? titleFor('Deploy', deployment) : planTitle(deployment.target, plan),
    name: deployment.artifact,
    isNamed,
    images: [deployment],
    status: (identity, expired) => readStatus(identity, deployment, expired),
    asksFor: (change, clusterId) => asksFor(change, clusterId, deployment),
    endedBy: revocationIn,
  }
}
