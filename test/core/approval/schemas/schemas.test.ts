/** Schemas at apply: their form below feature level 12, validation, work limits and messages. */
import { Ajv } from 'ajv'
import { Ajv2020 } from 'ajv/dist/2020.js'
import fc from 'fast-check'
import t from 'tap'
import {
  decodeDocument,
  decodeGenesis,
  validateAgainst,
  limits,
  findSchemaFaults,
  workOfEntry,
  type ValueSchema,
} from '../../../../src/core/approval/index.js'
import { validateEntry } from '../../../../src/core/approval/schemas/check-entry.js'
import { shorterForms } from '../../../../src/domain/governance/schemas/shorten-schema.js'
import { canonicalText, type Json } from '../../../../src/core/signing/index.js'
import '../../../support/property-seed.js'
import { bytesOf, genesisOf } from '../example.js'

const formOf = (schema: Json): readonly string[] =>
  findSchemaFaults(schema, 'schema', 11).map(({ message }) => message)

const saidOf = (schema: ValueSchema, value: Json): readonly string[] =>
  validateAgainst(schema, value, workOfEntry(), { faultsMax: 100 }).faults.map(({ place, why }) =>
    `${place} ${why}`.trim(),
  )

await t.test('a schema document has its form, and says every fault of it at once', (t) => {
  const documentOf = (value: Json) => {
    const decoded = decodeDocument({ action: 'put', path: '/sys/schemas/limits', value })
    return decoded.kind === 'ok' ? 'ok' : decoded.refusal.message
  }
  const good = { paths: ['/prod/**'], schema: { type: 'integer' } }
  t.equal(documentOf(good), 'ok')
  t.match(documentOf({ ...good, paths: [] }), /paths must hold at least 1/)
  t.match(documentOf({ ...good, paths: ['/sys/policies/*'] }), /has a form of its own/)
  t.match(documentOf({ ...good, format: 1 }), /format is not a known field/)
  t.match(documentOf({ ...good, schema: 'integer' }), /schema must be a schema/)
  t.same(
    formOf({
      type: 'int',
      properties: { a: { pattern: '^a' }, b: { minimum: '1' } },
      items: [{ type: 'string' }],
      anyOf: [],
      titel: 'x',
    }),
    [
      'schema.type must be one of array, boolean, integer, null, number, object, string',
      'schema.properties.a.pattern is not judged: use enum, const, minLength and maxLength',
      'schema.properties.b.minimum must be a number',
      'schema.items must be a schema: an object, true or false',
      'schema.anyOf must be an array of at least one schema',
      'schema.titel is not a known keyword',
    ],
  )
  t.end()
})

await t.test('references stay in the document and come to an end', (t) => {
  const chain = (length: number): Json => ({
    $ref: '#/$defs/d0',
    $defs: Object.fromEntries(
      Array.from({ length }, (_, i) => [
        `d${i}`,
        i === length - 1 ? true : { $ref: `#/$defs/d${i + 1}` },
      ]),
    ),
  })
  t.same(formOf(chain(limits.schemaDepthMax - 1)), [])
  t.match(formOf(chain(limits.schemaDepthMax)), [/deeper than 64/])
  t.match(formOf({ $ref: 'https://example.com/a' }), [/only schemas of this document/])
  t.match(formOf({ $ref: '#/$defs/a' }), [/#\/\$defs\/a is referred to and not defined/])
  t.match(formOf({ $defs: { a: { items: { $ref: '#/$defs/a' } } } }), [/refers to itself/])
  // Each definition names the next one twice: 2^60 ways, and one look at each.
  const twice = Object.fromEntries(
    Array.from({ length: 60 }, (_, i) => {
      const next = { $ref: `#/$defs/d${i + 1}` }
      return [`d${i}`, i === 59 ? { type: 'string' } : { allOf: [next, next] }]
    }),
  )
  t.match(formOf({ $defs: twice, $ref: '#/$defs/d0' }), [/deeper than 64/])
  t.end()
})

await t.test('what is wrong, where, and what is allowed', (t) => {
  const schema: ValueSchema = {
    type: 'object',
    additionalProperties: false,
    required: ['mode'],
    properties: {
      mode: { enum: ['fast', 'safe'] },
      retries: { type: 'array', maxItems: 2, uniqueItems: true, items: { maximum: 5 } },
      name: { type: 'string', maxLength: 2 },
      wait: { anyOf: [{ type: 'integer', title: 'milliseconds' }, { const: 'none' }] },
      by: { type: 'object', propertyNames: { maxLength: 3 }, minProperties: 1 },
    },
  }
  t.same(saidOf(schema, { mode: 'fast', retries: [1, 5], name: '😀😀', wait: 'none' }), [])
  t.same(
    saidOf(schema, {
      retries: [9, 9, 1],
      name: 'abc',
      wait: 1.5,
      mod: 'fast',
      by: { long1: 1 },
    }),
    [
      'mode is missing',
      'retries must have at most 2 items',
      'retries[1] stands there twice',
      'retries[0] must be at most 5',
      'retries[1] must be at most 5',
      'name must have at most 2 characters',
      'wait fits none of its forms: milliseconds; or must be "none"',
      'mod is not a known name; known are "mode", "retries", "name", "wait", "by"',
      'by.long1 has a name that does not fit: it must have at most 3 characters',
    ],
  )
  t.same(saidOf(schema, 7), ['must be an object'])
  t.same(saidOf({ type: ['integer', 'null'], not: { const: 0 } }, 0), [
    'must not be what the schema excludes',
  ])
  t.same(saidOf({ oneOf: [{ minimum: 1 }, { maximum: 5 }] }, 3), [
    'fits more than one of its forms',
  ])
  t.end()
})

await t.test('a refusal names no part of a detached value, and is short', (t) => {
  const schemas = new Map([
    ['s', { paths: ['/prod/**'], schema: { additionalProperties: { maximum: 1 } } }],
  ])
  const entry = { path: '/prod/a', value: { secret: 2 } }
  const saying = (isDetached: boolean) =>
    validateEntry(schemas, { ...entry, isDetached }, workOfEntry())?.message
  t.equal(saying(false), '/prod/a: secret must be at most 1 (schema s).')
  t.equal(saying(true), '/prod/a: * must be at most 1 (schema s).')
  t.equal(validateEntry(schemas, { ...entry, path: '/a', isDetached: false }, workOfEntry()), null)

  const strict = { additionalProperties: false, required: ['limit'], properties: { limit: true } }
  const misspelled = validateEntry(
    new Map([['s', { paths: ['/prod/**'], schema: strict }]]),
    { path: '/prod/a', value: { limt: 1 }, isDetached: false },
    workOfEntry(),
  )
  t.equal(
    misspelled?.message,
    '/prod/a: limit is missing; limt is not a known name; known are "limit" (schema s).',
  )

  const long = '😀'.repeat(1000)
  const forms = Array.from({ length: 100 }, (_, i) => ({ const: `${i % 2 ? 'a' : ''}${long}${i}` }))
  const nested = [1, 2, 3].reduce<ValueSchema>((inner) => ({ anyOf: [inner, inner] }), {
    anyOf: forms,
  })
  const [why = ''] = saidOf(nested, 1)
  t.ok(canonicalText(why).length < 700, 'short, and no half of a character')
  t.end()
})

await t.test('work is counted, so no schema and value take a node long', (t) => {
  const ways: ValueSchema = {
    $ref: '#/$defs/d0',
    $defs: Object.fromEntries(
      Array.from({ length: 30 }, (_, i) => {
        const next = { $ref: `#/$defs/d${i + 1}` }
        return [`d${i}`, i === 29 ? { type: 'integer' } : { allOf: [next, next] }]
      }),
    ),
  }
  t.same(formOf(ways), [])
  const many = Array.from({ length: 10_000 }, (_, i) => i)
  const dear: Record<string, readonly [ValueSchema, Json]> = {
    'two ways at each of 30 definitions': [ways, 1],
    'many choices for many items': [{ items: { enum: many } }, many.map(() => 9999)],
    'long texts': [
      { allOf: Array.from({ length: 3000 }, () => ({ maxLength: 1e6 })) },
      'x'.repeat(500_000),
    ],
  }
  for (const [name, [schema, value]] of Object.entries(dear)) {
    const schemas = new Map([['s', { paths: ['/**'], schema }]])
    const refused = validateEntry(schemas, { path: '/a', value, isDetached: false }, workOfEntry())
    t.match(refused, { code: 'TOO_LARGE' }, name)
  }
  t.end()
})

await t.test('deprecated names that a value has, in the forms that it fits', (t) => {
  const old = { deprecated: true, 'x-replaced-by': 'timeout_ms' }
  const schema: ValueSchema = {
    properties: { timeout: old, unused: { deprecated: true } },
    anyOf: [{ required: ['none'], deprecated: true }, { properties: { n: { deprecated: true } } }],
  }
  const { deprecated } = validateAgainst(schema, { timeout: 5, n: 1 }, workOfEntry())
  t.same(deprecated, [
    { place: 'timeout', value: 5, replacedBy: 'timeout_ms' },
    { place: 'n', value: 1 },
  ])
  t.end()
})

await t.test('schemas in genesis are judged like any other', (t) => {
  const schemas = [{ name: 's', document: { paths: ['/prod/**'], schema: { type: 'integer' } } }]
  const verdictFor = (fields: object) => {
    const decoded = decodeGenesis(bytesOf({ ...genesisOf(), ...fields }))
    return decoded.kind === 'ok' ? 'ok' : decoded.refusal.message
  }
  const [one] = schemas
  t.match(verdictFor({ schemas }), /schemas need feature level 5/)
  const founded = { ...genesisOf(), featureLevel: 5 }
  t.equal(verdictFor({ ...founded, schemas }), verdictFor(founded))
  const bad = [{ ...one, document: { ...one?.document, schema: { typ: 'integer' } } }]
  t.match(verdictFor({ ...founded, schemas: bad }), /typ is not a known keyword/)
  t.end()
})

/**
 * Few names and values, so that schemas and values meet. Not `toString`: with it the library throws where it
 * compares two objects.
 */
const name = fc.constantFrom('a', 'b', 'length', '__proto__')
const scalar = fc.constantFrom<Json>(0, 1, 2, 1.5, -1, '', 'a', 'ab', '😀', true, false, null)
const byName = <T>(one: fc.Arbitrary<T>) =>
  fc
    .uniqueArray(fc.tuple(name, one), { selector: ([key]) => key, maxLength: 3 })
    .map((entries) => Object.fromEntries(entries))
const { value } = fc.letrec<{ value: Json }>((tie) => ({
  value: fc.oneof(
    { maxDepth: 3 },
    scalar,
    fc.array(tie('value'), { maxLength: 3 }),
    byName(tie('value')),
  ),
}))
const size = fc.integer({ min: 0, max: 3 })
const types = ['array', 'boolean', 'integer', 'null', 'number', 'object', 'string'] as const
type MoreKeywords = (inner: fc.Arbitrary<ValueSchema>) => Record<string, fc.Arbitrary<unknown>>

/** Schemas of the keywords of feature level 5, and of `more`. */
const schemasWith = (more: MoreKeywords) =>
  fc.letrec<{ schema: ValueSchema; inner: ValueSchema }>((tie) => {
    const inner = tie('schema')
    const several = fc.array(inner, { minLength: 1, maxLength: 3 })
    const keywords = {
      type: fc.oneof(
        fc.constantFrom(...types),
        fc.uniqueArray(fc.constantFrom(...types), { minLength: 1 }),
      ),
      enum: fc.uniqueArray(value, {
        minLength: 1,
        maxLength: 4,
        selector: (one) => JSON.stringify(one),
      }),
      const: value,
      minimum: size,
      maximum: size,
      exclusiveMinimum: size,
      exclusiveMaximum: size,
      minLength: size,
      maxLength: size,
      minItems: size,
      maxItems: size,
      minProperties: size,
      maxProperties: size,
      uniqueItems: fc.boolean(),
      items: inner,
      additionalProperties: inner,
      propertyNames: inner,
      not: inner,
      if: inner,
      then: inner,
      else: inner,
      allOf: several,
      anyOf: several,
      oneOf: several,
      required: fc.uniqueArray(name, { maxLength: 2 }),
      properties: byName(inner),
      $ref: fc.constantFrom('#/$defs/x', '#/definitions/y'),
    }
    const pairs = Object.entries({ ...keywords, ...more(inner) }).map(([key, one]) =>
      (one as fc.Arbitrary<unknown>).map((made) => [key, made] as const),
    )
    const written = fc
      .uniqueArray(fc.oneof(...pairs), { selector: ([key]) => key, maxLength: 3 })
      .map((entries) => Object.fromEntries(entries) as ValueSchema)
    return {
      schema: fc.oneof({ maxDepth: 4, withCrossShrink: true }, fc.boolean(), written),
      inner,
    }
  }).schema

await t.test('values pass exactly when a library for JSON Schema says so', (t) => {
  const ajv = new Ajv({ strict: false, ownProperties: true, logger: false })
  const definitions = {
    $defs: { x: { type: 'integer' } },
    definitions: { y: { properties: { a: { $ref: '#/$defs/x' } } } },
  }
  const seen = { passed: 0, failed: 0 }
  fc.assert(
    fc.property(
      schemasWith(() => ({})),
      fc.array(value, { minLength: 5, maxLength: 15 }),
      (one, values) => {
        const root = typeof one === 'boolean' ? one : { ...one, ...definitions }
        const faults = [...formOf(root), ...findSchemaFaults(root, '')]
        if (faults.length > 0) throw new Error(JSON.stringify(faults))
        const passes = ajv.compile(root)
        for (const each of values) {
          const expected = passes(each)
          seen[expected ? 'passed' : 'failed']++
          if ((saidOf(root as ValueSchema, each).length === 0) !== expected) {
            throw new Error(`${JSON.stringify(each)} ${expected ? 'passes' : 'fails'} there`)
          }
        }
      },
    ),
    { numRuns: 500 },
  )
  t.ok(seen.passed > 500 && seen.failed > 500, JSON.stringify(seen))
  t.end()
})

const laterKeywords: MoreKeywords = (inner) => ({
  pattern: fc.constantFrom('^a', 'b$', '^.$'),
  // The library skips `__proto__` in `properties`.
  properties: needs(inner),
  multipleOf: fc.constantFrom(0.5, 2),
  patternProperties: fc.dictionary(fc.constantFrom('^[ab]$', 'g'), inner, {
    noNullPrototype: true,
  }),
  $ref: fc.constantFrom('#/$defs/list', '#/$defs/list/items'),
})
const plainName = fc.constantFrom('a', 'b')
const needs = <T>(one: fc.Arbitrary<T>) => fc.dictionary(plainName, one, { noNullPrototype: true })

const drafts: readonly (readonly [string, Pick<Ajv, 'compile'>, MoreKeywords])[] = [
  [
    'draft 7',
    new Ajv({ strict: false, ownProperties: true, logger: false }),
    (inner) => ({
      items: fc.oneof(inner, fc.array(inner, { minLength: 1, maxLength: 2 })),
      additionalItems: inner,
      dependencies: needs(fc.oneof(inner, fc.uniqueArray(plainName))),
    }),
  ],
  [
    'draft 2020-12',
    new Ajv2020({ strict: false, ownProperties: true, logger: false }),
    (inner) => ({
      contains: inner,
      minContains: size,
      maxContains: size,
      dependentRequired: needs(fc.uniqueArray(plainName)),
      dependentSchemas: needs(inner),
    }),
  ],
]

for (const [draft, ajv, more] of drafts) {
  await t.test(`the keywords of ${draft} agree with it too, also when shortened`, (t) => {
    const schemas = schemasWith((inner) => ({ ...laterKeywords(inner), ...more(inner) }))
    const $defs = { list: { items: { maximum: 1, $ref: '#/$defs/list' } } }
    const seen = { passed: 0, failed: 0 }
    fc.assert(
      fc.property(schemas, fc.array(value, { minLength: 5, maxLength: 15 }), (one, values) => {
        const text = JSON.stringify({ allOf: [one, one], description: 'twice', $defs })
        const root = JSON.parse(text) as ValueSchema
        const passes = ajv.compile(root)
        const forms = [root, ...shorterForms(root)] as ValueSchema[]
        if (forms.some((form) => findSchemaFaults(form, '').length > 0)) return false
        return values.every((each) => {
          const expected = passes(each)
          seen[expected ? 'passed' : 'failed']++
          return forms.every((form) => (saidOf(form, each).length === 0) === expected)
        })
      }),
      { numRuns: 200 },
    )
    t.ok(seen.passed > 200 && seen.failed > 200, JSON.stringify(seen))
    t.end()
  })
}
