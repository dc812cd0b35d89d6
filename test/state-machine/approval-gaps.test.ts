/** With a cool-off for new keys people are told before they sign for how long a change locks them out. */
import t from 'tap'
import { SoftAuthenticator } from '../../cluster/harness/soft-authenticator.js'
import { atOnce } from '../../src/base/steps.js'
import type { ApprovalGap } from '../../src/approval/index.js'
import { findApprovalGaps } from '../../src/risk/index.js'
import type { Json } from '../../src/signing/index.js'
import { register, vaultPolicy } from '../support/state-machine/authenticators.js'
import { day, group, hour, json, minute, monday, person, signerOf, World } from '../support/state-machine/harness.js'

const coolOff = { genesis: { coolOff: '24h' } }

/** Staff changes as the documents that they write. */
const removes = (world: World, id: string, rest: readonly string[]) => ({
  [`/sys/people/${id}`]: json(person(id, { status: 'removed' })),
  [`/sys/keys/${signerOf(id).keyId}`]: revoked(world, signerOf(id).keyId),
  '/sys/groups/operators': json(group('operators', rest)),
})
const joins = (world: World, id: string, all: readonly string[]) => ({
  [`/sys/people/${id}`]: json(person(id)),
  [`/sys/keys/${signerOf(id).keyId}`]: json(world.newKey(id)),
  '/sys/groups/operators': json(group('operators', all)),
})
const replacesKey = (world: World, id: string, laptop: string) => ({
  [`/sys/keys/${signerOf(id).keyId}`]: revoked(world, signerOf(id).keyId),
  [`/sys/keys/${signerOf(laptop).keyId}`]: json(world.newKey(id, signerOf(laptop))),
})
const revoked = (world: World, keyId: string): Json => {
  const key = world.value(`/sys/keys/${keyId}`)
  return { ...(key as Record<string, Json>), status: 'revoked' }
}

function foreseen(world: World, set: Readonly<Record<string, Json>>) {
  const subject = atOnce(
    world.machine.reads.proposedSubject(world.proposeCommand({ by: 'alice', set })),
  )
  if (subject === undefined) throw new Error('there is no subject')
  return { gaps: subject.approvals?.gaps ?? [], findings: findApprovalGaps(subject) }
}

/** The refusal of a change that this person would propose now. */
function whyNot(world: World, by: string): string | null {
  const { result } = world.machine.reads.preview(world.proposeCommand({ by }))
  return result.kind === 'refused' ? result.refusal.message : null
}

const ofProd = (gaps: readonly ApprovalGap[]) => gaps.filter(({ policy }) => policy === 'prod')

await t.test('one joins, one leaves, one has a new laptop', (t) => {
  const world = new World(coolOff)
  world.tick(minute)
  const join = joins(world, 'dave', ['alice', 'bob', 'carol', 'dave'])
  t.same(foreseen(world, join), { gaps: [], findings: [] }, 'nobody loses anything')
  world.carry({ by: 'alice', set: join }, ['bob', 'carol'])
  world.tick(minute)
  world.acknowledge('dave')
  const daveCounts = world.now + day

  const leave = removes(world, 'carol', ['alice', 'bob', 'dave'])
  const left = foreseen(world, leave)
  t.match(ofProd(left.gaps), [
    {
      kind: 'blocked',
      authors: ['alice', 'bob'],
      free: ['dave'],
      approvers: ['alice', 'bob'],
      waiting: [{ person: 'dave', countsFrom: daveCounts }],
      until: daveCounts,
    },
  ])
  t.match(left.findings, [{ severity: 'medium', ruleId: 'people.approvals-blocked' }])
  t.match(
    left.findings[0]?.message,
    'Until 2026-01-06 00:02 UTC, changes to /sys/** and /prod/** by alice or bob cannot be approved (changes by dave can). A change needs 2 approvals from operators. Only alice and bob can approve until then. The new key of dave counts from 2026-01-06 00:02 UTC.',
  )

  // The one who leaves and the new laptop together: nothing that needs two can be approved.
  world.carry({ by: 'alice', set: leave }, ['bob', 'carol'])
  const laptop = foreseen(world, replacesKey(world, 'bob', 'laptop of bob'))
  t.match(ofProd(laptop.gaps), [{ authors: 'everybody', approvers: ['alice'], until: undefined }])
  t.match(laptop.findings[0], {
    severity: 'high',
    message: /^For 24h after this takes effect, no change to .* Only alice can approve until then/,
  })
  t.end()
})

await t.test('what is foreseen is what then happens', (t) => {
  const everybody = ['alice', 'bob', 'carol', 'erin']
  const cases: readonly (readonly [string, (world: World) => Readonly<Record<string, Json>>])[] = [
    ['a new laptop', (world) => replacesKey(world, 'bob', 'laptop of bob')],
    [
      'a lost key',
      (world) => ({
        [`/sys/keys/${signerOf('erin').keyId}`]: revoked(world, signerOf('erin').keyId),
      }),
    ],
    ['somebody leaves', (world) => removes(world, 'carol', ['alice', 'bob', 'erin'])],
  ]
  for (const humans of [everybody.slice(0, 3), everybody]) {
    for (const [name, change] of cases) {
      if (humans.length === 3 && name !== 'a new laptop') continue
      const world = new World({ humans, ...coolOff })
      world.tick(minute)
      const set = change(world)
      const [gap] = ofProd(foreseen(world, set).gaps).filter(({ kind }) => kind === 'blocked')
      world.carry({ by: 'alice', set }, ['bob', 'carol'])
      world.tick(minute)
      const authors = ['alice', 'bob'].filter((id) => name !== 'a new laptop' || id !== 'bob')
      const stuck = (by: string): boolean =>
        gap?.authors === 'everybody' || gap?.authors.includes(by) === true
      for (const by of authors) {
        t.equal(whyNot(world, by) !== null, stuck(by), `${name} of ${humans.length}: ${by}`)
      }
      world.tick(day)
      for (const by of authors) t.equal(whyNot(world, by), null, `${name}: ${by} a day later`)
    }
  }
  t.end()
})

await t.test('the refusal names who can approve, and when the others can', (t) => {
  const world = new World(coolOff)
  world.tick(10 * hour)
  world.carry({ by: 'alice', set: replacesKey(world, 'bob', 'laptop of bob') }, ['bob', 'carol'])
  world.tick(47 * minute)
  t.equal(
    whyNot(world, 'alice'),
    'Only carol can approve this now, and 2 are needed. The new key of bob counts from 2026-01-06 10:47 UTC.',
  )
  const refused = world.propose({ by: 'alice' })
  t.match(refused.result, {
    refusal: {
      code: 'POLICY_UNSATISFIABLE',
      message: /^Nobody could approve this change to the end/,
    },
  })
  if (refused.result?.kind !== 'refused') throw new Error('it was accepted')
  const { reads } = world.machine
  t.match(reads.explained(refused.command, refused.result.refusal), {
    code: 'POLICY_UNSATISFIABLE',
    details: {
      next: 'Propose it after that, or let bob propose it now.',
      canApprove: ['carol'],
      keysCountFrom: [{ person: 'bob', from: monday + day + 10 * hour + 47 * minute }],
    },
  })
  world.tick(day)
  t.equal(whyNot(world, 'alice'), null)
  t.same(
    reads.explained(refused.command, refused.result.refusal),
    refused.result.refusal,
    'nothing to explain any more',
  )
  t.end()
})

await t.test('no approver to spare', (t) => {
  const world = new World({ humans: ['alice', 'bob', 'carol', 'erin'], ...coolOff })
  const { findings } = foreseen(world, removes(world, 'erin', ['alice', 'bob', 'carol']))
  t.match(findings, [{ ruleId: 'people.approvals-tight', severity: 'low' }])
  t.match(findings[0]?.message, /Only alice, bob and carol are left, and an author cannot approve/)
  t.end()
})

await t.test('changes of values are not looked at', (t) => {
  const world = new World(coolOff)
  t.same(foreseen(world, { '/prod/a': 1 }), { gaps: [], findings: [] })
  t.end()
})

await t.test('a rule that asks for device-bound keys waits for their cool-off', (t) => {
  const world = new World({ genesis: { coolOff: '24h', featureLevel: 10 } })
  for (const by of ['alice', 'bob', 'carol']) {
    register(world, by, new SoftAuthenticator('sk-ssh-ed25519', by))
  }
  const { gaps } = foreseen(world, vaultPolicy)
  t.equal(gaps.length, 1, 'other rules go on with the key files')
  t.match(gaps, [
    { policy: 'vault', kind: 'blocked', authors: 'everybody', until: world.now + day },
  ])
  world.carry({ by: 'alice', set: vaultPolicy }, ['bob', 'carol'])
  const command = world.proposeCommand({ by: 'alice', set: { '/vault/a': 1 } })
  t.match(world.machine.reads.preview(command).result, {
    refusal: { message: /Only device-bound keys count here. The new key of bob counts from/ },
  })
  t.end()
})
