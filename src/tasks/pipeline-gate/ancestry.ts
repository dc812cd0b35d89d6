/** Adds what the job's clone proves to what two versions have signed. Every comparison of the gate passes through here. */
import {
  differentCommits,
  orderOf,
  type OrderEvidence,
  type VersionOrder,
} from '../../domain/deployments/index.js'

/** The job's working directory. It may be shallow, lack the commits that were pushed since, or be no clone at all. */
export interface Clone {
  /** Returns false if the clone cannot show it. */
  isAncestor(older: string, newer: string): Promise<boolean>
  /** Returns the parents of this many commits of the branch, the nearest first. */
  ancestorsOf(commit: string, count: number): Promise<readonly string[]>
}

/** Approvers see them in the reason. A build is seldom overtaken by more commits than these. */
const ancestorsSignedMax = 20

export async function compareVersions(
  clone: Clone,
  one: OrderEvidence,
  other: OrderEvidence,
): Promise<VersionOrder> {
  const signed = orderOf(one, other)
  const commits = differentCommits(one.build, other.build)
  if (signed !== 'unknown' || commits === undefined) return signed
  const [ours, theirs] = commits
  if (await clone.isAncestor(theirs, ours))
    return orderOf({ ...one, ancestors: [theirs] }, { ...other, ancestors: [] })
  if (await clone.isAncestor(ours, theirs))
    return orderOf({ ...one, ancestors: [] }, { ...other, ancestors: [ours] })
  return 'unknown'
}

/**
 * Returns the ancestors that a new version signs: the nearest ones, and those of the other versions. A slower job has cloned before
 * this commit was pushed, and approvers have no clone, so neither can find out otherwise.
 */
export async function ancestorsToSign(
  clone: Clone,
  own: OrderEvidence,
  others: readonly OrderEvidence[],
): Promise<readonly string[]> {
  if (own.build.commit === undefined) return []
  const ancestors = [...(await clone.ancestorsOf(own.build.commit, ancestorsSignedMax))]
  for (const { build } of others) {
    const [ours, theirs] = differentCommits(own.build, build) ?? []
    if (ours && theirs && !ancestors.includes(theirs) && (await clone.isAncestor(theirs, ours)))
      ancestors.push(theirs)
  }
  return ancestors
}
