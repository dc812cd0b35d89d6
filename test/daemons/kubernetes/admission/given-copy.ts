/** The webhook's knowledge, given as data. */
import { readPolicy } from '../../../../src/daemons/kubernetes/admission/policy.js'
import type {
  AdmissionState,
  KnownApproval,
} from '../../../../src/daemons/kubernetes/admission/state.js'
import { json } from '../../../support/state-machine/harness.js'
import { digestOf } from './objects.js'

export type ImageState = 'approved' | 'absent' | 'revoked' | 'malformed' | 'restricted'

/** `held` is keyed by the target, then by the number of the image. */
export function copyWith(
  fields: object,
  held: Readonly<Record<string, Readonly<Record<number, ImageState>>>> = {},
): AdmissionState {
  const namespaces = { shop: 'prod/shop', bank: 'prod/bank' }
  const { policy, faults } = readPolicy(json({ format: 1, namespaces, ...fields }))
  return {
    policyPath: '/admission/default',
    nowMs: Date.UTC(2030, 0),
    ageMs: 0,
    isCutOff: false,
    state: { kind: 'active', policy: policy!, faults },
    releasesOf: () => ({ current: null, earlier: [] }),
    approvalOf({ target, digest }): KnownApproval {
      const entries = Object.entries(held[target] ?? {})
      const kind = entries.find(([n]) => digestOf(Number(n)) === digest)?.[1] ?? 'absent'
      if (kind === 'approved') return { kind, changeId: `change of ${target}` }
      return kind === 'restricted' ? { kind } : { kind, why: `It was ${kind} for ${target}.` }
    },
  }
}
