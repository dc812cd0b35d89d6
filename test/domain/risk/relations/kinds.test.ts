import fc from 'fast-check'
import t from 'tap'
import { parse } from 'yaml'
import { isSame } from '../../../../src/domain/risk/index.js'
import { newPatternBudget } from '../../../../src/domain/risk/quantities/patterns.js'
import { readSet } from '../../../../src/domain/risk/relations/sets.js'
import { findBrokenRelations, findStructuralFaults } from '../../../../src/domain/risk/rules.js'
import type { Json, JsonObject } from '../../../../src/core/signing/index.js'
import { viewOf } from '../view.js'
import { kinds } from './kinds.js'

function valuesOf(files: string): Readonly<Record<string, Json>> {
  const entries = Object.entries(parse(files) as JsonObject)
  return Object.fromEntries(entries.map(([name, value]) => [`/prod/shop/${name}`, value]))
}

function graveOf(files: string, edit: string): readonly string[] {
  const edited = edit.split(';;').reduce((text, replacement) => {
    const [old = '', now = ''] = replacement.split(' => ')
    return text.replaceAll(old, () => now)
  }, files)
  const before = valuesOf(files)
  const edits = Object.entries(valuesOf(edited))
    .map(([path, after]) => ({ path, before: before[path], after }))
    .filter((each) => !isSame(each.before, each.after))
  const subject = { edits, configuration: viewOf(before) }
  return [...findBrokenRelations(subject), ...findStructuralFaults(subject)]
    .filter(({ severity }) => severity !== 'low')
    .map(({ message }) => message)
}

await t.test('each kind of relation is reported when it breaks, and its twin is not', async (t) => {
  for (const [name, files, harmful, harmless] of kinds) {
    t.not(graveOf(files, harmful).length, 0, name)
    t.same(graveOf(files, harmless), [], `the twin of ${name}`)
  }
})

await t.test('a pattern cannot be used to guess a secret', async (t) => {
  const guessed = (setting: string): readonly string[] =>
    graveOf(`{a: {${setting}}, b: {guess: "open-s*"}}`, 'open-s* => open-t*')
  t.same(guessed('queue: open-sesame'), [
    'guess: no longer covers open-sesame of /prod/shop/a queue',
  ])
  t.same(guessed('password: open-sesame'), [])
  t.same(guessed('url: "pg://app:open-sesame@db/a"'), [])
})

await t.test('a pattern holds the texts that a regular expression matches', async () => {
  const part = fc.constantFrom('a', 'b?', '(a|ab)*', '(a*)+', '[^a]', '.{2,3}', '(b|)', '(a?){2}')
  const text = fc.string({ unit: fc.constantFrom('a', 'b'), maxLength: 6 })
  const property = fc.property(fc.array(part, { maxLength: 4 }), text, (parts, tail) => {
    const source = `^id${parts.join('')}$`
    return (
      readSet(source, newPatternBudget())?.has(`id${tail}`) === new RegExp(source).test(`id${tail}`)
    )
  })
  fc.assert(property, { seed: 1, numRuns: 500 })
})

await t.test('a pattern that is built to be slow stops at its budget', async (t) => {
  const budget = { steps: 1000 }
  t.equal(readSet('^id(a?){999999999}$', budget)?.has('ida'), false)
  t.ok(budget.steps > -100)
})
