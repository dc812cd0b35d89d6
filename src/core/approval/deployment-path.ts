/** The prefix of deployment approvals. Under it, a veto or a revocation is permanent. */
import type { Path } from './types.js'

export const deploymentsPrefix = '/deployments/'

export const digestSegmentStart = 'sha256-'

export function isDeploymentPath(path: Path): boolean {
  return (
    path.startsWith(deploymentsPrefix) &&
    path.startsWith(digestSegmentStart, path.lastIndexOf('/') + 1)
  )
}
