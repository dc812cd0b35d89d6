import t from 'tap'
import { sha256OfText } from '../../../../src/core/signing/hash.js'
import { findLeaks } from './compare.js'

const salt = sha256OfText('one')
const otherSalt = sha256OfText('other')

function leaksOf(answer: (value: string, salt: string) => unknown): readonly string[] {
  const answers = [answer('37', salt), answer('40', salt), answer('37', otherSalt)] as const
  return Array.from(
    findLeaks(answers, (hex) => hex === salt),
    ({ what }) => what,
  )
}

await t.test('a hash of the value may be shown only with a salt that is not shown', async (t) => {
  t.strictSame(
    leaksOf((value, salt) => sha256OfText(salt + value)),
    [],
  )
  t.strictSame(
    leaksOf((value) => `It is ${sha256OfText(value)}.`),
    ['hash confirms a guess'],
  )
  t.strictSame(
    leaksOf((value, salt) => [salt, sha256OfText(salt + value)]),
    ['salt is shown'],
  )
})

await t.test('a salted hash excuses nothing else in the same bytes', async (t) => {
  const node = (value: string, salt: string): string =>
    Buffer.from(`0003${sha256OfText(salt + value)}${sha256OfText(value)}`, 'hex').toString('base64')
  const body = (value: string, salt: string): string =>
    Buffer.from(JSON.stringify({ value, hash: sha256OfText(salt) })).toString('base64')
  t.strictSame(leaksOf(node), ['hash confirms a guess'])
  t.strictSame(leaksOf(body), ['twins differ'])
})

await t.test('a field that only one twin has is a difference', async (t) => {
  t.strictSame(
    leaksOf((value) => (value === '40' ? { isSame: true } : {})),
    ['twins differ'],
  )
})
