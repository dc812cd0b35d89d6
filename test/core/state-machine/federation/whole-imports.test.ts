// @integration
/** A change from another cluster leaves out what is excepted, takes local secrets, and knows its authors by their ids. */
import t from 'tap'
import { followedSince } from '../../../../src/core/approval/index.js'
import {
  bringFields,
  documentOf,
  documentOfEu,
  euHarness,
  follow,
  moveWithSecret,
  proofOf,
  usHarness,
  usQuorum,
} from '../../../support/state-machine/federation.js'
import {
  hour,
  json,
  keyOf,
  outcome,
  signerOf,
  type StateMachineHarness,
} from '../../../support/state-machine/harness.js'
import { sealedOp } from '../../../support/state-machine/move-stories.js'

const approveAsAlice = (cluster: StateMachineHarness, changeId: string): string =>
  outcome(
    cluster.apply(
      cluster.decisionCommand('approve', 'alice', changeId, {}, signerOf('alice in us')),
    ),
  )

await t.test(
  'a change waits for the local secret, and takes effect together with it',
  async (t) => {
    const { us, brought, supply } = await moveWithSecret()
    for (const by of usQuorum) us.approve(by, brought.changeId)
    t.equal(us.state(brought.changeId), 'APPROVED')
    t.match(us.change(brought.changeId).explanation.blocked, [{ code: 'SECRET_MISSING' }])
    us.tick(hour)
    t.equal(outcome(supply('uma')), 'OPEN', 'the proof was fresh when the change was opened')
    for (const by of usQuorum) us.approve(by, brought.changeId)
    t.equal(us.state(brought.changeId), 'ACTIVE')
    t.equal(us.modRevision('/prod/mail/password'), us.modRevision('/prod/mail/host'))
    t.equal(us.value('/prod/mail/url'), undefined, 'an excepted path is left out')
  },
)

await t.test('only a human who may propose adds a secret, and only the missing one', async (t) => {
  const { us, fields, supply } = await moveWithSecret()
  t.equal(outcome(supply('courier')), 'ORIGIN_INVALID')
  t.equal(outcome(supply('xan')), 'AUTHOR_NOT_ALLOWED')
  t.equal(outcome(supply('uma', '/prod/mail/token')), 'NOT_AN_AUTHOR')
  const password = sealedOp('/prod/mail/password', 'mail')
  const token = sealedOp('/prod/mail/token', 'mail')
  const ops = [...(fields.ops ?? []), password, token]
  t.equal(outcome(us.propose({ ...fields, by: 'uma', ops })), 'ORIGIN_INVALID')
  t.equal(outcome(supply('uma')), 'OPEN')
  t.equal(outcome(supply('vic')), 'NOT_AN_AUTHOR', 'once it is whole, it belongs to its authors')
})

await t.test('a courier can neither hide a secret nor bring an excepted path', async (t) => {
  const { us, fields } = await moveWithSecret()
  const { secrets: _secrets, ...origin } = fields.origin!
  t.equal(outcome(us.propose({ ...fields, origin })), 'ORIGIN_INVALID')
  const url = { action: 'put', path: '/prod/mail/url', value: 'new' } as const
  t.equal(outcome(us.propose({ ...fields, ops: [...(fields.ops ?? []), url] })), 'ORIGIN_INVALID')
})

await t.test(
  'the courier can withdraw a change to which somebody has added a secret',
  async (t) => {
    const { us, brought, supply } = await moveWithSecret()
    supply('uma')
    t.equal(outcome(us.withdraw('courier', brought.changeId)), 'WITHDRAWN')
  },
)

await t.test('a proof lowers no approvals for a change with a local secret', async (t) => {
  const { us, brought, supply } = await moveWithSecret({
    need: [{ count: 3, group: 'everybody' }],
    origins: [{ from: 'eu', stood: '0s', need: [{ count: 2, group: 'operators' }] }],
  })
  supply('uma')
  for (const by of usQuorum) us.approve(by, brought.changeId)
  t.equal(us.state(brought.changeId), 'OPEN')
  us.approve('xan', brought.changeId)
  t.equal(us.state(brought.changeId), 'ACTIVE')
})

await t.test('the author there cannot approve here with another key', async (t) => {
  const { us, brought } = await moveWithSecret()
  t.equal(approveAsAlice(us, brought.changeId), 'SELF_APPROVAL')
})

await t.test('nor further on, behind a cluster that does not know her', async (t) => {
  const eu = euHarness()
  const us = usHarness({}, 19)
  follow(us, documentOf(eu))
  const { changeId } = us.propose(
    bringFields({ eu, us }, await proofOf(eu, eu.activated({ '/prod/a': 1 }))),
  )
  for (const by of usQuorum) us.approve(by, changeId)
  us.certify()
  const third = usHarness({}, 19, [keyOf('alice in us', { person: 'alice' })])
  const people = usQuorum.map((person) => ({ person, publicKey: keyOf(person).publicKey }))
  follow(third, documentOf(us, { people }))
  const further = third.propose(bringFields({ eu: us, us: third }, await proofOf(us, changeId)))
  t.equal(approveAsAlice(third, further.changeId), 'SELF_APPROVAL')
})

await t.test('a path that is no longer excepted brings no history', (t) => {
  const eu = euHarness()
  const before = documentOf(eu, {
    carry: [{ from: '/prod/', to: '/prod/', except: ['/prod/url'] }],
  })
  const now = documentOf(eu, { since: 100 })
  t.equal(followedSince(now, [now, before], ['/prod/url']), 100)
  t.equal(followedSince(now, [now, before], ['/prod/limit']), 0)
  t.end()
})

await t.test('`except` needs level 19, and paths under its prefix', (t) => {
  for (const [level, glob, answer] of [
    [18, '/prod/url', 'BODY_INVALID'],
    [19, '/other/url', 'BODY_INVALID'],
    [19, '/prod/url', 'OPEN'],
  ] as const) {
    const document = documentOf(euHarness(), {
      carry: [{ from: '/prod/', to: '/prod/', except: [glob] }],
    })
    t.equal(
      outcome(usHarness({}, level).propose({ by: 'uma', set: { [documentOfEu]: json(document) } })),
      answer,
    )
  }
  t.end()
})
