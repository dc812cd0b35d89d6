/** A single digest as what the gate asks for. */
import type { Hex16 } from '../../core/approval/index.js'
import { ignoreFailure } from '../../base/failures.js'
import { shortId } from '../../base/short-id.js'
import {
  approvedBy,
  checkDeployment,
  deploymentPath,
  deploymentsPrefix,
  shortDigest,
  splitTag,
  type Claim,
  type Deployment,
  type DeploymentKey,
} from '../../domain/deployments/index.js'
import type { CountersignClient } from '../../client/api/index.js'
import { revocationIn } from '../../domain/wording/review/index.js'
import { asksFor, readStatus } from './deployment-status.js'
import { findApprovedMeanwhile } from './other-artifacts.js'
import type { Approved, Subject, Precedence } from './subject.js'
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
    remarks: (client, approval, compare) =>
      warnOfGoingBack(client, deployment, approval, { hasVersions, compare }),
  }
}

/** Each is read whole, and one warning is enough. */
const comparedMax = 10

/** Several digests of a target are approved at once, so an older one still passes. Its job must not go back unawares. */
async function warnOfGoingBack(
  client: CountersignClient,
  { target, artifact, digest }: Deployment,
  { changeId, revision }: Pick<Approved, 'changeId' | 'revision'>,
  {
    hasVersions,
    compare,
  }: { readonly hasVersions: boolean; readonly compare: (other: Hex16) => Promise<Precedence> },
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
  const meanwhile = await findApprovedMeanwhile(client, prefix, changeId)
  const suspects = others.filter(({ entry, isVersion }) => {
    const found = meanwhile.get(entry.changeId)
    if (isVersion) return found !== undefined || entry.modRevision > revision
    // The name of a file does not tell whether it is another thing, and nobody should undo a hotfix unawares.
    return found?.isProposedLater === true && (!hasVersions || found.isEmergency)
  })
  let overtaken: string | undefined
  for (const { entry, name, isVersion } of suspects.slice(0, comparedMax)) {
    const end = `in change ${shortId(entry.changeId)}. Deploying this one may go back.`
    if (!isVersion)
      return [`warning: ${name} was proposed later, and is already approved for ${target}, ${end}`]
    const order = await compare(entry.changeId)
    if (order === 'older') return [`A newer version was approved since: ${name}, ${end}`]
    if (order === 'has-overtaken') overtaken ??= name
    if (order === 'unknown')
      return [`warning: ${name} may be newer, and is approved for ${target} too, ${end}`]
  }
  if (overtaken === undefined) return []
  return [
    `This version has overtaken ${overtaken}, whose gate refuses it. If that was deployed all the same, as with --again, deploying this one replaces it.`,
  ]
}

/** The name without its registry and tag: `till` for `registry.example/till:7`. */
function productOf(artifact: string): string {
  return splitTag(artifact).name.replace(/^.*\//, '')
}
