/** Schemas from feature level 12 on: their keywords, references and formats, and what is left unchecked. */
import t from 'tap'
import {
  decodeGenesis,
  limits,
  findSchemaFaults,
  validateAgainst,
  workOfEntry,
  type ValueSchema,
} from '../../../../src/core/approval/index.js'
import { uncheckedIn } from '../../../../src/domain/governance/schemas/unchecked-keywords.js'
import { resolveAddress } from '../../../../src/core/approval/schemas/uri-reference.js'
import type { Json } from '../../../../src/core/signing/index.js'
import { bytesOf, genesisOf } from '../example.js'

const formOf = (schema: Json): string =>
  findSchemaFaults(schema, 'schema')
    .map(({ message }) => message)
    .join('\n')

function checked(schema: Json, value: Json): { said: string; steps: number } {
  if (formOf(schema) !== '') throw new Error(formOf(schema))
  const work = workOfEntry()
  const { faults } = validateAgainst(schema as ValueSchema, value, work, { faultsMax: 3 })
  const said = faults.map(({ place, why }) => `${place} ${why}`.trim()).join('; ')
  return { said: work.left < 0 ? 'too large' : said, steps: limits.schemaStepsMax - work.left }
}

const draft2020 = 'https://json-schema.org/draft/2020-12/schema'
const tree = { properties: { size: { type: 'integer' }, children: { items: { $ref: '#' } } } }
const strictTree = (anchor: Json, reference: Json): Json => ({
  $schema: draft2020,
  $id: 'https://example.com/strict',
  ...(anchor as object),
  $ref: 'tree',
  unevaluatedProperties: false,
  $defs: { tree: { $id: 'tree', ...(anchor as object), properties: { next: reference } } },
})

/** Logs hold these texts, and a count decides whether an entry is refused. So no row may ever change. */
// prettier-ignore
const golden: readonly (readonly [schema: Json, value: Json, said: string, steps: number])[] = [
  [{ pattern: '^\\d+(ms|s)$' }, '30s', '', 5],
  [{ pattern: '^\\d+(ms|s)$' }, '30m', 'must match the pattern ^\\d+(ms|s)$', 5],
  [{ pattern: '\\bb[a-z]{2,5}\\b' }, 'a bad cab, '.repeat(50), '', 6],
  [{ pattern: '^(?!-)(\\p{L}+-?){1,20}$' }, 'größe-été'.repeat(2), '', 204],
  [{ pattern: `^[${'a'.repeat(2000)}]*$` }, 'a'.repeat(1000), '', 195],
  [{ pattern: '^a+$', maxLength: 2 }, 'b'.repeat(100), 'must have at most 2 characters', 4],
  [{ format: 'uri' }, 'https://[::1]:80/a?b#c', '', 53],
  [{ format: 'date-time' }, '2026-02-29T00:00:00Z', 'must be a date and time with its zone, such as 2026-03-31T08:30:00Z', 20],
  [{ multipleOf: 0.1 }, 0.3, '', 11],
  [{ multipleOf: 0.01 }, 19.999, 'must be a multiple of 0.01', 11],
  [{ multipleOf: 5e-324 }, 9007199254740991, '', 31],
  [{ multipleOf: 3 }, 4.5, 'must be a multiple of 3', 1],
  [{ minimum: 1, exclusiveMinimum: true, maximum: 2, exclusiveMaximum: false }, 1, 'must be more than 1', 1],
  [{ enum: [] }, 1, 'must not be there', 1],
  [{ items: [{ type: 'string' }], additionalItems: false }, ['a', 1], '[1] must not be there', 3],
  [{ prefixItems: [true], items: { type: 'string' } }, [1, 'a', 2], '[2] must be a string', 4],
  [{ contains: { const: 1 } }, [0, 1, 2, 3], '', 5],
  [{ contains: { const: 1 }, maxContains: 1 }, [1, 1], 'must have at most 1 matching item', 5],
  [{ prefixItems: [true], contains: { const: 5 }, unevaluatedItems: false }, [1, 5, 2], '[2] must not be there', 16],
  [{ properties: { a: true }, patternProperties: { '^x-': { type: 'string' } }, additionalProperties: false }, { 'x-a': 1, b: 1 },
    'x-a must be a string; b is not a known name; known are "a"; a name may match ^x-', 14],
  [{ dependencies: { tls: ['key'], port: { required: ['host'] } } }, { tls: 1, port: 1 }, 'key is missing, and tls needs it; host is missing', 10],
  [{ anyOf: [{ properties: { a: true } }, { properties: { b: false } }], unevaluatedProperties: false }, { a: 1, b: 1 }, 'b is not a known name', 19],
  [tree, { children: [{ children: [{ size: 'x' }] }] }, 'children[0].children[0].size must be an integer', 13],
  [strictTree({ $dynamicAnchor: 'node' }, { $dynamicRef: '#node' }), { next: { nxt: 1 } }, 'next.nxt is not a known name', 14],
  [strictTree({ $recursiveAnchor: true }, { $recursiveRef: '#' }), { next: { nxt: 1 } }, 'next.nxt is not a known name', 14],
  [strictTree({ $anchor: 'node' }, { $dynamicRef: '#node' }), { next: { nxt: 1 } }, '', 11],
  [{ $dynamicAnchor: 'a', $dynamicRef: '#a' }, 1, 'too large', 200001],
]

await t.test('results and step counts are pinned', async (t) => {
  for (const [schema, value, said, steps] of golden) {
    t.same(checked(schema, value), { said, steps }, JSON.stringify(schema).slice(0, 60))
  }
})

await t.test('each format takes its texts and no others', async (t) => {
  // prettier-ignore
  const rows: Record<string, readonly [good: readonly string[], bad: readonly string[]]> = {
    date: [['2024-02-29', '2000-02-29'], ['1900-02-29', '2026-04-31', '2026-1-01']],
    time: [['08:30:00.5+01:00', '00:59:60+01:00'], ['08:30:00', '12:00:60Z', '24:00:00Z']],
    'date-time': [['2026-12-31t23:59:60z'], ['2026-12-31 10:00:00Z', '2026-12-31']],
    duration: [['P1DT2H', 'P2W'], ['P', 'PT', '30s', 'P1H']],
    email: [['a.b+c@example.com', '"a b"@[IPv6:::1]'], ['a..b@example.com', 'a@', 'a@b_c']],
    hostname: [['db-1.example.com', 'a'.repeat(63)], ['-a', 'a..b', 'a'.repeat(64), `${'a.'.repeat(127)}a`]],
    ipv4: [['10.0.0.255'], ['10.0.0.256', '10.0.0.01', '10.0.0.0/8']],
    ipv6: [['::', '1:2:3:4:5:6:7:8', '::ffff:10.0.0.1'], ['1::2::3', '1:2:3:4:5:6:7', 'fe80::1%eth0']],
    uri: [['urn:a:b', 'https://u@example.com:8/%20?a=b'], ['', '/a', 'https://a b', 'https://é.com']],
    'uri-reference': [['', '../a#b', '//host'], ['a\\b', '%zz']],
    iri: [['https://é.com/😀'], ['/é']],
    'iri-reference': [['/é'], ['é é']],
    'uri-template': [['/a/{id}{?b,c*}'], ['/a/{id']],
    uuid: [['0b9f1c52-7a0e-4d43-9C55-3f2f6f1f0a11'], ['0b9f1c527a0e4d439c553f2f6f1f0a11']],
    'json-pointer': [['', '/a~1b/0'], ['a', '/~2']],
    'relative-json-pointer': [['0#', '1/a'], ['01', '/a']],
  }
  const steps: number[] = []
  for (const [format, [good, bad]] of Object.entries(rows)) {
    const results = [...good, ...bad].map((text) => checked({ $schema: draft2020, format }, text))
    t.same(
      [...good, ...bad].filter((_, i) => results[i]?.said === ''),
      good,
      format,
    )
    steps.push(results.reduce((sum, one) => sum + one.steps, 0))
  }
  t.same(
    steps,
    [74, 81, 54, 56, 157, 258, 50, 311, 201, 149, 81, 74, 32, 16, 20, 22],
    'the counts are pinned too',
  )
})

await t.test('a reference finds its schema by pointer, id or anchor', async (t) => {
  const text = { type: 'string' }
  const schemas: readonly Json[] = [
    { $ref: '#/properties/a', properties: { a: text } },
    { $ref: '#/$defs/a~1b%20~0', $defs: { 'a/b ~': text } },
    { $ref: '#/item', item: text },
    { $ref: '#/components/0/a', components: [{ a: text }] },
    { $ref: '#a', definitions: { x: { $id: '#a', ...text } } },
    { $ref: '#a', definitions: { x: { id: '#a', ...text } } },
    { $ref: '#a', $defs: { x: { $anchor: 'a', ...text } } },
    { $ref: 'urn:a:b#/$defs/x', $defs: { x: true, y: { $id: 'urn:a:b', $defs: { x: text } } } },
    { $id: 'https://a/b/c', $ref: '../d', $defs: { x: { $id: 'https://a/d', ...text } } },
    // Generators give many parts the same id.
    { ...text, $defs: { a: { $id: '#/items' }, b: { $id: '#/items' } } },
  ]
  for (const schema of schemas) t.equal(checked(schema, 1).said, 'must be a string')
})

await t.test('addresses resolve as URL resolves them', async (t) => {
  const base = 'https://a/b/c/d?q'
  for (const one of [
    'e',
    './e/',
    '/e',
    '//e/f',
    '?y',
    '.',
    '..',
    '../../../e',
    'e/../f/./g',
    'x:y',
  ]) {
    t.equal(resolveAddress(base, one), new URL(one, base).href, one)
  }
})

await t.test('a schema that cannot be checked is refused with advice', async (t) => {
  const chain = (length: number): Json => ({
    $ref: '#/$defs/0',
    $defs: Object.fromEntries(
      Array.from({ length }, (_, i) => [i, i === length - 1 || { $ref: `#/$defs/${i + 1}` }]),
    ),
  })
  const rows: readonly (readonly [Json, RegExp])[] = [
    [{ $ref: 'https://example.com/a' }, /^schema.\$ref names https:.*fetch nothing: copy it into/],
    [{ $ref: '#/$defs/a' }, /not a schema in this document/],
    [{ $ref: '#/%zz' }, /not a schema in this document/],
    [{ $ref: '#/constructor' }, /not a schema in this document/],
    [{ $ref: '#/x/a', x: { a: { type: 1 } } }, /^schema.x.a.type must be one of/],
    [{ $ref: '#a', $defs: { x: { $anchor: 'a' }, y: { $anchor: 'a' } } }, /several schemas/],
    [{ anyOf: [{ $ref: '#' }] }, /refers to itself for the same value/],
    [chain(limits.schemaDepthMax), /deeper than 64/],
    [chain(limits.schemaDepthMax - 1), /^$/],
    [{ $id: `/${'a'.repeat(limits.schemaAddressLengthMax)}` }, /at most 500 characters/],
    [{ $id: `/${'a'.repeat(limits.schemaAddressLengthMax - 1)}` }, /^$/],
    [{ patternProperties: { '(': true } }, /^schema.patternProperties.\( lacks a \)/],
    [{ properties: { a: { required: true } } }, /list this member in `required` of its object/],
    [{ prefixItems: [], items: [] }, /one schema beside prefixItems/],
    [{ multipleOf: 0 }, /above 0/],
    [{ maximun: 5 }, /write maximum, or x-maximun if it is only a note/],
    [{ maxlength: 5, requierd: [], propertie: {} }, /maxLength.*\n.*required.*\n.*properties/],
    [{ divisibleBy: 2 }, /write multipleOf/],
    [{ maximun: 'a lot', when: {}, titel: 'x', note: {} }, /^$/],
  ]
  for (const [schema, why] of rows) t.match(formOf(schema), why)
})

await t.test('recursion ends at a fixed depth, whatever the stack', async (t) => {
  const links = Array.from({ length: 15 }, (_, i) => [i, { $ref: `#/$defs/${i + 1}` }] as const)
  const $defs = { ...Object.fromEntries(links), 15: { items: { $ref: '#/$defs/0' } } }
  const nested = (depth: number): Json => (depth === 0 ? [] : [nested(depth - 1)])
  t.equal(checked({ $defs, $ref: '#/$defs/0' }, nested(14)).said, '')
  t.equal(checked({ $defs, $ref: '#/$defs/0' }, nested(15)).said, 'too large')
})

await t.test('all that is not checked is listed', async (t) => {
  const schema: Json = {
    $schema: 'https://example.com/dialect',
    description: 'needs no warning',
    properties: {
      a: { format: 'int32', nullable: true, 'x-unit': 'ms', then: true },
      b: { format: 'duration', nullable: true, exclusiveMinimum: true, additionalItems: false },
      c: { format: 'uri', $ref: '#/components/port' },
    },
    components: { port: { max: 5 } },
    replicas: { type: 'integer' },
  }
  t.equal(formOf(schema), '')
  const found = uncheckedIn(schema)
  t.match(
    found.map(({ keyword, place, count, why }) => `${keyword} ${count} ${place}: ${why}`),
    [
      /^\$schema 1 schema: nodes do not read/,
      /^replicas 1 schema: .*move it into properties/,
      /^format: int32 1 schema.properties.a: /,
      /^nullable 2 schema.properties.a: .*add "null" to type/,
      /^x-unit /,
      /^then .*needs if/,
      /^format: duration .*draft 2019-09/,
      /^exclusiveMinimum .*needs minimum/,
      /^additionalItems /,
      /^max 1 schema.components.port: .*maximum/,
    ],
  )
  t.equal(found.length, 10)
  t.equal(checked(schema, { a: 'x', b: '30s' }).said, '')
})

await t.test('a genesis has the keywords of its level', async (t) => {
  const schemas = [{ name: 's', document: { paths: ['/prod/**'], schema: { pattern: 'a' } } }]
  const outcome = (fields: object): string => {
    const decoded = decodeGenesis(bytesOf({ ...genesisOf(), ...fields }))
    return decoded.kind === 'ok' ? 'ok' : decoded.refusal.message
  }
  t.match(outcome({ featureLevel: 11, schemas }), /schemas\[0\].document.schema.pattern is not/)
  t.equal(outcome({ featureLevel: 12, schemas }), outcome({ featureLevel: 12 }))
})
