/** The texts here are written out as they are recorded, so a test fails if their rows are edited. */
import t from 'tap'
import { refusal } from '../../src/base/errors.js'
import { formText } from '../../src/base/refusals/approval-texts.js'
import { blockedText } from '../../src/base/refusals/machine-texts.js'
import { fieldWithFault, readText, renameField } from '../../src/base/refusals/read-texts.js'

await t.test('a recorded text gives its fields, and one that only quotes it does not', (t) => {
  const { restoresUnratified, noFurtherStage } = blockedText.templates
  const id = 'ab'.repeat(16)
  const text = `That would bring back what the emergency ${id} did to /prod/a, which nobody ratified. Propose it as an ordinary change.`
  t.strictSame(readText(restoresUnratified, text), { id, path: '/prod/a' })
  t.equal(readText(restoresUnratified, `Reason: ${text}`), undefined)
  t.strictSame(readText(noFurtherStage, `No further stage begins. ${text}`), { why: text })
  t.strictSame(
    readText(formText.templates.unknownGroup, 'names the group sre, which does not exist'),
    { group: 'sre' },
  )
  t.end()
})

await t.test('the field of a fault is found', (t) => {
  t.equal(
    fieldWithFault(formText.unknownField, 'rules[0].keys is not a known field'),
    'rules[0].keys',
  )
  t.equal(fieldWithFault(formText.templates.notOneOf, 'uses[0] must be one of a, b'), 'uses[0]')
  t.equal(fieldWithFault(formText.notObject, ' must be an object'), '')
  t.equal(
    fieldWithFault(formText.notObject, 'properties must be an object of schemas by name'),
    undefined,
  )
  t.end()
})

await t.test('a field is renamed only where the message begins with it', (t) => {
  const rename = (message: string, field: string): string | undefined =>
    renameField(refusal('BODY_INVALID', message, { field }), { lasts: '--for' })
  t.equal(rename('lasts must be longer', 'lasts'), '--for must be longer')
  t.equal(rename('The change cannot end by itself.', 'lasts'), undefined)
  t.equal(rename('lasts long is not a known field', 'lasts long'), undefined)
  t.end()
})
