/**
 * Tells a rollout controller whether a digest is approved, waiting or revoked for a target. The webhook answers, and
 * not the nodes, because only it has the policy: the shared targets, the stage of its cluster, and the limit of age.
 */
import type { FastifyInstance } from 'fastify'
import { badInput } from '../../../base/failures.js'
import { membersOf, textOf } from '../../../base/unknown-json.js'
import {
  deploymentPath,
  isTarget,
  readReference,
  type DeploymentKey,
} from '../../../domain/deployments/index.js'
import type { RouteRow } from '../../../server/api/http/index.js'
import { copyAge, nameReader } from './check-image.js'
import { usesTarget } from './policy.js'
import { approvalFor } from './shared-approval.js'
import { policyIfStale, type AdmissionState } from './state.js'

interface ApprovalAnswer extends DeploymentKey {
  readonly state: 'approved' | 'waiting' | 'revoked'
  readonly stale: boolean
  readonly message: string
}

export const approvalRoutes: readonly RouteRow[] = [
  { path: '/approval?target=<target>&digest=<digest>', what: 'approved, waiting or revoked' },
  { path: '/approval/approved', what: 'POST {metadata: {target, digest}}: 200 if so, else 409' },
  { path: '/approval/revoked', what: 'the same' },
]

export function addApprovalRoutes(server: FastifyInstance, now: () => AdmissionState): void {
  // Argo Rollouts reads the body only after a success.
  server.get('/approval', ({ query }) => approvalAnswer(keyIn(query, 'the query'), now()))
  // Flagger reads only the status, and its hook for a rollback acts on a success. It would repeat a request after a 5xx.
  for (const asked of ['approved', 'revoked'] as const) {
    server.post(`/approval/${asked}`, ({ body }, reply) => {
      const answer = approvalAnswer(keyIn(membersOf(body)['metadata'], 'metadata'), now())
      void reply.code(answer.state === asked ? 200 : 409)
      return answer
    })
  }
}

function keyIn(fields: unknown, where: string): DeploymentKey {
  const target = textOf(membersOf(fields)['target'])
  if (!isTarget(target)) throw badInput(`Give one \`target\` in ${where}, such as prod/shop.`)
  const reference = readReference(textOf(membersOf(fields)['digest']))
  if (reference.kind !== 'digest') {
    throw badInput(`Give one \`digest\` in ${where}, as sha256:HEX or NAME@sha256:HEX.`)
  }
  return { target, digest: reference.digest }
}

/** Whatever is not known is `waiting`, which neither promotes nor rolls back. Throws INPUT_INVALID. */
export function approvalAnswer(asked: DeploymentKey, current: AdmissionState): ApprovalAnswer {
  const { state, policyPath } = current
  const stale = policyIfStale(current) !== null
  const answer = (is: ApprovalAnswer['state'], message: string): ApprovalAnswer => ({
    state: is,
    ...asked,
    stale,
    message,
  })
  if (state.kind !== 'active') {
    return answer('waiting', `The webhook cannot use its policy ${policyPath} (${state.kind}).`)
  }
  // A mistyped target would never be revoked, and the targets of other clusters are not this port's to tell.
  if (!usesTarget(state.policy, asked.target)) {
    throw badInput(`${asked.target} is not a target of ${policyPath}. Correct it, or add it there.`)
  }
  const { approval, key } = approvalFor(asked, state.policy, current)
  if (approval.kind === 'revoked') return answer('revoked', approval.why)
  if (approval.kind === 'restricted') {
    return answer('waiting', `The webhook may not read ${deploymentPath(key)}. ${nameReader}`)
  }
  if (stale) {
    return answer('waiting', `${copyAge(current)}. Newer approvals and revocations are not known.`)
  }
  return approval.kind === 'approved'
    ? answer('approved', `It is approved for ${key.target}.`)
    : answer('waiting', approval.why)
}
