/** Ending an approval stops no process. This says so wherever a rollback, a revocation or a lapse of a deployment is shown. */
import { isDeploymentPath, type Path, type PathRevision } from '../../../core/approval/index.js'
import { releaseTargetAt } from '../../kubernetes/index.js'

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

/**
 * Says what the lapse of an emergency does to what it has deployed. `base` has the revision that each of its writes
 * replaces. A digest that was approved before gets that approval back, so it needs no sentence.
 */
export function lapseTexts(base: readonly PathRevision[]): readonly string[] {
  const release = base.find(({ path }) => releaseTargetAt(path) !== null)
  const hasNewDigest = base.some(
    ({ path, modRevision }) => isDeploymentPath(path) && modRevision === 0,
  )
  if (release === undefined || release.modRevision === 0) {
    return hasNewDigest
      ? [
          'This version loses its approval. What runs keeps running, but the gate refuses it, and an admission webhook may refuse to replace its pods.',
        ]
      : []
  }
  return [
    "Unless a later release has followed, the previous one returns, and a file agent replaces this version's pods with it.",
    ...(hasNewDigest
      ? [
          'Its new images lose their approval, so an admission webhook may refuse their pods, also in a later release.',
        ]
      : []),
  ]
}
