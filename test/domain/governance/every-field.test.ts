// @integration
/** No changed field of a document goes unsaid, and each has words of its own. */
import fc from 'fast-check'
import t from 'tap'
import { compareFields } from '../../../src/domain/wording/compare-fields.js'
import { rowOf, type DocumentName } from '../../../src/core/approval/documents/registry.js'
import { listLeafFields } from '../../../src/core/approval/forms/shape.js'
import { featureLevelMax } from '../../../src/core/approval/index.js'
import { policyDocument } from '../../../src/core/approval/documents/policy.js'
import { canonicalText } from '../../../src/core/signing/index.js'
import '../../support/property-seed.js'
import {
  describe,
  documents,
  edited,
  editsOf,
  examples,
  fieldAt,
  isValid,
  placesIn,
} from './examples.js'

const cases = documents.map((one) => ({ ...one, edits: editsOf(one.path, one.value) }))

await t.test('the examples hold every field of every kind', async (t) => {
  for (const kind of Object.keys(examples) as DocumentName[]) {
    if (kind === 'cosignQuorum') continue
    const own = cases.filter((one) => one.kind === kind)
    const held = new Set(own.flatMap(({ value }) => placesIn(value).map(fieldAt)))
    const shape = kind === 'policy' ? policyDocument : rowOf(kind).check(featureLevelMax)
    const fields = listLeafFields(shape).map(([field]) => field)
    t.same(
      fields.filter((field) => !held.has(field)),
      [],
      `add these to the ${kind} in examples.ts`,
    )
    t.ok(
      own.every(({ path, value, edits }) => isValid(path, value) && edits.length > 0),
      kind,
    )
  }
})

await t.test(
  'every field has words of its own, also when its document is new or deleted',
  async (t) => {
    for (const { kind, path, value, edits } of cases) {
      const changed = edits.map((edit) => edited(value, edit))
      const pairs = [
        [undefined, value],
        ...(rowOf(kind).mayDelete ? [[value, undefined]] : []),
        ...changed.flatMap((other) => [
          [value, other],
          [other, value],
        ]),
      ]
      const described = pairs.map(([before, after]) => describe(path, before, after))
      t.equal(
        described.filter(({ length }) => length === 0).length,
        0,
        `${path} is always described`,
      )
      const faulty = described
        .flat()
        .filter(
          ({ text, weakens }) => weakens === 'unknown' || /undefined| {2}| [,.]|[^ -~]/.test(text),
        )
      t.same(faulty, [], `word these fields of the ${kind} in src/domain/governance/`)
    }
  },
)

await t.test('property: one more changed field always changes the sentences', async (t) => {
  for (const { path, value, edits } of cases) {
    const some = fc.array(fc.constantFrom(...edits), { maxLength: 3 })
    fc.assert(
      fc.property(some, (others) => {
        const base = others.reduce(edited, value)
        if (!isValid(path, base)) return
        const step = Math.ceil(edits.length / 40)
        for (const edit of others.length === 0 ? edits : edits.filter((_, at) => at % step === 0)) {
          const after = edited(base, edit)
          if (!isValid(path, after) || canonicalText(after) === canonicalText(base)) continue
          const [without, withIt] = [base, after].map((one) =>
            JSON.stringify(describe(path, value, one)),
          )
          if (without === withIt) throw new Error(`${fieldAt(edit.steps)} is unsaid in ${withIt}`)
        }
      }),
      { numRuns: 12, examples: [[[]]] },
    )
  }
  t.pass()
})

await t.test('two new documents that differ in a field read differently', async (t) => {
  for (const { path, value, edits } of cases) {
    const said = JSON.stringify(describe(path, undefined, value))
    const unsaid = edits.filter(
      (edit) => JSON.stringify(describe(path, undefined, edited(value, edit))) === said,
    )
    const fields = new Set(unsaid.map(({ steps }) => fieldAt(steps)))
    // These are left out where they hold their default. Nodes check the proof of a key.
    for (const field of [
      '.rules[].kind',
      '.rules[].propose.agents',
      '.people[].algorithm',
      '.proof',
    ])
      fields.delete(field)
    t.same([...fields], [], path)
  }
})

await t.test('a field without words is shown with its values, as a weakening', async (t) => {
  t.same(compareFields<Record<string, number>>({}, { 'a b': 1, same: 1 }, { 'a b': 2, same: 1 }), [
    {
      text: '"a\\u0020b" changes, with an effect that this version does not know',
      weakens: 'unknown',
      before: 1,
      after: 2,
    },
  ])
})

await t.test(
  'what is not a valid document gets no sentences, so that its JSON is shown',
  async (t) => {
    const group = { name: 'ops', purpose: '', members: [] }
    t.same(
      describe('/sys/groups/ops', group, { ...group, members: ['bob. Nothing else changes'] }),
      [],
    )
    t.same(describe('/sys/groups/ops', { ...group, later: 1 }, group), [])
    t.same(describe('/prod/groups/ops', undefined, group), [])
  },
)
