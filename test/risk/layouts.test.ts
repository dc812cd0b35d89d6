/** How layouts are rated and described. */
import t from 'tap'
import { describeLayout } from '../../src/describe/layout.js'
import { assess, configurationOf, type Edit } from '../../src/risk/index.js'
import type { Json } from '../../src/signing/index.js'

const path = '/a/~layout'
const values = new Map<string, Json>([
  ['/a/m', 1],
  ['/a/n/x', 1],
  ['/a/rules', [{ '/*': 1, '/status': 2 }]],
])

/** Every edit that an analysis of settings sees becomes a finding. */
function found(before: Json | undefined, after: Json | undefined, ...more: Edit[]): string[] {
  const subject = {
    ...{ changeId: '', title: '', author: 'al', now: 0, dependsOn: [], open: [], history: [] },
    ...{ configuration: configurationOf(values), edits: [{ path, before, after }, ...more] },
  }
  const seen = { ruleId: 'seen', severity: 'low', message: '', advice: '' } as const
  const { findings } = assess(subject, { find: [({ edits }) => edits.map(() => seen)] }, 'test')
  return findings.map(({ ruleId }) => ruleId)
}

const top = (...names: string[]): Json => ({ order: { '': names } })

await t.test('only another order of existing names is a finding', async (t) => {
  const reordered = ['order.names']
  t.strictSame(found(undefined, top('n', 'm')), reordered)
  t.strictSame(found(top('n', 'm'), undefined), reordered)
  t.strictSame(found(undefined, { order: { '/rules/*': ['/status', '/*'] } }), reordered)
  t.strictSame(found(undefined, top('z', 'm', 'b', 'n')), [])
  t.strictSame(found(top('n', 'm'), top('n', 'new', 'm')), [])
  const deletion = { path: '/a/m', before: 1, after: undefined }
  t.strictSame(found(top('n', 'm'), undefined, deletion), ['seen'])
  t.strictSame(found(undefined, { password: 'x' }), ['seen'], 'any other value is a setting')
})

await t.test('the sentences about a layout show all that changes', async (t) => {
  const before = { order: { '': ['b', 'a'], '/x': ['d', 'c'] }, bare: ['/a'] }
  const after = { order: { '': ['b', 'n', 'a'], '/y': ['f', 'e'] }, float: ['/b'] }
  t.strictSame(
    describeLayout({ before, after })?.map((said) => [said.text, said.after ?? said.before]),
    [
      ['Names come or go, and the others keep their order:', { 'top level': ['b', 'n', 'a'] }],
      ['Readers get these names sorted, no longer in this order:', { '/x': ['d', 'c'] }],
      ['Readers get these names in this order, not sorted:', { '/y': ['f', 'e'] }],
      ['Files get the strings at these places with quotes:', ['/a']],
      ['Files get the whole numbers at these places as floats, like 1.0:', ['/b']],
    ],
  )
  t.equal(describeLayout({ before, after: { ...after, hidden: 1 } }), undefined)
})

await t.test('the sentences show bare names and quotes too', async (t) => {
  const before = { bareNames: ['/on'], quotes: { '/a': '"', '/b': '"', '/c': '"' } }
  const after = { bareNames: ['/404'], quotes: { '/a': '"', '/b': "'", '/d': '"' } }
  t.strictSame(
    describeLayout({ before, after })?.map((said) => [said.text, said.after]),
    [
      ['Files get the names at these places without quotes:', ['/404']],
      ['Files get the names at these places with quotes:', ['/on']],
      ['INI files get the strings at these places in these quotes:', { '/b': "'", '/d': '"' }],
      ['INI files get the strings at these places without quotes:', ['/c']],
    ],
  )
  t.equal(describeLayout({ before, after: { quotes: { '/a': 'x' } } }), undefined)
})
