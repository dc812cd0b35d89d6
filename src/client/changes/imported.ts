/** Composes the writes of a change from another cluster, whose bytes the nodes compare with its proof. */
import type { Op } from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { decodeDetached, detachedDigest } from '../../core/signing/index.js'
import type { ChangeView } from '../../domain/queries/index.js'
import type { OpenedRevision, ProposedOp } from '../api/index.js'
import type { ChangeRequest } from './change-request.js'

/** A detached value keeps its salt, and so its digest. */
export function exactOps(ops: readonly Op[], parts: readonly Uint8Array[]): readonly ProposedOp[] {
  const byDigest = new Map(parts.map((part) => [detachedDigest(part), part]))
  return ops.map((op) => {
    if (op.action === 'delete' || 'sealed' in op) return op
    if ('value' in op) return { ...op, detach: false }
    const part = byDigest.get(op.detached.digest) ?? missing(`the value of ${op.path}`)
    return { action: 'put', path: op.path, part }
  })
}

/**
 * Returns the writes and the proof of a revision that adds local secrets to a change from another cluster. Undefined if
 * `given` writes anything else, because the proof does not cover that.
 */
export function withLocalSecrets(
  { revisions }: ChangeView,
  { body }: OpenedRevision,
  given: readonly ProposedOp[],
): Pick<ChangeRequest, 'ops' | 'origin'> | undefined {
  if (body.origin?.secrets === undefined) return undefined
  const { proofDigest, ...origin } = body.origin
  const asked = new Set(origin.secrets)
  if (!given.every((op) => 'sealed' in op && asked.has(op.path))) return undefined
  const parts = revisions.at(-1)?.detached ?? []
  const part = parts.find((one) => detachedDigest(one) === proofDigest)
  const proof = part && decodeDetached(part)
  const kept = body.ops.filter(({ path }) => given.every((op) => op.path !== path))
  return {
    ops: [...exactOps(kept, parts), ...given],
    origin: { ...origin, proof: proof?.kind === 'ok' ? proof.value : missing('its proof') },
  }
}

function missing(what: string): never {
  throw new CountersignError('ORIGIN_INVALID', `The node did not send ${what}.`)
}
