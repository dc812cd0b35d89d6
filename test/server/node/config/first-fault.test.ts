/** The check of the configuration finds what a library finds with the same schema. */
import { Ajv } from 'ajv'
import fc from 'fast-check'
import t from 'tap'
import { firstFault, type Schema } from '../../../../src/server/node/config/first-fault.js'
import { configurationSchema } from '../../../../src/server/node/config/schema.js'

const texts = ['', 'a', 'A b', 'a:b', '127.0.0.1:7100', 'http://a', 'http://a/', 'a'.repeat(32)]
const anything = fc.constantFrom<unknown>(null, true, 1, 1.5, 'a', [], [1], {}, { a: 1 })

/** Mostly of the right form, so that faults deep inside are reached. */
function near(schema: Schema): fc.Arbitrary<unknown> {
  return fc.oneof({ weight: 8, arbitrary: ofForm(schema) }, { weight: 1, arbitrary: anything })
}

function ofForm(schema: Schema): fc.Arbitrary<unknown> {
  const { type, minimum = 0, maximum = 0, maxItems = 2, properties } = schema
  if (type === 'boolean') return fc.boolean()
  if (type === 'integer') return fc.constantFrom(minimum - 1, minimum, maximum, maximum + 1)
  if (type === 'array') {
    const lengths = fc.constantFrom(0, 1, 1, 1, maxItems, maxItems + 1)
    return fc
      .tuple(lengths, near(schema.items ?? {}))
      .map(([length, item]) => Array.from({ length }, () => item))
  }
  if (type !== 'object') return fc.constantFrom(...texts, ...(schema.enum ?? []))
  if (properties === undefined) return fc.record({ a: near(schema.additionalProperties || {}) })
  const inner = Object.fromEntries(Object.entries(properties).map(([k, one]) => [k, near(one)]))
  return fc.oneof(fc.record(inner), fc.record({ ...inner, a: anything }, { requiredKeys: [] }))
}

function partsOf(schema: Schema): Schema[] {
  const inner = [...Object.values(schema.properties ?? {}), ...(schema.items ? [schema.items] : [])]
  return [schema, ...inner.flatMap(partsOf)]
}

await t.test('every part of the schema has the same first fault as with ajv', (t) => {
  const ajv = new Ajv()
  const keywords = new Set<string>()
  for (const schema of partsOf(configurationSchema())) {
    const validate = ajv.compile(schema)
    const holds = fc.property(near(schema), (value) => {
      const fault = firstFault(schema, value)
      if (validate(value)) return fault === null
      const { instancePath, keyword, message } = validate.errors![0]!
      keywords.add(keyword)
      const isOwnWording = keyword === 'enum' || keyword === 'minLength'
      const isSamePlace = fault?.at.map((key) => `/${key}`).join('') === instancePath
      return isSamePlace && (isOwnWording || fault.rule === message)
    })
    fc.assert(holds, { seed: 1, numRuns: schema.type === 'array' ? 300 : 50 })
  }
  t.same([...keywords].sort(), [
    'additionalProperties',
    'enum',
    'maxItems',
    'maximum',
    'minItems',
    'minLength',
    'minimum',
    'pattern',
    'required',
    'type',
  ])
  t.end()
})
