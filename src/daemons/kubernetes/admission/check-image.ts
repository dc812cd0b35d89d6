/** Decides whether one image may run in one namespace, and words the reason for the person who deploys it. */
import { lengthInWords } from '../../../core/approval/index.js'
import { deploymentPath, readReference } from '../../../domain/deployments/index.js'
import { policyIfStale, type AdmissionState } from './state.js'
import { admissionLimits } from './limits.js'
import { exceptionFor, momentText, targetOf, type Policy } from './policy.js'
import { approvalFor, sharedApproval } from './shared-approval.js'

export type ImageVerdict =
  | {
      readonly allowed: true
      readonly reason: 'approved'
      readonly changeId: string
      /** Set if the approval is that of a shared target. */
      readonly sharedTarget?: string
    }
  | { readonly allowed: true; readonly reason: 'exception' | 'fail-open'; readonly why: string }
  | Denial

interface Denial {
  readonly allowed: false
  readonly reason:
    | 'not-approved'
    | 'revoked'
    | 'tag'
    | 'invalid-image'
    | 'no-target'
    | 'restricted'
    | 'fail-closed'
  readonly why: string
  /** The remedy. A command comes last and has no full stop, so that it can be copied. */
  readonly next: string
}

/**
 * The characters allowed in an image reference. Others could be special to the shell that runs the suggested command.
 */
const plainImage = /^[A-Za-z0-9][\w.:/@-]*$/

/** `image` is null if the field is not a string. */
export function checkImage(
  image: string | null,
  namespace: string,
  policy: Policy,
  current: AdmissionState,
): ImageVerdict {
  if (image === null || image.length > admissionLimits.imageLengthMax) return notAnImage
  const verdict = checkApproval(image, namespace, policy, current)
  if (verdict.reason === 'approved') return verdict
  const exception = exceptionFor(policy, namespace, image)
  if (exception === null) return verdict
  const { reason, untilMs } = exception
  if (untilMs > current.nowMs) {
    const revocation = revocationOf(image, namespace, policy, current)
    if (revocation !== null) return revocation
    const until = untilMs === Infinity ? '' : ` until ${momentText(untilMs)}`
    return {
      allowed: true,
      reason: 'exception',
      why: `Admitted by an exception${until}: ${reason}`,
    }
  }
  return { ...verdict, why: `${verdict.why} Its exception expired at ${momentText(untilMs)}.` }
}

/**
 * Looks for the digest itself, because the other checks may have stopped before they read the approval: at a name that
 * only a runtime accepts, at a namespace without a target, or at a stale copy.
 */
function revocationOf(
  image: string,
  namespace: string,
  policy: Policy,
  current: AdmissionState,
): Denial | null {
  const digest = /sha256:[0-9a-f]{64}$/.exec(image.trim())?.[0]
  if (digest === undefined) return null
  const target = targetOf(policy, namespace)
  const found =
    target === null
      ? sharedApproval(digest, policy, current)
      : approvalFor({ target, digest }, policy, current)
  if (found?.approval.kind !== 'revoked') return null
  const gate = `countersign gate ${plainImage.test(image) ? image : digest} --for ${found.key.target}`
  const why = `${found.approval.why} An exception does not cover a revoked image.`
  return denied('revoked', why, `To get it approved, run: ${gate}`)
}

function checkApproval(
  image: string,
  namespace: string,
  policy: Policy,
  current: AdmissionState,
): ImageVerdict {
  if (!plainImage.test(image)) return notAnImage
  const target = targetOf(policy, namespace)
  if (target === null) {
    const where = namespace === '' ? 'An object without a namespace' : `The namespace ${namespace}`
    const next = `Add it to \`namespaces\` in ${current.policyPath}, or add an exception.`
    return denied('no-target', `${where} has no target.`, next)
  }
  const gate = (reference: string) => `countersign gate ${reference} --for ${target}`
  const reference = readReference(image)
  if (reference.kind === 'tag') {
    const next = `Look up its digest (\`crane digest ${image}\`) and deploy ${image}@sha256:DIGEST. To get that approved, run: ${gate(`${image}@sha256:DIGEST`)}`
    return denied(
      'tag',
      `${image} has no digest, and a tag can be moved after it is approved.`,
      next,
    )
  }
  // A runtime may read `sha256:<hex>` alone as a tag of the repository "sha256".
  if (reference.kind === 'malformed' || reference.name === null) {
    return invalid(`${image} is not a name with a SHA-256 digest.`)
  }
  const { key, approval } = approvalFor({ target, digest: reference.digest }, policy, current)
  if (approval.kind === 'restricted') {
    return denied('restricted', `The webhook may not read ${deploymentPath(key)}.`, nameReader)
  }
  const fail = policyIfStale(current)?.fail
  if (fail === 'closed') {
    const next = `Restore its connection to Countersign.${approval.kind === 'approved' ? '' : ` Then run: ${gate(image)}`}`
    return denied('fail-closed', `${copyAge(current)}, and the policy fails closed.`, next)
  }
  if (approval.kind === 'approved') {
    const shared = key.target !== target && { sharedTarget: key.target }
    return { allowed: true, reason: 'approved', changeId: approval.changeId, ...shared }
  }
  // An outage can hide a new approval, but it does not undo a known revocation.
  if (fail === 'open' && current.isCutOff && approval.kind === 'absent') {
    const why = `Admitted without an approval. ${copyAge(current)}, and the policy fails open.`
    return { allowed: true, reason: 'fail-open', why }
  }
  const reason = approval.kind === 'revoked' ? 'revoked' : 'not-approved'
  return denied(reason, approval.why, `To get it approved, run: ${gate(image)}`)
}

export const nameReader = 'Start it with --as, as a reader that /sys/readers/ names.'

export function copyAge({ ageMs }: AdmissionState): string {
  return `The webhook's copy of the approvals is ${lengthInWords(ageMs)} old`
}

const notAnImage = invalid('This is not an image reference.')

function invalid(why: string): Denial {
  return denied('invalid-image', why, 'Write it as NAME@sha256: and 64 lower-case hex digits.')
}

function denied(reason: Denial['reason'], why: string, next: string): Denial {
  return { allowed: false, reason, why, next }
}
