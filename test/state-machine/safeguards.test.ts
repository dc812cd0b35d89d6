/** Feature level 11: one key can neither block the others nor undo what they decided. */
import t from 'tap'
import { SoftAuthenticator } from '../../cluster/harness/soft-authenticator.js'
import { limits, restoreId } from '../../src/approval/index.js'
import { encodeDetached, verifyStrict, type Json } from '../../src/signing/index.js'
import type { Applied, Command } from '../../src/state-machine/index.js'
import { register } from '../support/state-machine/authenticators.js'
import { image, leaving, revoking, safeWorld, suspending } from '../support/state-machine/safeguards.js'
import { day, exampleAgent, genesisHead, json, person, signerOf, type World } from '../support/state-machine/harness.js'

const codeOf = ({ result }: Applied): string =>
  result?.kind === 'refused' ? result.refusal.code : 'accepted'

const byAgent = {
  by: 'agent',
  sponsor: 'alice',
  provenance: { model: 'm', promptDigest: 'p', tool: 't' },
} as const

function rejection(world: World, by: string, changeId: string, comment: Json): Command {
  const part = encodeDetached(comment, '00'.repeat(16))
  const command = world.decisionCommand('reject', by, changeId, { commentDigest: part.digest })
  return { ...command, detached: [part.bytes] }
}

for (const [level, stranger] of [
  [10, 'accepted'],
  [11, 'NOT_AN_AUTHOR'],
] as const) {
  await t.test(
    `at level ${level}, revising or withdrawing another's change is ${stranger}`,
    async (t) => {
      const world = safeWorld(level)
      const open = () => world.propose({ by: 'bob', set: { '/deployments/note': 1 } }).changeId
      t.equal(codeOf(world.withdraw('dave', open())), stranger)
      t.equal(codeOf(world.revise(open(), { by: 'dave' })), stranger)
      t.equal(codeOf(world.revise(open(), byAgent)), stranger, 'an agent, outside its scope')
      t.equal(codeOf(world.revise(open(), { by: 'bob' })), 'accepted')
      t.equal(codeOf(world.withdraw('bob', open())), 'accepted')
    },
  )
}

await t.test('a sponsor can take over the change of an agent, which then loses it', async (t) => {
  const world = safeWorld()
  const { changeId } = world.propose(byAgent)
  t.same(world.change(changeId).explanation.mayWithdraw, ['agent', 'alice'])
  t.equal(codeOf(world.revise(changeId, { by: 'alice', set: { '/prod/b': 1 } })), 'accepted')
  t.equal(codeOf(world.revise(changeId, byAgent)), 'NOT_AN_AUTHOR')
  t.equal(codeOf(world.withdraw('agent', changeId)), 'NOT_AN_AUTHOR')
  t.same(world.change(changeId).explanation.mayWithdraw, ['alice'])
})

for (const [what, setOf] of Object.entries({ revoking, suspending, leaving })) {
  await t.test(`${what} a person: they cannot withdraw, revise, veto or roll back`, async (t) => {
    const world = safeWorld()
    const set = setOf(world, 'dave')
    // He is its author, and his key is stolen afterwards.
    const { changeId } = world.propose({ by: 'dave', set })
    t.equal(codeOf(world.withdraw('dave', changeId)), 'NOT_AN_AUTHOR')
    t.equal(codeOf(world.revise(changeId, { by: 'dave', set })), 'NOT_AN_AUTHOR')
    t.equal(codeOf(world.reject('dave', changeId)), 'accepted')
    t.match(world.change(changeId), {
      state: 'OPEN',
      decisions: [{ person: 'dave', counts: false }],
      explanation: { hasNoVeto: 'dave' },
      wayBack: { state: 'none', why: 'revocation' },
    })
    world.approve('bob', changeId)
    world.approve('carol', changeId)
    t.equal(world.change(changeId).state, 'ACTIVE')
    t.equal(codeOf(world.askBack('erin', changeId)), 'NO_GRANT')
  })
}

await t.test('a veto holds when a removal comes with anything else', async (t) => {
  const world = safeWorld()
  const renamed = json(person('dave', { status: 'suspended', displayName: 'Somebody else' }))
  const newKey = world.newKey('dave', signerOf('thief'))
  const cases = {
    'a new person': { ...suspending(world, 'dave'), '/sys/people/eve': json(person('eve')) },
    'a new key': { ...revoking(world, 'dave'), [`/sys/keys/${newKey.keyId}`]: json(newKey) },
    'another field': { '/sys/people/dave': renamed },
    'a second human': { ...suspending(world, 'dave'), ...suspending(world, 'erin') },
    "somebody else's removal": suspending(world, 'erin'),
  }
  for (const [name, set] of Object.entries(cases)) {
    const { changeId } = world.propose({ by: 'alice', set })
    world.reject('dave', changeId)
    t.equal(world.change(changeId).state, 'REJECTED', name)
  }
  const set = { ...suspending(world, 'alice'), ...suspending(world, 'agent') }
  const { changeId } = world.propose({ by: 'bob', set })
  world.reject('alice', changeId)
  t.equal(world.change(changeId).state, 'OPEN', 'but not with an agent beside the person')
})

await t.test('a cluster that is full of open changes still takes a removal', async (t) => {
  const full = { openChanges: 2, openChangesPerPerson: 2, revisionsPerChange: 16 }
  const world = safeWorld(11, { genesis: { limits: full } })
  world.propose({ by: 'dave' })
  world.propose({ by: 'dave' })
  t.equal(codeOf(world.propose({ by: 'alice' })), 'QUOTA_EXCEEDED')
  const paths = [...Object.keys(revoking(world, 'dave')), '/sys/people/dave']
  for (const path of paths) {
    const malformed = world.propose({ by: 'alice', set: { [path]: 'text' } })
    t.equal(codeOf(malformed), 'QUOTA_EXCEEDED', 'a malformed document is no removal')
  }
  t.equal(codeOf(world.propose({ by: 'alice', set: revoking(world, 'dave') })), 'accepted')
})

await t.test('a freeze holds up no removal, and every other change to people', async (t) => {
  const world = safeWorld()
  const carry = (set: Record<string, Json>): string =>
    world.change(world.carry({ by: 'alice', set }, ['bob', 'carol']).changeId).state
  const freeze = { paths: ['/sys/**'], from: 1, until: world.now + day, reason: 'Holidays' }
  carry({ '/sys/freezes/holidays': freeze })
  t.equal(carry(revoking(world, 'dave')), 'ACTIVE')
  const { changeId } = world.propose({
    by: 'alice',
    set: { '/sys/people/eve': json(person('eve')) },
  })
  for (const by of ['bob', 'carol']) world.approve(by, changeId)
  t.match(world.change(changeId).explanation.blocked, [{ code: 'FROZEN' }])
})

await t.test('an earlier edit of a person neither delays nor voids their removal', async (t) => {
  const world = safeWorld()
  const set = { '/sys/people/dave': json(person('dave', { displayName: 'David' })) }
  const baking = world.carry({ by: 'alice', set }, ['bob', 'carol']).changeId
  const { changeId } = world.propose({ by: 'alice', set: suspending(world, 'dave') })
  world.approve('bob', changeId)
  t.equal(codeOf(world.askBack('dave', baking)), 'ROLLBACK_CONFLICT')
  world.approve('carol', changeId)
  t.equal(world.change(changeId).state, 'ACTIVE')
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
    const world = safeWorld()
    const kind = '/sys/readers/pay' in before ? 'policy' : 'identity'
    world.carry({ by: 'alice', kind, set: before }, ['bob', 'carol'])
    world.tick()
    world.tick(day)
    const { changeId } = world.carry({ by: 'alice', kind, set: after }, ['bob', 'carol'])
    t.equal(codeOf(world.askBack('dave', changeId)), answer, JSON.stringify(after))
  }
})

await t.test('the id of a restore is refused, before the log at every level', async (t) => {
  const proposal = { by: 'bob', changeId: restoreId }
  t.equal(codeOf(safeWorld().propose(proposal)), 'BODY_INVALID')
  const old = safeWorld(10)
  t.equal(old.machine.check(old.proposeCommand(proposal), verifyStrict).kind, 'noise')
  t.equal(codeOf(old.propose(proposal)), 'accepted', 'an old log keeps its result')
})

await t.test('the owner of an account that requested a change cannot approve it', async (t) => {
  const people = ['alice', 'carol', 'dave', 'erin'].map((id) => person(id))
  const bob = person('bob', { accounts: ['github:bob', 'gitlab:robert'] })
  const world = safeWorld(11, { people: [...people, bob, exampleAgent] })
  const { changeId } = world.propose({ ...byAgent, requestedBy: ['github:x', 'gitlab:robert'] })
  t.equal(codeOf(world.approve('bob', changeId)), 'SELF_APPROVAL')
  world.revise(changeId, byAgent)
  t.equal(codeOf(world.approve('bob', changeId)), 'SELF_APPROVAL', 'nor its next revision')
  t.equal(codeOf(world.approve('carol', changeId)), 'accepted')
  for (const account of ['bob', 'github:', 'github:Bob', 'github:b b', ':bob', 'github:bоb']) {
    t.equal(codeOf(world.propose({ by: 'bob', requestedBy: [account] })), 'BODY_INVALID', account)
  }
  const old = safeWorld(10)
  t.equal(codeOf(old.propose({ by: 'bob', requestedBy: ['github:bob'] })), 'FEATURE_LEVEL')
  t.equal(codeOf(old.propose({ by: 'bob', set: { '/sys/people/bob': json(bob) } })), 'BODY_INVALID')
})

await t.test('a veto of a deployment closes its twins, and nothing else', async (t) => {
  const world = safeWorld()
  const ask = (set: Record<string, Json>) => world.propose({ by: 'alice', set }).changeId
  const [first, twin, other] = [
    ask({ [image(1)]: 'from one commit', '/prod/a': 1 }),
    ask({ [image(1)]: 'from another', [image(3)]: 1 }),
    ask({ [image(2)]: 1, '/prod/a': 1 }),
  ]
  world.approve('bob', twin)
  world.reject('dave', first)
  t.match(world.change(twin), {
    state: 'REJECTED',
    closed: { reason: { details: { rejectedBy: ['dave'], rejectedIn: first } } },
  })
  t.equal(world.change(other).state, 'OPEN')
})

await t.test('one person can revoke a deployment, and cannot bring one back', async (t) => {
  for (const [level, answer] of [
    [10, 'accepted'],
    [11, 'NO_GRANT'],
  ] as const) {
    for (const value of [null, 'overwritten']) {
      const world = safeWorld(level)
      world.carry({ by: 'alice', set: { [image(1)]: 'approved' } }, ['bob', 'carol'])
      world.tick()
      world.tick(2 * 60 * 60 * 1000)
      const ended = world.carry({ by: 'alice', set: { [image(1)]: value } }, ['bob', 'carol'])
      t.equal(codeOf(world.askBack('dave', ended.changeId)), answer, `${value} at ${level}`)
    }
  }
  const world = safeWorld()
  world.carry({ by: 'alice', set: { [image(1)]: 'approved' } }, ['bob', 'carol'])
  world.tick()
  world.tick(2 * 60 * 60 * 1000)
  const set = { [image(1)]: null, [image(2)]: 'approved' }
  world.askBack('dave', world.carry({ by: 'alice', set }, ['bob', 'carol']).changeId)
  t.same([world.value(image(1)), world.value(image(2))], [undefined, undefined])
  const plan = { plan: 'ops', ops: [{ action: 'put', path: image(3), value: 'approved' }] } as const
  const hidden = world.carry({ by: 'alice', set: { [image(3)]: 0 }, rollback: plan }, [
    'bob',
    'carol',
  ])
  t.equal(codeOf(world.askBack('alice', hidden.changeId)), 'NO_GRANT', 'nor by its own plan')
})

await t.test('comments and decisions are limited, before the log at every level', async (t) => {
  for (const level of [10, 11]) {
    const world = safeWorld(level)
    const { changeId } = world.propose({ by: 'alice' })
    const checked = (command: Command): string => {
      const found = world.machine.check(command, verifyStrict)
      return found.kind === 'noise' ? found.refusal.code : found.kind
    }
    const longest = 'é'.repeat(limits.commentBytesMax / 2)
    const tooLong = rejection(world, 'dave', changeId, `${longest}.`)
    t.equal(checked(tooLong), 'TOO_LARGE')
    t.equal(checked(rejection(world, 'dave', changeId, [longest, longest])), 'BODY_INVALID')
    for (let n = 0; n < limits.decisionsPerRevisionMax; n++) {
      t.equal(codeOf(world.apply(rejection(world, 'dave', changeId, longest))), 'accepted')
    }
    const oneMore = rejection(world, 'dave', changeId, 'No.')
    t.equal(checked(oneMore), 'QUOTA_EXCEEDED')
    t.equal(codeOf(world.apply(oneMore)), level === 11 ? 'QUOTA_EXCEEDED' : 'accepted')
    const long = world.apply(rejection(world, 'erin', changeId, `${longest}.`))
    t.equal(codeOf(long), level === 11 ? 'TOO_LARGE' : 'accepted')
    t.equal(checked(world.decisionCommand('reject', 'bob', changeId)), 'append', 'others can')
    t.equal(codeOf(world.approve('dave', changeId)), 'accepted')
    t.equal(codeOf(world.revoke('dave', changeId)), 'accepted')
  }
})

await t.test('a change stays readable, however much was attached to it', async (t) => {
  const world = safeWorld(10)
  const large = (n: number) => {
    const { bytes, digest, size } = encodeDetached(`${n}`.repeat(900_000), '00'.repeat(16))
    const op = { action: 'put', path: '/prod/a', detached: { digest, size } } as const
    return { by: 'alice', ops: [op], detached: [bytes] }
  }
  const { changeId } = world.propose(large(0))
  for (let n = 1; n < 5; n++) {
    world.revise(changeId, large(n))
    world.apply(rejection(world, 'dave', changeId, 'x'.repeat(900_000)))
  }
  world.apply(rejection(world, 'bob', changeId, 'Short.'))
  const { revisions, decisions } = world.change(changeId)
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
    const world = safeWorld(10)
    const earlier = world.propose({ by: 'dave' }).command
    world.carry({ by: 'alice', set: setOf(world, 'dave') }, ['bob', 'carol'])
    const check = (command: Command) => world.machine.check(command, verifyStrict)
    t.match(check(world.proposeCommand({ by: 'dave' })), { kind: 'noise', refusal: { code } })
    t.equal(check(earlier).kind, 'known', 'a retry still gets its first answer')
  }
})

await t.test('a passkey approves only a revision that is already in the log', async (t) => {
  const world = safeWorld()
  const passkey = register(world, 'bob', new SoftAuthenticator('webauthn-es256', 'bob'))
  const token = register(world, 'carol', new SoftAuthenticator('sk-ssh-ed25519', 'carol'))
  const approve = (changeId: string, seen: object) =>
    codeOf(world.decide('approve', 'bob', changeId, { seen: json(seen) }, passkey))
  const { changeId } = world.propose({ by: 'alice' })
  const first = world.change(changeId).challenge ?? genesisHead
  t.equal(approve(changeId, genesisHead), 'SEEN_UNKNOWN')
  world.revise(changeId, { by: 'alice', set: { '/prod/a': 2 } })
  t.equal(approve(changeId, first), 'SEEN_UNKNOWN', 'each revision has its own challenge')
  t.equal(approve(changeId, world.change(changeId).challenge ?? genesisHead), 'accepted')
  t.equal(codeOf(world.decide('approve', 'carol', changeId, {}, token)), 'accepted')
})

await t.test('the challenge depends on everything that happened before', async (t) => {
  const challengeAfter = (value: number, ms: number): string | undefined => {
    const world = safeWorld()
    world.propose({ by: 'erin', set: { '/prod/other': value } })
    world.tick(ms)
    return world.change(world.propose({ by: 'alice' }).changeId).challenge?.root
  }
  t.equal(challengeAfter(1, 5), challengeAfter(1, 5))
  t.not(challengeAfter(1, 5), challengeAfter(2, 5))
  t.not(challengeAfter(1, 5), challengeAfter(1, 6))
})
