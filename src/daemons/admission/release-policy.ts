/** The field `releases` of an admission policy: where objects must match their target's release. */
import type { ValueSchema } from '../../approval/index.js'
import { admissionLimits } from './limits.js'

/** The names of what mutating webhooks add to pods. A name may end in `*`. */
export interface Injected {
  readonly containers?: readonly string[]
  readonly volumes?: readonly string[]
  readonly env?: readonly string[]
}

export interface ReleasePolicy {
  readonly namespaces: readonly string[]
  readonly injected?: Injected
  /** The users, besides Kubernetes' own controllers, that may create workloads and pods which no release names. */
  readonly controllers?: readonly string[]
}

const names: ValueSchema = {
  type: 'array',
  items: { type: 'string', minLength: 1, maxLength: 253 },
  minItems: 1,
  maxItems: admissionLimits.patternsMax,
}

export const releasePolicySchema: ValueSchema = {
  type: 'object',
  required: ['namespaces'],
  additionalProperties: false,
  properties: {
    namespaces: names,
    injected: {
      type: 'object',
      additionalProperties: false,
      properties: { containers: names, volumes: names, env: names },
    },
    controllers: names,
  },
}

export function isNamedIn(patterns: readonly string[] | undefined, name: string): boolean {
  return (patterns ?? []).some((pattern) =>
    pattern.endsWith('*') ? name.startsWith(pattern.slice(0, -1)) : pattern === name,
  )
}
