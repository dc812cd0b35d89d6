// @integration
/** Feature level 11: one key can neither block the others nor undo what they decided. */
import t from 'tap'
import { SoftAuthenticator } from '../../../cluster/soft-authenticator.js'
import { limits, restoreId } from '../../../src/core/approval/index.js'
import { encodeDetached, verifyStrict, type Json } from '../../../src/core/signing/index.js'
import type { Applied, Command } from '../../../src/core/state-machine/index.js'
import { register } from '../../support/state-machine/authenticators.js'
import {
  image,
  leaving,
  revoking,
  safeHarness,
  suspending,
} from '../../support/state-machine/safeguards.js'
import {
  day,
  exampleAgent,
  genesisHead,
  json,
  person,
  signerOf,
  type StateMachineHarness,
} from '../../support/state-machine/harness.js'

const codeOf = ({ result }: Applied): string =>
  result?.kind === 'refused' ? result.refusal.code : 'accepted'

const byAgent = {
  by: 'agent',
  sponsor: 'alice',
  provenance: { model: 'm', promptDigest: 'p', tool: 't' },
} as const

function rejection(
  harness: StateMachineHarness,
  by: string,
  changeId: string,
  comment: Json,
): Command {
  const part = encodeDetached(comment, '00'.repeat(16))
  const command = harness.decisionCommand('reject', by, changeId, { commentDigest: part.digest })
  return { ...command, detached: [part.bytes] }
}

for (const [level, stranger] of [
  [10, 'accepted'],
  [11, 'NOT_AN_AUTHOR'],
] as const) {
  await t.test(
    `at level ${level}, revising or withdrawing another's change is ${stranger}`,
    async (t) => {
      const harness = safeHarness(level)
      const open = () => harness.propose({ by: 'bob', set: { '/deployments/note': 1 } }).changeId
      t.equal(codeOf(harness.withdraw('dave', open())), stranger)
      t.equal(codeOf(harness.revise(open(), { by: 'dave' })), stranger)
      t.equal(codeOf(harness.revise(open(), byAgent)), stranger, 'an agent, outside its scope')
      t.equal(codeOf(harness.revise(open(), { by: 'bob' })), 'accepted')
      t.equal(codeOf(harness.withdraw('bob', open())), 'accepted')
    },
  )
}

await t.test('a sponsor can take over the change of an agent, which then loses it', async (t) => {
  const harness = safeHarness()
  const { changeId } = harness.propose(byAgent)
  t.same(harness.change(changeId).explanation.mayWithdraw, ['agent', 'alice'])
  t.equal(codeOf(harness.revise(changeId, { by: 'alice', set: { '/prod/b': 1 } })), 'accepted')
  t.equal(codeOf(harness.revise(changeId, byAgent)), 'NOT_AN_AUTHOR')
  t.equal(codeOf(harness.withdraw('agent', changeId)), 'NOT_AN_AUTHOR')
  t.same(harness.change(changeId).explanation.mayWithdraw, ['alice'])
})

for (const [what, setOf] of Object.entries({ revoking, suspending, leaving })) {
  await t.test(`${what} a person: they cannot withdraw, revise, veto or roll back`, async (t) => {
    const harness = safeHarness()
    const set = setOf(harness, 'dave')
    // He is its author, and his key is stolen afterwards.
    const { changeId } = harness.propose({ by: 'dave', set })
    t.equal(codeOf(harness.withdraw('dave', changeId)), 'NOT_AN_AUTHOR')
    t.equal(codeOf(harness.revise(changeId, { by: 'dave', set })), 'NOT_AN_AUTHOR')
    t.equal(codeOf(harness.reject('dave', changeId)), 'accepted')
    t.match(harness.change(changeId), {
      state: 'OPEN',
      decisions: [{ person: 'dave', counts: false }],
      explanation: { hasNoVeto: 'dave' },
      wayBack: { state: 'none', why: 'revocation' },
    })
    harness.approve('bob', changeId)
    harness.approve('carol', changeId)
    t.equal(harness.change(changeId).state, 'ACTIVE')
    t.equal(codeOf(harness.askRollback('erin', changeId)), 'NO_GRANT')
  })
}

await t.test('a veto holds when a removal comes with anything else', async (t) => {
  const harness = safeHarness()
  const renamed = json(person('dave', { status: 'suspended', displayName: 'Somebody else' }))
  const newKey = harness.newKey('dave', signerOf('thief'))
  const cases = {
    'a new person': { ...suspending(harness, 'dave'), '/sys/people/eve': json(person('eve')) },
    'a new key': { ...revoking(harness, 'dave'), [`/sys/keys/${newKey.keyId}`]: json(newKey) },
    'another field': { '/sys/people/dave': renamed },
    'a second human': { ...suspending(harness, 'dave'), ...suspending(harness, 'erin') },
    "somebody else's removal": suspending(harness, 'erin'),
  }
  for (const [name, set] of Object.entries(cases)) {
    const { changeId } = harness.propose({ by: 'alice', set })
    harness.reject('dave', changeId)
    t.equal(harness.change(changeId).state, 'REJECTED', name)
  }
  const set = { ...suspending(harness, 'alice'), ...suspending(harness, 'agent') }
  const { changeId } = harness.propose({ by: 'bob', set })
  harness.reject('alice', changeId)
  t.equal(harness.change(changeId).state, 'OPEN', 'but not with an agent beside the person')
})

await t.test('a cluster that is full of open changes still takes a removal', async (t) => {
  const full = { openChanges: 2, openChangesPerPerson: 2, revisionsPerChange: 16 }
  const harness = safeHarness(11, { genesis: { limits: full } })
  harness.propose({ by: 'dave' })
  harness.propose({ by: 'dave' })
  t.equal(codeOf(harness.propose({ by: 'alice' })), 'QUOTA_EXCEEDED')
  const paths = [...Object.keys(revoking(harness, 'dave')), '/sys/people/dave']
  for (const path of paths) {
    const malformed = harness.propose({ by: 'alice', set: { [path]: 'text' } })
    t.equal(codeOf(malformed), 'QUOTA_EXCEEDED', 'a malformed document is no removal')
  }
  t.equal(codeOf(harness.propose({ by: 'alice', set: revoking(harness, 'dave') })), 'accepted')
})

await t.test('a freeze holds up no removal, and every other change to people', async (t) => {
  const harness = safeHarness()
  const carry = (set: Record<string, Json>): string =>
    harness.change(harness.carry({ by: 'alice', set }, ['bob', 'carol']).changeId).state
  const freeze = { paths: ['/sys/**'], from: 1, until: harness.now + day, reason: 'Holidays' }
  carry({ '/sys/freezes/holidays': freeze })
  t.equal(carry(revoking(harness, 'dave')), 'ACTIVE')
  const { changeId } = harness.propose({
    by: 'alice',
    set: { '/sys/people/eve': json(person('eve')) },
  })
  for (const by of ['bob', 'carol']) harness.approve(by, changeId)
  t.match(harness.change(changeId).explanation.blocked, [{ code: 'FROZEN' }])
})

await t.test('an earlier edit of a person neither delays nor voids their removal', async (t) => {
  const harness = safeHarness()
  const set = { '/sys/people/dave': json(person('dave', { displayName: 'David' })) }
  const baking = harness.carry({ by: 'alice', set }, ['bob', 'carol']).changeId
  const { changeId } = harness.propose({ by: 'alice', set: suspending(harness, 'dave') })
  harness.approve('bob', changeId)
  t.equal(codeOf(harness.askRollback('dave', baking)), 'ROLLBACK_CONFLICT')
  harness.approve('carol', changeId)
  t.equal(harness.change(changeId).state, 'ACTIVE')
})

await t.test('a rollback undoes wider access, and never narrower access', async (t) => {
  const readers = (...people: string[]) => ({
    '/sys/readers/pay': { paths: ['/prod/pay/**'], people, groups: [] },
  })
  const agent = (...scope: string[]) => ({ '/sys/people/agent': json({ ...exampleAgent, scope }) })
  const cases = [
    [readers('alice', 'dave'), readers('alice'), 'NO_GRANT'],
    [readers('alice'), readers('alice', 'dave'), 'accepted'],
    [agent('/prod/a/**'), agent('/prod/a/b/**'), 'NO_GRANT'],
    [agent('/prod/a/**'), agent('/prod/**'), 'accepted'],
  ] as const
  for (const [before, after, answer] of cases) {
    const harness = safeHarness()
    const kind = '/sys/readers/pay' in before ? 'policy' : 'identity'
    harness.carry({ by: 'alice', kind, set: before }, ['bob', 'carol'])
    harness.tick()
    harness.tick(day)
    const { changeId } = harness.carry({ by: 'alice', kind, set: after }, ['bob', 'carol'])
    t.equal(codeOf(harness.askRollback('dave', changeId)), answer, JSON.stringify(after))
  }
})

await t.test('the id of a restore is refused, before the log at every level', async (t) => {
  const proposal = { by: 'bob', changeId: restoreId }
  t.equal(codeOf(safeHarness().propose(proposal)), 'BODY_INVALID')
  const old = safeHarness(10)
  t.equal(old.machine.check(old.proposeCommand(proposal), verifyStrict).kind, 'noise')
  t.equal(codeOf(old.propose(proposal)), 'accepted', 'an old log keeps its result')
})

await t.test('the owner of an account that requested a change cannot approve it', async (t) => {
  const people = ['alice', 'carol', 'dave', 'erin'].map((id) => person(id))
  const bob = person('bob', { accounts: ['github:bob', 'gitlab:robert'] })
  const harness = safeHarness(11, { people: [...people, bob, exampleAgent] })
  const { changeId } = harness.propose({ ...byAgent, requestedBy: ['github:x', 'gitlab:robert'] })
  t.equal(codeOf(harness.approve('bob', changeId)), 'SELF_APPROVAL')
  harness.revise(changeId, byAgent)
  t.equal(codeOf(harness.approve('bob', changeId)), 'SELF_APPROVAL', 'nor its next revision')
  t.equal(codeOf(harness.approve('carol', changeId)), 'accepted')
  for (const account of ['bob', 'github:', 'github:Bob', 'github:b b', ':bob', 'github:bоb']) {
    t.equal(codeOf(harness.propose({ by: 'bob', requestedBy: [account] })), 'BODY_INVALID', account)
  }
  const old = safeHarness(10)
  t.equal(codeOf(old.propose({ by: 'bob', requestedBy: ['github:bob'] })), 'FEATURE_LEVEL')
  t.equal(codeOf(old.propose({ by: 'bob', set: { '/sys/people/bob': json(bob) } })), 'BODY_INVALID')
})

await t.test('a veto of a deployment closes its twins, and nothing else', async (t) => {
  const harness = safeHarness()
  const ask = (set: Record<string, Json>) => harness.propose({ by: 'alice', set }).changeId
  const first = ask({ [image(1)]: 'from one commit', '/prod/a': 1 })
  const twin = ask({ [image(1)]: 'from another', [image(3)]: 1 })
  const other = ask({ [image(2)]: 1, '/prod/a': 1 })
  harness.approve('bob', twin)
  harness.reject('dave', first)
  t.match(harness.change(twin), {
    state: 'REJECTED',
    closed: { reason: { details: { rejectedBy: ['dave'], rejectedIn: first } } },
  })
  t.equal(harness.change(other).state, 'OPEN')
})

await t.test('one person can revoke a deployment, and cannot bring one back', async (t) => {
  for (const [level, answer] of [
    [10, 'accepted'],
    [11, 'NO_GRANT'],
  ] as const) {
    for (const value of [null, 'overwritten']) {
      const harness = safeHarness(level)
      harness.carry({ by: 'alice', set: { [image(1)]: 'approved' } }, ['bob', 'carol'])
      harness.tick()
      harness.tick(2 * 60 * 60 * 1000)
      const ended = harness.carry({ by: 'alice', set: { [image(1)]: value } }, ['bob', 'carol'])
      t.equal(codeOf(harness.askRollback('dave', ended.changeId)), answer, `${value} at ${level}`)
    }
  }
  const harness = safeHarness()
  harness.carry({ by: 'alice', set: { [image(1)]: 'approved' } }, ['bob', 'carol'])
  harness.tick()
  harness.tick(2 * 60 * 60 * 1000)
  const set = { [image(1)]: null, [image(2)]: 'approved' }
  harness.askRollback('dave', harness.carry({ by: 'alice', set }, ['bob', 'carol']).changeId)
  t.same([harness.value(image(1)), harness.value(image(2))], [undefined, undefined])
  const plan = { plan: 'ops', ops: [{ action: 'put', path: image(3), value: 'approved' }] } as const
  const hidden = harness.carry({ by: 'alice', set: { [image(3)]: 0 }, rollback: plan }, [
    'bob',
    'carol',
  ])
  t.equal(codeOf(harness.askRollback('alice', hidden.changeId)), 'NO_GRANT', 'nor by its own plan')
})

await t.test('comments and decisions are limited, before the log at every level', async (t) => {
  for (const level of [10, 11]) {
    const harness = safeHarness(level)
    const { changeId } = harness.propose({ by: 'alice' })
    const checked = (command: Command): string => {
      const found = harness.machine.check(command, verifyStrict)
      return found.kind === 'noise' ? found.refusal.code : found.kind
    }
    const longest = 'é'.repeat(limits.commentBytesMax / 2)
    const tooLong = rejection(harness, 'dave', changeId, `${longest}.`)
    t.equal(checked(tooLong), 'TOO_LARGE')
    t.equal(checked(rejection(harness, 'dave', changeId, [longest, longest])), 'BODY_INVALID')
    for (let n = 0; n < limits.decisionsPerRevisionMax; n++) {
      t.equal(codeOf(harness.apply(rejection(harness, 'dave', changeId, longest))), 'accepted')
    }
    const oneMore = rejection(harness, 'dave', changeId, 'No.')
    t.equal(checked(oneMore), 'QUOTA_EXCEEDED')
    t.equal(codeOf(harness.apply(oneMore)), level === 11 ? 'QUOTA_EXCEEDED' : 'accepted')
    const long = harness.apply(rejection(harness, 'erin', changeId, `${longest}.`))
    t.equal(codeOf(long), level === 11 ? 'TOO_LARGE' : 'accepted')
    t.equal(checked(harness.decisionCommand('reject', 'bob', changeId)), 'append', 'others can')
    t.equal(codeOf(harness.approve('dave', changeId)), 'accepted')
    t.equal(codeOf(harness.revoke('dave', changeId)), 'accepted')
  }
})

await t.test('a change stays readable, however much was attached to it', async (t) => {
  const harness = safeHarness(10)
  const large = (n: number) => {
    const { bytes, digest, size } = encodeDetached(`${n}`.repeat(900_000), '00'.repeat(16))
    const op = { action: 'put', path: '/prod/a', detached: { digest, size } } as const
    return { by: 'alice', ops: [op], detached: [bytes] }
  }
  const { changeId } = harness.propose(large(0))
  for (let n = 1; n < 5; n++) {
    harness.revise(changeId, large(n))
    harness.apply(rejection(harness, 'dave', changeId, 'x'.repeat(900_000)))
  }
  harness.apply(rejection(harness, 'bob', changeId, 'Short.'))
  const { revisions, decisions } = harness.change(changeId)
  t.same(
    revisions.map(({ detached }) => detached.length),
    [0, 0, 0, 0, 1],
  )
  t.same(
    decisions.map(({ detached }) => detached.length),
    [0, 1, 1, 1, 1],
  )
})

await t.test('what a dead key sends is kept out of the log', async (t) => {
  for (const [setOf, code] of [
    [revoking, 'KEY_REVOKED'],
    [suspending, 'PERSON_INACTIVE'],
  ] as const) {
    const harness = safeHarness(10)
    const earlier = harness.propose({ by: 'dave' }).command
    harness.carry({ by: 'alice', set: setOf(harness, 'dave') }, ['bob', 'carol'])
    const check = (command: Command) => harness.machine.check(command, verifyStrict)
    t.match(check(harness.proposeCommand({ by: 'dave' })), { kind: 'noise', refusal: { code } })
    t.equal(check(earlier).kind, 'known', 'a retry still gets its first answer')
  }
})

await t.test('a passkey approves only a revision that is already in the log', async (t) => {
  const harness = safeHarness()
  const passkey = register(harness, 'bob', new SoftAuthenticator('webauthn-es256', 'bob'))
  const token = register(harness, 'carol', new SoftAuthenticator('sk-ssh-ed25519', 'carol'))
  const approve = (changeId: string, seen: object) =>
    codeOf(harness.decide('approve', 'bob', changeId, { seen: json(seen) }, passkey))
  const { changeId } = harness.propose({ by: 'alice' })
  const first = harness.change(changeId).challenge ?? genesisHead
  t.equal(approve(changeId, genesisHead), 'SEEN_UNKNOWN')
  harness.revise(changeId, { by: 'alice', set: { '/prod/a': 2 } })
  t.equal(approve(changeId, first), 'SEEN_UNKNOWN', 'each revision has its own challenge')
  t.equal(approve(changeId, harness.change(changeId).challenge ?? genesisHead), 'accepted')
  t.equal(codeOf(harness.decide('approve', 'carol', changeId, {}, token)), 'accepted')
})

await t.test('the challenge depends on everything that happened before', async (t) => {
  const challengeAfter = (value: number, ms: number): string | undefined => {
    const harness = safeHarness()
    harness.propose({ by: 'erin', set: { '/prod/other': value } })
    harness.tick(ms)
    return harness.change(harness.propose({ by: 'alice' }).changeId).challenge?.root
  }
  t.equal(challengeAfter(1, 5), challengeAfter(1, 5))
  t.not(challengeAfter(1, 5), challengeAfter(2, 5))
  t.not(challengeAfter(1, 5), challengeAfter(1, 6))
})
