/** Chooses the approvals that say which version of a service may run. */
import { groupedBy } from '../../../base/grouped-by.js'
import type { Steps } from '../../../base/steps.js'
import { deploymentPath, withoutVersion } from '../../deployments/index.js'
import { approvalAt, approvalsOf, type FleetApproval } from './approvals.js'
import type { Folders } from './folders.js'
import type { ServiceDeployment } from './types.js'

export function* listDeployments(
  folders: Folders,
  targets: readonly string[],
): Steps<readonly ServiceDeployment[]> {
  const lists: (readonly ServiceDeployment[])[] = []
  for (const target of targets) lists.push(yield* deploymentsOf(folders, target))
  return lists.flat()
}

/** A release names its images, so beside it only later approvals count. */
function* deploymentsOf(
  { current, access }: Folders,
  target: string,
): Steps<readonly ServiceDeployment[]> {
  const all = yield* approvalsOf(current, target)
  const artifacts = all.artifacts.filter(({ path }) => access.sees(path))
  const { release } = all
  if (release === undefined || !access.sees(release.path)) return newestVersions(artifacts)
  const images: ServiceDeployment[] = []
  for (const image of holds(release) ? (release.images ?? []) : []) {
    const path = deploymentPath(image)
    if (!access.sees(path)) continue
    const own =
      artifacts.find((one) => one.path === path) ?? approvalAt(current().state, target, path)
    if (own !== undefined) images.push({ ...own.deployment, name: image.artifact })
    yield 0
  }
  const later = artifacts.filter(
    (one) =>
      (holds(release) ? one.revision > release.revision : holds(one)) &&
      images.every(({ digest }) => digest !== one.deployment.digest),
  )
  // The list is cut short, which must not hide a revoked image.
  images.sort((a, b) => Number(a.state === 'approved') - Number(b.state === 'approved'))
  return [release.deployment, ...images, ...newestVersions(later)]
}

const holds = ({ deployment }: FleetApproval): boolean => deployment.state === 'approved'

/**
 * A version whose approval is gone may still run, so it is named until a newer one is approved. If an older version
 * takes effect after a hotfix, either may run.
 */
function newestVersions(artifacts: readonly FleetApproval[]): readonly ServiceDeployment[] {
  return [...groupedBy(artifacts, ({ deployment }) => withoutVersion(deployment.name)).values()]
    .flatMap((versions) => {
      const proposedLast = versions.toSorted((a, b) => b.openedIndex - a.openedIndex).find(holds)
      return [...new Set([proposedLast, versions.find(holds), versions[0]])]
    })
    .flatMap((one) => one?.deployment ?? [])
}
