/** No form of a review leaves out that a secret text replaces a list or a mapping. */
import t from 'tap'
import { describedDiff } from '../../../src/daemons/mcp/views.js'
import type { Json } from '../../../src/core/signing/index.js'
import { isSpelledOut } from '../../../src/domain/review/index.js'
import type { ShownDiff } from '../../../src/domain/differences/index.js'

const replacing = (value: Json): ShownDiff => ({
  path: '/prod/a/hosts',
  modRevision: 2,
  before: { kind: 'value', value },
  after: { kind: 'sealed', keyReference: 'k', ciphertext: 'AA==' },
})
const warning = 'The new secret is a text'

await t.test('the short list of a dialog is not used for it', (t) => {
  t.ok(isSpelledOut(replacing('a')))
  t.notOk(isSpelledOut(replacing(['a'])))
  t.end()
})

await t.test('an agent is warned, unless the old value is not verified', (t) => {
  const told = (item: ShownDiff): string => JSON.stringify(describedDiff({ diff: [item] } as never))
  t.match(told(replacing(['a'])), warning)
  t.notMatch(told({ ...replacing(['a']), unverified: 'no proof' }), warning)
  t.end()
})
