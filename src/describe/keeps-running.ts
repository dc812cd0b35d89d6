/** Ending an approval stops no process. This says so wherever a rollback or a revocation of a deployment is shown. */
import { isDeploymentPath } from '../approval/deployment-path.js'
import { releaseTargetAt } from '../kubernetes/index.js'
import type { Path } from '../approval/types.js'

/** Returns undefined for other paths, and for a release whose agents report: their reports say what runs. */
export function keepsRunningText(
  paths: readonly Path[],
  { units = 0 }: { readonly units?: number } = {},
): string | undefined {
  if (paths.some((path) => releaseTargetAt(path) !== null)) {
    return units > 0
      ? undefined
      : "This version keeps running, unless a file agent applies the target's releases."
  }
  if (!paths.some(isDeploymentPath)) return undefined
  return 'This version keeps running wherever it is deployed, and a webhook may refuse to replace its pods. Deploy another version.'
}
