/** Finds the approval of a digest in a target's own approvals, and in those of the policy's shared targets. */
import type { DeploymentKey, Digest } from '../../../domain/deployments/index.js'
import type { Policy } from './policy.js'
import type { AdmissionState, KnownApproval } from './state.js'

export interface FoundApproval {
  readonly approval: KnownApproval
  /** Where the deciding value is. */
  readonly key: DeploymentKey
}

/**
 * Whatever stands at the own target decides, so its revocation wins. Among shared targets, one that has revoked the
 * digest or cannot be read wins over one that approves it.
 */
export function approvalFor(
  key: DeploymentKey,
  policy: Policy,
  current: AdmissionState,
): FoundApproval {
  const own = { key, approval: current.approvalOf(key) }
  if (own.approval.kind !== 'absent') return own
  return sharedApproval(key.digest, policy, current) ?? own
}

/** Returns null if no shared target has a say. */
export function sharedApproval(
  digest: Digest,
  { sharedTargets }: Policy,
  current: AdmissionState,
): FoundApproval | null {
  const all = sharedTargets.map((target) => ({
    key: { target, digest },
    approval: current.approvalOf({ target, digest }),
  }))
  const first = (kind: KnownApproval['kind']) => all.find(({ approval }) => approval.kind === kind)
  return first('revoked') ?? first('restricted') ?? first('approved') ?? null
}
