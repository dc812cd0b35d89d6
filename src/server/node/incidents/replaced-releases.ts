/**
 * Pods take a while to start, so a release is often not the change "just before" its harm. The release before it would
 * then be a second suspect for its whole bake time, although it cannot be rolled back, and neither would be blamed.
 */
import { isDeploymentPath } from '../../../core/approval/index.js'
import { releaseTargetAt } from '../../../domain/kubernetes/index.js'
import type { LiveChange } from '../../../domain/queries/index.js'

type Suspect = Pick<LiveChange, 'paths' | 'rollout'>

/** Leaves out each change that is only a release, once a later one has replaced it for all replicas. Oldest first. */
export function withoutReplacedReleases<T extends Suspect>(changes: readonly T[]): readonly T[] {
  return changes.filter(({ paths }, n) => {
    const [path, ...others] = paths.filter((one) => !isDeploymentPath(one))
    if (path === undefined || others.length > 0 || releaseTargetAt(path) === null) return true
    return !changes.slice(n + 1).some((later) => isEverywhere(later) && later.paths.includes(path))
  })
}

function isEverywhere({ rollout }: Suspect): boolean {
  return rollout === undefined || rollout.moves.length >= rollout.stages.length
}
