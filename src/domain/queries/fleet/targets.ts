/** Ties deployment targets to services, and reads their approvals as the gate does. */
import { deploymentsPrefix, type Path } from '../../../core/approval/index.js'
import {
  deploymentAt,
  deploymentPath,
  isTarget,
  readDeploymentValue,
  type Deployment,
} from '../../deployments/index.js'
import { releaseTargetAt } from '../../kubernetes/index.js'
import type { Json } from '../../../core/signing/index.js'

export const targetAt = (path: Path): string | null =>
  releaseTargetAt(path) ?? deploymentAt(path)?.target ?? null

/** `/prod/shop/` has the target `prod/shop`, as in the rules that `init` writes. A service also has those that it reads. */
export function targetsOf(folder: string, reads: readonly string[]): readonly string[] {
  const own = folder.startsWith(deploymentsPrefix) ? folder : deploymentsPrefix + folder.slice(1)
  const targets = [own, ...reads]
    .filter((read) => read.startsWith(deploymentsPrefix))
    .map((read) => read.slice(deploymentsPrefix.length, read.lastIndexOf('/')))
  return [...new Set(targets)].filter((target) => target !== '' && isTarget(target))
}

/** A value that does not match its path approves nothing. */
export function approvalIn(path: Path, value: Json): Deployment | undefined {
  const read = readDeploymentValue(value)
  return read.kind === 'ok' && deploymentPath(read.deployment) === path
    ? read.deployment
    : undefined
}
