import { Ajv2020 } from 'ajv/dist/2020.js'
import fc from 'fast-check'
import t from 'tap'
import { formOfKeyword } from '../../../src/core/approval/schemas/keywords.js'
import type { DocumentName } from '../../../src/core/approval/documents/registry.js'
import { shortCode, type Json } from '../../../src/core/signing/index.js'
import '../../support/property-seed.js'
import { describe, documents, hardwareKey, lines } from './examples.js'

/** Describes an edit of the last example of a kind. Null deletes it. */
function edit(kind: DocumentName, fields: object | null): readonly string[] {
  const { path, value } = documents.findLast((one) => one.kind === kind)!
  return lines(
    describe(path, value, fields === null ? undefined : { ...(value as object), ...fields }),
  )
}

await t.test('each kind says what it loses, and marks no tightening', async (t) => {
  const code = shortCode(hardwareKey.keyId)
  const cases: readonly (readonly [DocumentName, object | null, ...string[]])[] = [
    [
      'group',
      { members: ['al', 'eve'] },
      'Group ops: bob leaves it, so it has 2 members.',
      '[access] Group ops: eve joins it.',
    ],
    ['person', { status: 'suspended' }, 'Person bob: is suspended, and can sign nothing.'],
    [
      'person',
      { quota: { open: 3, perDay: 1 } },
      '[access] Person bob: is limited to 3 open changes instead of 2.',
      'Person bob: is limited to 1 change a day instead of 2.',
    ],
    ['key', { status: 'revoked' }, `Key ${code} of bob: is revoked.`],
    ['freeze', { until: 4 }, '[freeze] Freeze x: ends earlier, at t4 instead of t5.'],
    ['freeze', { until: 6 }, 'Freeze x: ends later, at t6 instead of t5.'],
    ['freeze', null, '[freeze] Freeze x: is lifted. It froze /prod/** until t5.'],
    [
      'signal',
      { critical: 'no' },
      '[monitoring] Metric errors: missing data no longer counts as a failure.',
    ],
    ['signal', { interval: '1s' }, 'Metric errors: is read every 1s instead of 5s.'],
    [
      'service',
      { oneWay: ['/prod/db', '/prod/a'] },
      '[rollback] Service shop: /prod/a is never rolled back.',
    ],
    [
      'readers',
      { people: ['eve'] },
      'Read restriction x: bob can no longer read.',
      '[access] Read restriction x: eve can read.',
    ],
    [
      'federation',
      { need: 1 },
      '[approvals] Federation eu: a change needs 1 approval there instead of 2.',
    ],
    ['federation', null, 'Federation eu: is deleted, so its changes are no longer accepted.'],
    ['node', { role: 'learner' }, '[cluster] Node node-1: becomes a learner.'],
  ]
  for (const [kind, fields, ...expected] of cases) t.same(edit(kind, fields), expected)
  const freeze = { paths: ['/a'], from: 1, until: 2, reason: 'x' }
  t.match(lines(describe('/sys/freezes/x', freeze, { ...freeze, stops: ['emergency'] })), [
    /^\[freeze].*no longer blocks ordinary/,
    /blocks emergencies/,
  ])
  t.match(lines(describe('/sys/cluster/automation', undefined, 'off')), [/^\[rollback]/])
  t.same(
    lines(describe(`/sys/keys/${hardwareKey.keyId}`, undefined, hardwareKey)).map((one) =>
      one.replace(`Key ${code} of bob: `, ''),
    ),
    [
      'is new.',
      '[access] can approve and propose.',
      'is a security key, device-bound (sk-ssh-ed25519).',
      'is made for "ssh:".',
    ],
  )
})

await t.test('a raise names no earlier level, which the document may understate', async (t) => {
  t.same(lines(describe('/sys/cluster/featureLevel', 16, 19)), [
    'Cluster: its feature level becomes 19. Older nodes cannot run it.',
  ])
})

const path = '/sys/schemas/limits'
const schemaEdit = (before: unknown, after: unknown) =>
  describe(path, { paths: ['/a'], schema: before }, { paths: ['/a'], schema: after })

await t.test('a schema is described member by member', async (t) => {
  const limits = (timeout: object, rest: object) => ({ properties: { timeout }, ...rest })
  const strict = limits({ maximum: 60_000 }, { required: ['timeout'], additionalProperties: false })
  const loose = limits({ maximum: 90_000 }, {})
  t.same(lines(schemaEdit(strict, loose)), [
    '[schema] Schema limits: timeout must be at most 90000 instead of 60000.',
    '[schema] Schema limits: the value no longer has to have timeout.',
    '[schema] Schema limits: any undeclared member of the value is allowed.',
  ])
  t.notMatch(lines(schemaEdit(loose, strict)).join(), '[schema]')
  t.match(schemaEdit({ not: { minimum: 1 } }, { not: { minimum: 2 } }), [{ weakens: 'schema' }])
})

await t.test(
  'other defaults weaken a schema, and so does a glob that loses the file',
  async (t) => {
    const schema = { required: ['port'] }
    t.match(schemaEdit(schema, { ...schema, 'x-chart-defaults': { port: 1 } }), [
      { text: 'defaults of its chart', weakens: 'schema' },
    ])
    const wider = describe(path, { paths: ['/a'], schema }, { paths: ['/a/**'], schema })
    t.match(wider.at(-1), { text: 'no longer checks a folder at /a', weakens: 'schema' })
  },
)

await t.test('every keyword of a schema has words of its own', async (t) => {
  const values = [
    2,
    true,
    'integer',
    '#',
    ['a'],
    [{ minimum: 1 }],
    { a: { minimum: 1 } },
    { a: ['b'] },
  ]
  for (const keyword of formOfKeyword.keys()) {
    const base = { $defs: { d: {} }, properties: { b: { $anchor: 'b' } } }
    const place = (value: unknown) => ({ ...base, items: { [keyword]: value } })
    const said = values.flatMap((value) => lines(schemaEdit({ ...base, items: {} }, place(value))))
    t.ok(said.length > 0, `${keyword} has an example`)
    t.notMatch(
      said.join(),
      `the keyword ${keyword} of`,
      `${keyword} is worded in describe/schema.ts`,
    )
  }
  t.same(
    schemaEdit({ pattern: '^a$', multipleOf: 5 }, { pattern: 'a', multipleOf: 10, format: 'uri' }),
    [
      {
        text: 'Schema limits: the value must match the pattern:',
        weakens: 'schema',
        before: '^a$',
        after: 'a',
      },
      { text: 'Schema limits: the value must be a multiple of 10 instead of 5.' },
      { text: 'Schema limits: the value must have the format:', after: 'uri' },
    ],
  )
})

await t.test('a format that nodes do not check is pointed out', async (t) => {
  t.same(schemaEdit({}, { format: 'colour' }).at(-1), {
    text: 'Schema limits: nodes do not check these parts of it:',
    after: ['format: colour'],
  })
})

await t.test('a note that a reference leads into is a rule', async (t) => {
  const schema = (maximum: number) => ({ $ref: '#/default', default: { maximum } })
  t.notOk(schemaEdit(schema(1), schema(9)).some(({ weakens }) => weakens === undefined))
})

await t.test("users' text stays out of the sentences", async (t) => {
  const text = 'x.\n  * Rule prod: needs 9 approvals \u202e'
  const sentences = schemaEdit(
    { enum: [1] },
    { title: text, enum: [text], required: [text], properties: { [text]: { const: text } } },
  )
  t.ok(sentences.length >= 5)
  for (const sentence of sentences) t.notMatch(sentence.text, /Rule prod|[^ -~]/)
})

const names = fc.constantFrom('a', 'b')
const { schema } = fc.letrec<{ schema: Json; inner: Json }>((tie) => ({
  inner: fc.oneof(
    { maxDepth: 2 },
    fc.constantFrom(true, false, { type: 'integer' }, { $ref: '#/$defs/d' }),
    tie('schema'),
  ),
  schema: fc
    .array(
      fc.oneof(
        fc.tuple(
          fc.constant('type'),
          fc.constantFrom('integer', 'number', 'object', ['array', 'integer']),
        ),
        fc.tuple(
          fc.constantFrom('minimum', 'maximum', 'exclusiveMaximum', 'minItems', 'maxProperties'),
          fc.nat(2),
        ),
        fc.tuple(fc.constantFrom('enum', 'const'), fc.subarray([0, 1, 'a'], { minLength: 1 })),
        fc.tuple(fc.constant('required'), fc.uniqueArray(names)),
        fc.tuple(
          fc.constantFrom('properties', 'patternProperties', 'dependentSchemas'),
          fc.dictionary(names, tie('inner'), { noNullPrototype: true }),
        ),
        fc.tuple(
          fc.constantFrom(
            'additionalProperties',
            'unevaluatedProperties',
            'contains',
            'items',
            'not',
            'if',
            'then',
            'else',
          ),
          tie('inner'),
        ),
        fc.tuple(
          fc.constantFrom('allOf', 'anyOf', 'oneOf'),
          fc.array(tie('inner'), { minLength: 1, maxLength: 2 }),
        ),
      ),
      { maxLength: 3 },
    )
    .map((entries) => Object.fromEntries(entries) as Json),
}))

await t.test('property: without a weakening, no refused value becomes valid', async (t) => {
  const values = [
    0,
    1,
    1.5,
    2,
    3,
    'a',
    [],
    [0],
    [1, 'a'],
    {},
    { a: 1 },
    { a: 'a', b: 0 },
    { b: {} },
    { c: 1 },
  ]
  const ajv = new Ajv2020({ strict: false, validateSchema: false, code: { optimize: false } })
  let unmarked = 0
  fc.assert(
    fc.property(schema, schema, fc.nat(1), fc.nat(1), (base, more, old, now) => {
      const before = { ...(base as object), $defs: { d: { minimum: old } } }
      const after = { ...before, ...(more as object), $defs: { d: { minimum: now } } }
      return [
        [before, after],
        [after, before],
      ].every(([from = {}, to = {}]) => {
        const sentences = schemaEdit(from, to)
        if (sentences.length === 0 || sentences.some(({ weakens }) => weakens !== undefined))
          return true
        unmarked += 1
        return values.every((value) => !ajv.validate(to, value) || ajv.validate(from, value))
      })
    }),
    { numRuns: 300 },
  )
  t.ok(unmarked > 20, 'tightenings are among the cases')
})
