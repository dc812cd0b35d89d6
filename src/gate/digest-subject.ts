/** A single digest as what the gate asks for. */
import type { Revision } from '../approval/index.js'
import { ignoreFailure } from '../base/failures.js'
import { shortId } from '../base/short-id.js'
import {
  approvedBy,
  checkDeployment,
  deploymentPath,
  deploymentsPrefix,
  shortDigest,
  type Claim,
  type Deployment,
  type DeploymentKey,
} from '../deployments/index.js'
import type { CountersignClient } from '../client/index.js'
import { revocationIn, splitTag } from '../review/index.js'
import { asksFor, readStatus } from './deployment-status.js'
import type { Subject } from './subject.js'
import { planTitle, titleFor } from './titles.js'

export function digestClaim(requested: DeploymentKey & Pick<Deployment, 'plan'>): Claim {
  const { target, digest } = requested
  const path = deploymentPath(requested)
  return { target, digest, path, check: (entry) => checkDeployment(entry, requested) }
}

export function digestSubject(deployment: Deployment, hasVersions: boolean): Subject {
  const { plan } = deployment
  return {
    ...digestClaim(deployment),
    title: plan === undefined ? titleFor('Deploy', deployment) : planTitle(deployment.target, plan),
    name: deployment.artifact,
    hasVersions,
    images: [deployment],
    status: (identity, expired) => readStatus(identity, deployment, expired),
    asksFor: (change, clusterId) => asksFor(change, clusterId, deployment),
    endedBy: revocationIn,
    remarks: (client, approvedAt) => newerVersion(client, deployment, approvedAt),
  }
}

/** Several digests of a target are approved at once, so an older one still passes. Its job must not go back unawares. */
async function newerVersion(
  client: CountersignClient,
  { target, artifact, digest }: Deployment,
  approvedAt: Revision,
): Promise<readonly string[]> {
  const listed = await client.list(`${deploymentsPrefix}${target}/`).catch(ignoreFailure)
  if (listed === undefined) return ['Could not check whether a newer version was approved since.']
  const later = listed.value.filter(({ modRevision }) => modRevision > approvedAt)
  for (const entry of later.sort((a, b) => b.modRevision - a.modRevision)) {
    const other = approvedBy(entry)
    if (other?.target !== target || other.digest === digest) continue
    if (productOf(other.artifact) !== productOf(artifact)) continue
    return [
      `A newer version was approved since: ${other.artifact} (${shortDigest(other.digest)}), in change ${shortId(entry.changeId)}. Deploying this one may go back.`,
    ]
  }
  return []
}

/** The name without its registry and tag: `till` for `registry.example/till:7`. */
function productOf(artifact: string): string {
  return splitTag(artifact).name.replace(/^.*\//, '')
}
