/** An imported file with a schema for its folder. */
import type { Json } from '../../../src/core/signing/index.js'
import { AuditHarness } from './audit-harness.js'
import { minute, type ProposeFields } from './harness.js'
import { approved, withRollouts } from './required-rollouts.js'

export type Values = Readonly<Record<string, Json>>

export const shopSchema: Values = {
  type: 'object',
  required: ['port'],
  additionalProperties: false,
  properties: {
    port: { type: 'integer' },
    workers: { type: 'integer', maximum: 16 },
    version: { type: 'string' },
    tls: { type: 'boolean' },
    'a.io/b c': { type: 'integer' },
    users: { items: { properties: { password: { type: 'string' } } } },
  },
  if: { required: ['tls'], properties: { tls: { const: true } } },
  then: { properties: { port: { const: 443 } } },
}

export const inShop = (values: Values): Values =>
  Object.fromEntries(Object.entries(values).map(([name, value]) => [`/prod/shop/${name}`, value]))

export const schemaAt = (glob: string, schema: Json = shopSchema, name = 'shop'): Values => ({
  [`/sys/schemas/${name}`]: { paths: [glob], schema },
})

export function withShop(values: Values, level = 16): AuditHarness {
  const harness = new AuditHarness(withRollouts({ bake: { for: '15m', overlap: 'allow' } }), level)
  harness.tick(minute)
  approved(harness, { set: inShop(values) })
  return harness
}

/** Returns the message of the refusal, or `ok`. */
export function answerTo(
  harness: AuditHarness,
  set: Values,
  fields: Partial<ProposeFields> = {},
): string {
  const { result } = harness.propose({ by: 'alice', set, ...fields })
  return result?.kind === 'refused' ? result.refusal.message : 'ok'
}
