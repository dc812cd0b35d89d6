// @slow
/** A difference hides nothing: it shows every change, and no two new values read the same. */
import fc from 'fast-check'
import t from 'tap'
import { diffLines } from '../../../src/cli/present/diff.js'
import { plainStyle } from '../../../src/cli/terminal-text.js'
import { canonicalText, type Json } from '../../../src/core/signing/index.js'
import '../../support/property-seed.js'

/** Each list holds spellings that are easy to take for each other. */
const alike: readonly (readonly string[])[] = [
  ['\t', '\\t', '\\\t', '\\\\t', ' ', '\u00a0', ''],
  ['\r', '\\u{d}', '\\r', '\n', '\\n', '\r\n', ' \n'],
  ['a', '\u0430', '\\u{430}', 'a\u200b', '\\u0061', '\uff41'],
  ['\u00e9', 'e\u0301', 'e\\u{301}'],
  ['1', '1.0', '1e0', '"1"', '[1]'],
  ['"a":1,"b":2', '"b":2,"a":1', '"a":0,"a":1,"b":2', '"a": 1, "b": 2', '"a":1,\t"b":2'],
]
const filler = Array.from({ length: 12 }, (_, at) => `line ${at}`)
const forms: readonly ((text: string) => Json)[] = [
  (text) => text,
  (text) => [...filler, text, ...filler].join('\n'),
  (text) => `{${text}}`,
  (text) => `{"lines":${JSON.stringify(filler)},${text}}`,
  (text) => `[${JSON.stringify(filler)},${text}]`,
  (text) => `[${JSON.stringify(filler)},"${text}"]`,
  (text) => `${JSON.stringify(filler)}${text}`,
  (text) => ({ [text]: filler }),
  (text) => [...filler, text],
  (text) => text.split('\n'),
]

/** Values that differ in a few such spellings, and mostly have the same form. */
const relatives = fc
  .tuple(
    fc.array(fc.constantFrom(...alike), { minLength: 1, maxLength: 2 }),
    fc.constantFrom(...forms),
  )
  .chain(([slots, usual]) => {
    const text = fc.tuple(...slots.map((slot) => fc.constantFrom(...slot)))
    const form = fc.oneof({ weight: 9, arbitrary: fc.constant(usual) }, fc.constantFrom(...forms))
    const one = fc.tuple(form, text).map(([make, parts]) => make(parts.join('')))
    return fc.tuple(one, fc.array(one, { minLength: 6, maxLength: 6 }))
  })

/** As the eye reads it: without blanks at the end of a line, and without the marks under it. */
function sheet(before: Json | undefined, after: Json, unverified?: string): readonly string[] {
  const item = {
    path: '/p',
    modRevision: 2,
    after: { kind: 'value', value: after } as const,
    ...(before !== undefined && { before: { kind: 'value', value: before } as const }),
    ...(unverified !== undefined && { unverified }),
  }
  return diffLines([item], plainStyle).flatMap((line) =>
    line.startsWith('    :') ? [] : line.trimEnd().normalize('NFKC').replaceAll('\u0430', 'a'),
  )
}

await t.test('property: two different values always differ in a line', async (t) => {
  fc.assert(
    fc.property(relatives, ([before, others]) =>
      others.every((after) => {
        const lines = sheet(before, after).slice(1)
        const without = (mark: string): string =>
          lines.flatMap((line) => (line[4] === mark ? [] : `|${line.slice(6)}`)).join('\n')
        return (without('+') === without('-')) === (canonicalText(before) === canonicalText(after))
      }),
    ),
    { numRuns: 500 },
  )
  t.pass()
})

await t.test('property: two different new values never give the same sheet', async (t) => {
  fc.assert(
    fc.property(relatives, ([before, others]) => {
      const count = new Set(others.map((value) => canonicalText(value))).size
      const cases = [[before], [undefined], [before, 'no proof']] as const
      return cases.every(
        ([old, why]) =>
          new Set(others.map((after) => sheet(old, after, why).join('\n'))).size === count,
      )
    }),
    { numRuns: 500 },
  )
  t.pass()
})

await t.test('sealed values differ also where only the reference to their keys does', async (t) => {
  const sealed = (keyReference: string, ciphertext: string) =>
    ({ kind: 'sealed', keyReference, ciphertext }) as const
  const before = sealed('one', 'AAAAsameending')
  const sheets = [
    before,
    sealed('two', before.ciphertext),
    sealed('one', 'BBBBsameending'),
    sealed('one', 'CCCCsameending'),
  ].map((after) =>
    diffLines([{ path: '/p', modRevision: 2, before, after }], plainStyle).join('\n'),
  )
  t.equal(new Set(sheets).size, 4)
  t.equal(sheets.filter((text) => text.includes('unchanged')).length, 1)
})
