/**
 * The schema of an admission policy, using only keywords that nodes can check (docs/guides/schemas.md). The webhook
 * uses the same schema, so it never rejects a whole policy that the nodes have accepted.
 */
import type { SchemaDocument, ValueSchema } from '../../../core/approval/index.js'
import type { Injected } from '../../../domain/kubernetes/comparison/index.js'
import { admissionLimits } from './limits.js'

export const policiesPrefix = '/admission/'

const failModes = ['static', 'closed', 'open'] as const
export type FailMode = (typeof failModes)[number]

/** Where objects must match their target's release. */
export interface ReleasePolicy {
  readonly namespaces: readonly string[]
  readonly injected?: Injected
  /** The users, besides Kubernetes' own controllers, that may create workloads and pods which no release names. */
  readonly controllers?: readonly string[]
}

/** A policy that has passed the schema. */
export interface AdmissionPolicyDocument {
  readonly format: 1
  readonly namespaces: Readonly<Record<string, string>>
  readonly warnOnly?: readonly string[]
  readonly sharedTargets?: readonly string[]
  readonly stale?: { readonly afterMinutes: number; readonly fail: FailMode }
  readonly exceptions?: readonly {
    readonly namespaces: readonly string[]
    readonly images: readonly string[]
    readonly reason: string
    readonly until?: string
  }[]
  readonly kinds?: readonly {
    readonly group: string
    readonly kind: string
    readonly podSpecs?: readonly string[]
    readonly images?: readonly string[]
    readonly optional?: boolean
  }[]
  readonly releases?: ReleasePolicy
}

const { namespacesMax, exceptionsMax, kindsMax, patternsMax, imageLengthMax } = admissionLimits

const text = (maxLength: number): ValueSchema => ({ type: 'string', minLength: 1, maxLength })

const listOf = (items: ValueSchema): ValueSchema => ({
  type: 'array',
  items,
  minItems: 1,
  maxItems: patternsMax,
})

function object(required: readonly string[], properties: Readonly<Record<string, ValueSchema>>) {
  return { type: 'object', required, properties, additionalProperties: false } as const
}

const exception = object(['namespaces', 'images', 'reason'], {
  namespaces: listOf(text(64)),
  images: listOf(text(imageLengthMax)),
  reason: text(200),
  until: { type: 'string', minLength: 20, maxLength: 20, examples: ['2030-01-31T18:00:00Z'] },
})

const kind: ValueSchema = {
  ...object(['group', 'kind'], {
    group: { type: 'string', maxLength: 253 },
    kind: text(63),
    podSpecs: listOf(text(200)),
    images: listOf(text(200)),
    optional: { type: 'boolean' },
  }),
  anyOf: [
    { title: 'with podSpecs', required: ['podSpecs'] },
    { title: 'with images', required: ['images'] },
  ],
}

const names = listOf(text(253))

const releases: ValueSchema = {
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

export const policySchema: SchemaDocument = {
  paths: [`${policiesPrefix}*`],
  schema: object(['format', 'namespaces'], {
    format: { const: 1 },
    namespaces: { type: 'object', additionalProperties: text(400), maxProperties: namespacesMax },
    warnOnly: { type: 'array', items: text(64), maxItems: namespacesMax },
    sharedTargets: { type: 'array', items: text(400), maxItems: patternsMax },
    stale: object(['afterMinutes', 'fail'], {
      // A healthy copy can be two minutes old. With a lower limit, failing open would be the normal state.
      afterMinutes: { type: 'integer', minimum: 5, maximum: 525_600 },
      fail: { enum: failModes },
    }),
    exceptions: { type: 'array', items: exception, maxItems: exceptionsMax },
    kinds: { type: 'array', items: kind, maxItems: kindsMax },
    releases,
  }),
}
