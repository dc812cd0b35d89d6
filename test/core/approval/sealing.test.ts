/** What everybody can judge of a sealed value, against files of the `age` program and of our client. */
import fc from 'fast-check'
import t from 'tap'
import {
  features,
  isRecipient,
  limits,
  recipientMark,
  readAgeHeader,
  readSealedFor,
  writeSealedFor,
  type Service,
} from '../../../src/core/approval/index.js'
import { checkSealed } from '../../../src/core/approval/sealing.js'
import {
  generateIdentity,
  openSealed,
  openSealedJson,
  sealJson,
  sealValue,
} from '../../../src/client/api/index.js'
import { fromBase64, toBase64 } from '../../../src/core/signing/index.js'
import '../../support/property-seed.js'

/** `printf hello | age -r <the recipient>`, age 1.1.1. */
const recipient = 'age14pp096c2z9kwhyufzm22uwkwuteux9g4x6j9rcsrn4kk64r269dsz7h3ym'
const hello =
  'YWdlLWVuY3J5cHRpb24ub3JnL3YxCi0+IFgyNTUxOSBtZlcwUUtCL3NocGpMbFQ5RHNyRW9YTzJaQUpTSkRjVXpWZEQ2N1AxMG53CnVNbFdtcWJIQXRoUHZZdjBoOElQdUx3MklScXVNWEVhZGs4S3VKMk5IVGsKLS0tIFdMM2hxbExqa2diSXNTWDFVYy9aOXEzNmJnZjhhTmJiQ1EvWnp3aktBbHcKrHJyYVrro37AANNBseYltS8iKs5LVp+CbLbMhA2d6lAf6TIh7Q=='

await t.test('a mistyped recipient is noticed', (t) => {
  t.ok(isRecipient(recipient))
  const alphabet = 'qpzry9x8gf2tvdw0s3jn54khce6mua7l'
  fc.assert(
    fc.property(
      fc.integer({ min: 4, max: recipient.length - 1 }),
      fc.nat({ max: alphabet.length - 1 }),
      (at, digit) => {
        const other = recipient.slice(0, at) + alphabet.charAt(digit) + recipient.slice(at + 1)
        return isRecipient(other) === (other === recipient)
      },
    ),
  )
  t.notOk(isRecipient(recipient.toUpperCase()))
  t.notOk(isRecipient(`${recipient}q`))
  t.end()
})

await t.test('the header of age is read, and nothing that is cut', (t) => {
  const file = fromBase64(hello) ?? new Uint8Array(0)
  t.match(readAgeHeader(file), [{ words: ['X25519', /^mfW0/], body: { length: 32 } }])
  const text = Buffer.from(file).toString('latin1')
  const headerEnd = text.indexOf('\n', text.indexOf('--- ')) + 1
  for (let length = 0; length < headerEnd + 32; length++) {
    t.equal(readAgeHeader(file.subarray(0, length)), null, `cut at ${length}`)
  }
  const altered = (from: string, to: string) =>
    readAgeHeader(Buffer.from(text.replace(from, to), 'latin1'))
  t.equal(altered('v1', 'v2'), null)
  t.equal(altered('-> ', '->  '), null)
  t.equal(altered('--- ', '--- ='), null)
  t.end()
})

const shop = await generateIdentity()
const payments = await generateIdentity()
const targets = [
  { name: 'shop', recipient: shop.recipient },
  { name: 'payments', recipient: payments.recipient },
]
const services = new Map(
  targets.map(({ name, recipient }) => [name, { name, reads: [], calls: [], recipient }]),
)
const at = '/prod/db/password'
const sealed = await sealValue(at, 'hunter2', targets)
const say = (
  path: string,
  content: { readonly ciphertext: string; readonly keyReference: string },
  known: ReadonlyMap<string, Service> = services,
): string => checkSealed(path, content, (name) => known.get(name))?.message ?? 'ok'

await t.test('a sealed value is what its reference says', async (t) => {
  t.equal(say(at, sealed), 'ok')
  t.match(say('/prod/web/banner', sealed), /not sealed for this path/)
  t.match(say(at, { ...sealed, ciphertext: hello }), /not sealed for this path/)
  t.match(say(at, { ...sealed, ciphertext: 'aGk=' }), /no file of age/)
  const forShop = await sealValue(at, 'hunter2', targets.slice(0, 1))
  t.match(say(at, { ...sealed, ciphertext: forShop.ciphertext }), /for others than/)
  t.match(say(at, { ...forShop, ciphertext: sealed.ciphertext }), /for others than/)
  t.match(say(at, { ...sealed, keyReference: 'age:shop' }), /not of the form/)
  t.match(say(at, sealed, new Map()), /payments, which has no recipient/)
  const other = { ...services.get('shop'), recipient } as Service
  t.match(
    say(at, sealed, new Map<string, Service>([...services, ['shop', other]])),
    /shop, which has another/,
  )
  t.equal(say(at, { ciphertext: 'aGk=', keyReference: 'kms/payments' }), 'ok')
})

await t.test('a reference is written in one way only', (t) => {
  t.equal(
    sealed.keyReference,
    `age:payments/${recipientMark(payments.recipient)},shop/${recipientMark(shop.recipient)}`,
  )
  t.equal(writeSealedFor(targets.toReversed()), sealed.keyReference)
  t.match(readSealedFor(sealed), [{ service: 'payments' }, { service: 'shop' }])
  const mark = recipientMark(recipient)
  for (const text of [
    'age:',
    `age:b/${mark},a/${mark}`,
    `age:a/${mark},a/${mark}`,
    `age:a/${mark}/`,
  ])
    t.equal(readSealedFor({ ...sealed, keyReference: text }), null, text)
  t.end()
})

await t.test(
  'a long list of services is in the header, and is checked like a short one',
  async (t) => {
    const many = Array.from({ length: limits.sealedServicesMax }, (_, n) => ({
      name: `app-${100 + n}`.padEnd(limits.idLengthMax, 'x'),
      recipient: n === 77 ? shop.recipient : payments.recipient,
    }))
    const knownOf = (list: typeof many): ReadonlyMap<string, Service> =>
      new Map(list.map((one) => [one.name, { ...one, reads: [], calls: [] }]))
    const known = knownOf(many)
    const long = await sealValue(at, 'hunter2', many)
    t.match(long.keyReference, /^age:128-services\/\w{8}$/)
    t.ok(long.ciphertext.length < limits.bodyBytesMax - 4096, 'it fits into a change')
    t.strictSame(
      readSealedFor(long)?.map(({ service }) => service),
      many.map(({ name }) => name),
    )
    t.equal(say(at, long, known), 'ok')
    t.equal(Buffer.from(await openSealed(at, long, shop.secret)).toString(), 'hunter2')

    const rotated = many.with(99, { name: many[99]?.name ?? '', recipient })
    t.match(say(at, long, knownOf(rotated)), /app-199x+, which has another/)
    t.not(writeSealedFor(rotated), long.keyReference)
    const misnamed = { ...long, keyReference: writeSealedFor(many.slice(1)) }
    t.match(say(at, misnamed, known), /127-services, which has no recipient/)
    const hidden = Buffer.from(long.ciphertext, 'base64')
      .toString('latin1')
      .replace(/-> X25519 .*\n.*\n/, '$&$&')
    const withOneMore = { ...long, ciphertext: toBase64(Buffer.from(hidden, 'latin1')) }
    t.match(say(at, withOneMore, known), /for others than/)
    t.match(
      checkSealed(at, long, (name) => known.get(name), features.manyRecipients - 1),
      { code: 'RECIPIENT_CHANGED', message: /needs feature level 18/ },
    )
    await t.rejects(sealValue(at, 'hunter2', [...many, ...targets]), /the limit is 128/)
  },
)

await t.test('only those open it for whom it is sealed, and only for its path', async (t) => {
  const open = async (path: string, identities: string) =>
    Buffer.from(await openSealed(path, sealed, identities)).toString()
  t.equal(await open(at, `# shop\n${shop.secret}\n`), 'hunter2')
  t.equal(await open(at, `${(await generateIdentity()).secret}\n${payments.secret}`), 'hunter2')
  await t.rejects(open(at, (await generateIdentity()).secret), { code: 'CANNOT_OPEN' })
  await t.rejects(open(at, '# nothing'), { code: 'CANNOT_OPEN', message: /holds no AGE/ })
  await t.rejects(open('/prod/web/banner', shop.secret), { message: /sealed for another path/ })
  // Changing the path in the header breaks the seal.
  const moved = Buffer.from(sealed.ciphertext, 'base64').toString('latin1').replace(at, '/a/b')
  const content = { ...sealed, ciphertext: toBase64(Buffer.from(moved, 'latin1')) }
  t.equal(say('/a/b', content), 'ok', 'no node can tell')
  await t.rejects(openSealed('/a/b', content, shop.secret), { code: 'CANNOT_OPEN' })
})

await t.test(
  'a sealed value opens with its type, and as JSON text for older readers',
  async (t) => {
    const { secret, recipient } = await generateIdentity()
    const services = [{ name: 'app', recipient }]
    for (const value of [[{ password: 'Quince-77' }], { a: 1 }, 4711, '4711', '["a"]']) {
      const sealed = await sealJson('/prod/a', value, services)
      t.strictSame(await openSealedJson('/prod/a', sealed, secret), value)
      const text = Buffer.from(await openSealed('/prod/a', sealed, secret)).toString()
      t.equal(text, typeof value === 'string' ? value : JSON.stringify(value))
      t.equal(
        checkSealed('/prod/a', sealed, () => ({ recipient }) as Service),
        null,
      )
    }
  },
)
