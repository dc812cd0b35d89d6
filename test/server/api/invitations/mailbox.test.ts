import t from 'tap'
import { generateIdentity } from '../../../../src/client/api/index.js'
import {
  invitationLimits,
  signInvitation,
  signedTermsOf,
  signRequest,
  signWithdrawal,
  type MemberInvitation,
  type SignedRequest,
  type InvitationTerms,
} from '../../../../src/client/api/invitations/index.js'
import { recipientCode } from '../../../../src/domain/review/index.js'
import { makeKeyRequest } from '../../../../src/tasks/provisioning/index.js'
import { Mailbox, InvitationRegister } from '../../../../src/server/api/invitations/index.js'
import { generateSigner } from '../../../../src/core/signing/key-file.js'
import { FakeNode } from '../../../support/fake-admin-node.js'
import {
  day,
  json,
  keyOf,
  monday,
  signerOf,
  StateMachineHarness,
} from '../../../support/state-machine/harness.js'

function setUp() {
  const harness = new StateMachineHarness({
    humans: ['alice', 'bob', 'carol', 'dave'],
    genesis: { featureLevel: 8 },
  })
  const { clusterId } = harness
  const fake = new FakeNode()
  fake.machine = harness.machine
  const present = { ...harness.machine.reads, clusterId: () => clusterId, revision: () => 0 }
  const clock = { nowMs: monday }
  const disk = { saved: [] as readonly unknown[], isFull: false }
  const save = (records: readonly unknown[]): Promise<void> => {
    if (disk.isFull) return Promise.reject(new Error('The disk is full.'))
    disk.saved = records
    return Promise.resolve()
  }
  const start = (): Mailbox =>
    new Mailbox({
      register: new InvitationRegister({ wallMs: () => clock.nowMs, saved: disk.saved, save }),
      node: { present, read: (consistency, query) => fake.read(consistency, query) },
      wallMs: () => clock.nowMs,
      ca: () => '',
    })
  const invite = (by: string, terms: Partial<InvitationTerms> = {}): Promise<MemberInvitation> =>
    signInvitation(
      { nodes: [], caPins: [], restores: [] },
      { clusterId, adds: 'person', id: 'erin', groups: [], notAfter: monday + day, ...terms },
      signerOf(by),
    )
  async function request(invitation: MemberInvitation, more = {}): Promise<SignedRequest> {
    const holder = { clusterId, person: invitation.terms.id, nowMs: monday }
    const key = await makeKeyRequest(holder, generateSigner(), ['approve', 'propose'])
    return signRequest(invitation, { key: { ...key, ...more } })
  }
  return { harness, mailbox: start(), start, disk, clock, invite, request }
}

await t.test('only a valid invitation by a person who may propose opens the mailbox', async (t) => {
  const { mailbox, invite, request } = setUp()
  const invitation = await invite('alice')
  const real = await request(invitation)
  const other = await request(invitation)
  const cases: readonly (readonly [string, unknown])[] = [
    ['BODY_INVALID', null],
    ['UNKNOWN_KEY', await request(await invite('stranger'))],
    ['TOKEN_REFUSED', await request(await invite('agent'))],
    ['EXPIRED', await request(await invite('alice', { notAfter: monday }))],
    ['BODY_INVALID', await request(await invite('alice', { notAfter: monday + 8 * day }))],
    ['BODY_INVALID', await request(invitation, { person: 'alice' })],
    ['BODY_INVALID', await request(invitation, { uses: ['detect'] })],
    ['TOO_LARGE', await request(invitation, { accounts: ['x'.repeat(20_000)] })],
    // A node sees a whole request, and can neither put another key into it nor sign with a secret of its own.
    ['BAD_SIGNATURE', { ...real, content: other.content }],
    ['BAD_SIGNATURE', await request({ ...invitation, secret: new Uint8Array(32) })],
  ]
  for (const [code, given] of cases) t.throws(() => mailbox.handIn(given), { code }, code)
  t.same(await mailbox.list({}), [])
})

await t.test('a request is never replaced, and its rivals are bounded', async (t) => {
  const { mailbox, invite, request } = setUp()
  const invitation = await invite('alice')
  const first = await request(invitation)
  for (const signed of [first, first]) t.same(mailbox.handIn(signed), { rivals: [] })
  t.match(await mailbox.list({ person: 'bob' }), [{ inviter: 'alice', isContested: false }])
  t.same(await mailbox.list({ person: 'agent' }), [], 'it may not propose a person')
  // The short code does not cover accounts, so the same key with another account is a rival too.
  const key = { ...first.content.key, accounts: ['github:thief'] }
  t.equal(mailbox.handIn(signRequest(invitation, { key })).rivals.length, 1)
  mailbox.handIn(await request(invitation))
  const fourth = await request(invitation)
  t.throws(() => mailbox.handIn(fourth), { code: 'QUOTA_EXCEEDED' })
  const rows = await mailbox.list({})
  t.same(
    rows.map(({ isContested }) => isContested),
    [true, true, true],
  )
  t.same(rows[0]?.signed, first)
})

await t.test('one inviter cannot fill the mailbox for the others', async (t) => {
  const { harness, mailbox, clock, invite, request } = setUp()
  for (let n = 0; n < invitationLimits.invitationsPerInviterMax; n++) {
    mailbox.handIn(await request(await invite('dave', { id: `guest-${n}` })))
  }
  const more = await request(await invite('dave'))
  t.throws(() => mailbox.handIn(more), { code: 'QUOTA_EXCEEDED' })
  t.same(mailbox.handIn(await request(await invite('alice'))), { rivals: [] })
  const key = keyOf('dave', { status: 'revoked' })
  const set = { [`/sys/keys/${key.keyId}`]: json(key) }
  harness.carry({ by: 'alice', kind: 'identity', set }, ['bob', 'carol'])
  t.match(await mailbox.list({}), { length: 1, 0: { inviter: 'alice' } }, 'they end with the key')
  t.throws(() => mailbox.handIn(more), { code: 'TOKEN_REFUSED' })
  clock.nowMs += day
  t.same(await mailbox.list({}), [], 'and with their time')
})

await t.test('a program gets only the terms that its inviter signed', async (t) => {
  const { mailbox, invite, request } = setUp()
  const program = { kind: 'agent', sponsor: 'alice', scope: ['/a/**'], uses: ['propose'] } as const
  const invitation = await invite('alice', { program })
  const asked = { uses: ['propose'] }
  const asHuman = (await invite('alice')).terms
  const wider = { ...asHuman, program: { ...program, scope: ['/**'] } }
  const cases = [
    ['BODY_INVALID', await request(invitation)],
    ['BODY_INVALID', await request(invitation, { ...asked, accounts: ['github:bob'] })],
    ['BAD_SIGNATURE', await request({ ...invitation, terms: asHuman })],
    ['BAD_SIGNATURE', await request({ ...invitation, terms: wider }, asked)],
  ] as const
  for (const [code, given] of cases) t.throws(() => mailbox.handIn(given), { code }, code)
  mailbox.handIn(await request(invitation, asked))
  t.match(await mailbox.list({}), [{ program, isContested: false }])
})

await t.test('two keys for the sealed values of a service contest each other', async (t) => {
  const { harness, mailbox, invite } = setUp()
  const invitation = await invite('alice', { adds: 'recipient', id: 'shop' })
  const handIn = (recipient: string) => mailbox.handIn(signRequest(invitation, { recipient }))
  t.throws(() => handIn('age1nothing'), { code: 'BODY_INVALID' })
  const { recipient } = await generateIdentity()
  const thief = await generateIdentity()
  handIn(thief.recipient)
  t.same(handIn(recipient).rivals, [recipientCode(thief.recipient)])
  t.match(await mailbox.list({}), [{ isContested: true }, { isContested: true }])
  const set = { '/sys/services/shop': { name: 'shop', reads: [], calls: [], recipient } }
  harness.carry({ by: 'alice', kind: 'policy', set }, ['bob', 'carol'])
  t.same(await mailbox.list({}), [], 'the invitation is used up')
})

await t.test('a withdrawal drops the requests, and lasts as long as the invitation', async (t) => {
  const { mailbox, start, disk, clock, invite, request } = setUp()
  const signed = await request(await invite('alice'))
  const { terms } = signed
  mailbox.handIn(signed)
  t.same(mailbox.records({ keyId: terms.keyId }), [{ terms }], 'it is known from its request')
  const withdrawn = await signWithdrawal(terms, signerOf('bob'))
  disk.isFull = true
  await t.rejects(mailbox.record(withdrawn), /disk is full/)
  disk.isFull = false
  await Promise.all([mailbox.record(withdrawn), mailbox.record({ terms })])
  t.same(await mailbox.list({ id: 'erin' }), [])
  disk.saved = [{ terms: 'damaged' }, ...disk.saved]
  for (const one of [mailbox, start()]) t.throws(() => one.handIn(signed), /was withdrawn/)
  t.same(mailbox.handIn(await request(await invite('alice'))), { rivals: [] }, 'a new one works')
  clock.nowMs += day
  t.same(mailbox.records({ id: 'erin' }), [])
})

await t.test('only a person who could have invited can withdraw', async (t) => {
  const { harness, mailbox, invite } = setUp()
  const terms = signedTermsOf(await invite('alice'))
  const ofDave = signedTermsOf(await invite('dave'))
  const key = keyOf('dave', { status: 'revoked' })
  harness.carry({ by: 'alice', set: { [`/sys/keys/${key.keyId}`]: json(key) } }, ['bob', 'carol'])
  const real = await signWithdrawal(ofDave, signerOf('bob'))
  const cases: readonly (readonly [string, unknown])[] = [
    ['BODY_INVALID', null],
    ['TOO_LARGE', { terms: { ...terms, holder: 'x'.repeat(invitationLimits.requestBytesMax) } }],
    ['BAD_SIGNATURE', await signWithdrawal({ ...terms, id: 'zoe' }, signerOf('bob'))],
    ['TOKEN_REFUSED', { terms, withdrawal: null }],
    ['TOKEN_REFUSED', { ...real, terms }],
    ['TOKEN_REFUSED', { terms: ofDave }],
    ['TOKEN_REFUSED', await signWithdrawal(terms, signerOf('stranger'))],
    ['TOKEN_REFUSED', await signWithdrawal(terms, signerOf('agent'))],
    ['TOKEN_REFUSED', await signWithdrawal(terms, signerOf('dave'))],
  ]
  for (const [code, given] of cases) await t.rejects(mailbox.record(given), { code }, code)
  await mailbox.record(real)
  t.same(mailbox.records({ id: 'erin' }), [real])
})

await t.test('the invitations of a key are bounded, and never prevent a withdrawal', async (t) => {
  const { mailbox, invite } = setUp()
  for (let n = 0; n < invitationLimits.recordsPerKeyMax; n++) {
    await mailbox.record({ terms: signedTermsOf(await invite('dave')) })
  }
  const terms = signedTermsOf(await invite('dave'))
  await t.rejects(mailbox.record({ terms }), { code: 'QUOTA_EXCEEDED' })
  await t.resolves(mailbox.record(await signWithdrawal(terms, signerOf('dave'))))
  await t.resolves(mailbox.record({ terms: signedTermsOf(await invite('alice')) }))
})
