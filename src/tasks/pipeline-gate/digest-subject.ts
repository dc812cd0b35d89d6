/** A single digest as what the gate asks for. */
import { ignoreFailure } from '../../base/failures.js'
import { shortId } from '../../base/short-id.js'
import {
  approvedBy,
  checkDeployment,
  deploymentPath,
  deploymentsPrefix,
  shortDigest,
  type Claim,
  type Deployment,
  type DeploymentKey,
} from '../../domain/deployments/index.js'
import type { CountersignClient } from '../../client/api/index.js'
import { revocationIn, splitTag } from '../../domain/wording/review/index.js'
import { asksFor, readStatus } from './deployment-status.js'
import { findProposedLater } from './other-artifacts.js'
import type { Approved, Subject } from './subject.js'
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
    remarks: (client, approval) => newerVersion(client, deployment, approval, hasVersions),
  }
}

/** Several digests of a target are approved at once, so an older one still passes. Its job must not go back unawares. */
async function newerVersion(
  client: CountersignClient,
  { target, artifact, digest }: Deployment,
  { changeId, revision }: Pick<Approved, 'changeId' | 'revision'>,
  hasVersions: boolean,
): Promise<readonly string[]> {
  const prefix = `${deploymentsPrefix}${target}/`
  const listed = await client.list(prefix).catch(ignoreFailure)
  if (listed === undefined) return ['Could not check whether a newer version was approved since.']
  const others = [...listed.value]
    .sort((a, b) => b.modRevision - a.modRevision)
    .flatMap((entry) => {
      const other = approvedBy(entry)
      if (other?.target !== target || other.digest === digest) return []
      const name = `${other.artifact} (${shortDigest(other.digest)})`
      return { entry, name, isVersion: productOf(other.artifact) === productOf(artifact) }
    })
  if (others.length === 0) return []
  const since = others.find(({ entry, isVersion }) => isVersion && entry.modRevision > revision)
  if (since !== undefined) {
    return [
      `A newer version was approved since: ${since.name}, in change ${shortId(since.entry.changeId)}. Deploying this one may go back.`,
    ]
  }
  const later = await findProposedLater(client, prefix, changeId)
  // The name of a file does not tell whether it is another thing, and nobody should undo a hotfix unawares.
  const ahead = others.find(({ entry, isVersion }) => {
    const found = later.get(entry.changeId)
    return found !== undefined && (isVersion || !hasVersions || found.isEmergency)
  })
  if (ahead === undefined) return []
  return [
    `warning: ${ahead.name} was proposed later, and is already approved for ${target}, in change ${shortId(ahead.entry.changeId)}. Deploying this one may go back.`,
  ]
}

/** The name without its registry and tag: `till` for `registry.example/till:7`. */
function productOf(artifact: string): string {
  return splitTag(artifact).name.replace(/^.*\//, '')
}
