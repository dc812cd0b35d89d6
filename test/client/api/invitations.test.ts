import fc from 'fast-check'
import t from 'tap'
import { generateIdentity } from '../../../src/client/api/index.js'
import {
  decodeInvitation,
  encodeInvitation,
  invitationLink,
  signInvitation,
  openRequest,
  programText,
  proposalOfRequest,
  signRecipient,
  signRequest,
  signTrialKey,
  type Invitation,
} from '../../../src/client/api/invitations/index.js'
import { generateSigner } from '../../../src/core/signing/key-file.js'
import { makeKeyRequest } from '../../../src/tasks/provisioning/index.js'
import '../../support/property-seed.js'

const digest = (digit: string): string => digit.repeat(64)
const nodes = [1, 2, 3].map((n) => ({
  id: `node-${n}`,
  client: `10.0.0.1${n}:7200`,
  status: n === 3 ? '[::1]:7300' : `10.0.0.1${n}:7300`,
}))
const member = await signInvitation(
  { nodes, caPins: [digest('b')], restores: [] },
  { clusterId: digest('a'), adds: 'person', id: 'erin', groups: ['operators'], notAfter: 1.8e12 },
  generateSigner(),
)
const founding: Invitation = {
  kind: 'founding',
  address: 'alice.example:7400',
  pin: digest('c'),
  secret: new Uint8Array(16).fill(255),
}

const program = { kind: 'agent', sponsor: 'alice', scope: ['/a/**'], uses: ['propose'] } as const
const { recipient: replaces } = await generateIdentity()
const others: readonly Invitation[] = [
  { ...member, terms: { ...member.terms, program } },
  { ...member, terms: { ...member.terms, adds: 'recipient', groups: [], replaces } },
  { kind: 'reader', clusterId: digest('a'), nodes, caPins: [digest('b')], restores: [] },
]

await t.test('an invitation is one word, and is read back however it is pasted', (t) => {
  for (const invitation of [member, founding, ...others]) {
    const token = encodeInvitation(invitation)
    t.match(token, /^cs1[\w-]+[0-9a-f]{6}$/)
    const forms = [
      token,
      invitationLink('https://ops.example', token),
      invitationLink('https://cs1.example', token).replace('#', '%23'),
      ...['\n ', '\r\n> ', ' \\\n', '\u200b', '\u00ad'].map((gap) =>
        token.replace(/.{60}/g, `$&${gap}`),
      ),
      ...['"_"', '“_”', '<_>', '`_`', '(_).', '_,', '*_*', '-_-', 'countersign join _'].map(
        (form) => form.replace('_', token),
      ),
      `[join](${invitationLink('https://ops.example', token)})`,
      `<${invitationLink('https://ops.example', token)}|join>`,
    ]
    for (const form of forms) t.same(decodeInvitation(form), invitation)
  }
  t.ok(encodeInvitation(member).length < 430, 'its QR code fits into 80 columns')
  t.end()
})

await t.test('a cut or altered invitation is refused, without repeating it', (t) => {
  const token = encodeInvitation(member)
  const refusal = { code: 'INPUT_INVALID', message: 'This invitation is incomplete or damaged.' }
  t.throws(() => decodeInvitation(token.slice(0, -1)), refusal)
  t.throws(() => decodeInvitation(`${token.slice(0, 40)}x${token.slice(40)}`), refusal)
  t.throws(() => decodeInvitation(`${token} --as bob`), { message: /^Other text follows/ })
  const terms = { ...member.terms, program: { ...program, uses: ['approve'] as const } }
  t.throws(() => decodeInvitation(encodeInvitation({ ...member, terms })), refusal)
  t.throws(() => decodeInvitation('erin'), { message: 'This is not an invitation.' })
  t.throws(() => decodeInvitation('cs2abc'), { message: /newer version/ })
  t.end()
})

await t.test('an id cannot name a file elsewhere or write to the terminal', (t) => {
  fc.assert(
    fc.property(fc.string(), fc.constantFrom('/', '\u001b', ' ', '.'), (text, sign) => {
      const token = encodeInvitation({ ...member, terms: { ...member.terms, id: text + sign } })
      try {
        decodeInvitation(token)
        return false
      } catch (thrown) {
        return (thrown as { code: string }).code === 'INPUT_INVALID'
      }
    }),
  )
  t.pass('each is refused')
  t.end()
})

await t.test('the request of a service has only a recipient that its key has signed', async (t) => {
  const service = { kind: 'service', scope: ['/prod/shop/**'], uses: ['report'] } as const
  const invitation = {
    ...member,
    terms: { ...member.terms, id: 'shop', groups: [], program: service },
  }
  const signer = generateSigner()
  const key = await makeKeyRequest(
    { clusterId: digest('a'), person: 'shop', nowMs: 1.7e12 },
    signer,
    ['report'],
  )
  const { recipient } = await generateIdentity()
  const content = { key, ...(await signRecipient(recipient, signer)) }
  t.match(proposalOfRequest(openRequest(signRequest(invitation, content)), () => undefined).ops, [
    { path: '/sys/people/shop', value: { scope: service.scope } },
    { value: { uses: ['report'] } },
    { path: '/sys/services/shop', value: { reads: { length: 0 }, recipient } },
  ])
  const swapped = signRequest(invitation, { ...content, recipient: replaces })
  t.throws(() => openRequest(swapped), { message: /its key has not signed/ })
})

await t.test('the prefixes of a service keep their order, also with a later key', async (t) => {
  const scope = ['/prod/shop/**', '/prod/shared/**']
  const service = { kind: 'service', scope, uses: ['report'] } as const
  const terms = { ...member.terms, id: 'shop', groups: [] }
  const invitation = { ...member, terms: { ...terms, program: service } }
  t.same(decodeInvitation(encodeInvitation(invitation)), invitation)
  const signer = generateSigner()
  const holder = { clusterId: digest('a'), person: 'shop', nowMs: 1.7e12 }
  const key = await makeKeyRequest(holder, signer, ['report'])
  const request = signRequest(invitation, { key, ...(await signRecipient(replaces, signer)) })
  const reads = ['/prod/shop', '/prod/shared']
  t.has(proposalOfRequest(openRequest(request), () => undefined).ops, [
    { value: { scope: scope.toSorted() } },
    {},
    { value: { reads } },
  ])
  const later = signRequest(
    { ...member, terms: { ...terms, adds: 'recipient' } },
    { recipient: replaces },
  )
  t.has(proposalOfRequest(openRequest(later), () => ({ reads })).ops, [{ value: { reads } }])
})

await t.test('a request brings only a trial key that its key has signed', async (t) => {
  const service = { kind: 'service', scope: ['/prod/shop/**'], uses: ['report'] } as const
  const terms = { ...member.terms, id: 'shop', groups: [], program: service }
  const holder = { clusterId: digest('a'), person: 'shop', nowMs: 1.7e12 }
  const signer = generateSigner()
  const second = generateSigner()
  const key = await makeKeyRequest(holder, signer, ['report'])
  const trialKey = await makeKeyRequest(holder, second, ['check'])
  const content = { key, ...(await signRecipient(replaces, signer)) }
  const open = (more: object) =>
    openRequest(signRequest({ ...member, terms }, { ...content, ...more }))
  const signed = await signTrialKey(trialKey, signer)
  t.match(proposalOfRequest(open(signed), () => undefined).ops[2], {
    path: `/sys/keys/${second.keyId}`,
    value: { person: 'shop', uses: ['check'] },
  })
  t.equal(open(signed).fingerprint, open({}).fingerprint, 'it does not contest the request of 0.3')
  const wrong = [
    [await signTrialKey(trialKey, second), /its key has not signed/],
    [{ ...signed, trialKey: { ...trialKey, uses: ['report'] } }, /other uses/],
    [{ ...signed, trialKey: { ...trialKey, person: 'bank' } }, /is not for shop/],
    [await signTrialKey(await makeKeyRequest(holder, signer, ['check']), signer), /one key for/],
  ] as const
  for (const [more, message] of wrong) t.throws(() => open(more), { message })
})

await t.test('a service that only reads, such as a backup job, is not said to propose', (t) => {
  t.equal(
    programText({ kind: 'service', uses: ['propose'] }),
    'a service; it can read, but make no change of its own',
  )
  t.equal(programText({ kind: 'service', uses: ['detect'] }), 'a service; key for detect')
  t.match(programText({ kind: 'agent', sponsor: 'bob', uses: ['propose'] }), 'key for propose')
  t.end()
})
