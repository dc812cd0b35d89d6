/** With a cool-off for new keys people are told before they sign for how long a change locks them out. */
import t from 'tap'
import { SoftAuthenticator } from '../../../cluster/soft-authenticator.js'
import { atOnce } from '../../../src/base/steps.js'
import type { ApprovalGap } from '../../../src/domain/governance/policies/approval-gaps.js'
import { findApprovalGaps } from '../../../src/domain/risk/index.js'
import type { Json } from '../../../src/core/signing/index.js'
import { register, vaultPolicy } from '../../support/state-machine/authenticators.js'
import {
  day,
  group,
  hour,
  json,
  minute,
  monday,
  person,
  policy,
  rule,
  signerOf,
  StateMachineHarness,
} from '../../support/state-machine/harness.js'

const coolOff = { genesis: { coolOff: '24h' } }

/** Staff changes as the documents that they write. */
const removes = (harness: StateMachineHarness, id: string, rest: readonly string[]) => ({
  [`/sys/people/${id}`]: json(person(id, { status: 'removed' })),
  [`/sys/keys/${signerOf(id).keyId}`]: revoked(harness, signerOf(id).keyId),
  '/sys/groups/operators': json(group('operators', rest)),
})
const joins = (harness: StateMachineHarness, id: string, all: readonly string[]) => ({
  [`/sys/people/${id}`]: json(person(id)),
  [`/sys/keys/${signerOf(id).keyId}`]: json(harness.newKey(id)),
  '/sys/groups/operators': json(group('operators', all)),
})
const replacesKey = (harness: StateMachineHarness, id: string, laptop: string) => ({
  [`/sys/keys/${signerOf(id).keyId}`]: revoked(harness, signerOf(id).keyId),
  [`/sys/keys/${signerOf(laptop).keyId}`]: json(harness.newKey(id, signerOf(laptop))),
})
const revoked = (harness: StateMachineHarness, keyId: string): Json => {
  const key = harness.value(`/sys/keys/${keyId}`)
  return { ...(key as Record<string, Json>), status: 'revoked' }
}

function foreseen(harness: StateMachineHarness, set: Readonly<Record<string, Json>>) {
  const subject = atOnce(
    harness.machine.reads.proposedSubject(harness.proposeCommand({ by: 'alice', set })),
  )
  if (subject === undefined) throw new Error('there is no subject')
  return { gaps: subject.approvals?.gaps ?? [], findings: findApprovalGaps(subject) }
}

/** The refusal of a change that this person would propose now. */
function whyNot(harness: StateMachineHarness, by: string): string | null {
  const { result } = harness.machine.reads.preview(harness.proposeCommand({ by }))
  return result.kind === 'refused' ? result.refusal.message : null
}

const ofProd = (gaps: readonly ApprovalGap[]) => gaps.filter(({ policy }) => policy === 'prod')

await t.test('one joins, one leaves, one has a new laptop', (t) => {
  const harness = new StateMachineHarness(coolOff)
  harness.tick(minute)
  const join = joins(harness, 'dave', ['alice', 'bob', 'carol', 'dave'])
  t.same(foreseen(harness, join), { gaps: [], findings: [] }, 'nobody loses anything')
  harness.carry({ by: 'alice', set: join }, ['bob', 'carol'])
  harness.tick(minute)
  harness.acknowledge('dave')
  const daveCounts = harness.now + day

  const leave = removes(harness, 'carol', ['alice', 'bob', 'dave'])
  const left = foreseen(harness, leave)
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
  harness.carry({ by: 'alice', set: leave }, ['bob', 'carol'])
  const laptop = foreseen(harness, replacesKey(harness, 'bob', 'laptop of bob'))
  t.match(ofProd(laptop.gaps), [{ authors: 'everybody', approvers: ['alice'], until: undefined }])
  t.match(laptop.findings[0], {
    severity: 'high',
    message: /^For 24h after this takes effect, no change to .* Only alice can approve until then/,
  })
  t.end()
})

await t.test('what is foreseen is what then happens', (t) => {
  const everybody = ['alice', 'bob', 'carol', 'erin']
  const cases: readonly (readonly [
    string,
    (harness: StateMachineHarness) => Readonly<Record<string, Json>>,
  ])[] = [
    ['a new laptop', (harness) => replacesKey(harness, 'bob', 'laptop of bob')],
    [
      'a lost key',
      (harness) => ({
        [`/sys/keys/${signerOf('erin').keyId}`]: revoked(harness, signerOf('erin').keyId),
      }),
    ],
    ['somebody leaves', (harness) => removes(harness, 'carol', ['alice', 'bob', 'erin'])],
  ]
  for (const humans of [everybody.slice(0, 3), everybody]) {
    for (const [name, change] of cases) {
      if (humans.length === 3 && name !== 'a new laptop') continue
      const harness = new StateMachineHarness({ humans, ...coolOff })
      harness.tick(minute)
      const set = change(harness)
      const [gap] = ofProd(foreseen(harness, set).gaps).filter(({ kind }) => kind === 'blocked')
      harness.carry({ by: 'alice', set }, ['bob', 'carol'])
      harness.tick(minute)
      const authors = ['alice', 'bob'].filter((id) => name !== 'a new laptop' || id !== 'bob')
      const stuck = (by: string): boolean =>
        gap?.authors === 'everybody' || gap?.authors.includes(by) === true
      for (const by of authors) {
        t.equal(whyNot(harness, by) !== null, stuck(by), `${name} of ${humans.length}: ${by}`)
      }
      harness.tick(day)
      for (const by of authors) t.equal(whyNot(harness, by), null, `${name}: ${by} a day later`)
    }
  }
  t.end()
})

await t.test('the refusal names who can approve, and when the others can', (t) => {
  const harness = new StateMachineHarness(coolOff)
  harness.tick(10 * hour)
  harness.carry({ by: 'alice', set: replacesKey(harness, 'bob', 'laptop of bob') }, [
    'bob',
    'carol',
  ])
  harness.tick(47 * minute)
  t.equal(
    whyNot(harness, 'alice'),
    'Only carol can approve this now, and 2 are needed. The new key of bob counts from 2026-01-06 10:47 UTC.',
  )
  const refused = harness.propose({ by: 'alice' })
  t.match(refused.result, {
    refusal: {
      code: 'POLICY_UNSATISFIABLE',
      message: /^Nobody could approve this change to the end/,
    },
  })
  if (refused.result?.kind !== 'refused') throw new Error('it was accepted')
  const { reads } = harness.machine
  t.match(reads.explained(refused.command, refused.result.refusal), {
    code: 'POLICY_UNSATISFIABLE',
    details: {
      next: 'Propose it after that, or let bob propose it now.',
      canApprove: ['carol'],
      keysCountFrom: [{ person: 'bob', from: monday + day + 10 * hour + 47 * minute }],
    },
  })
  harness.tick(day)
  t.equal(whyNot(harness, 'alice'), null)
  t.same(
    reads.explained(refused.command, refused.result.refusal),
    refused.result.refusal,
    'nothing to explain any more',
  )
  t.end()
})

await t.test('no approver to spare', (t) => {
  const harness = new StateMachineHarness({ humans: ['alice', 'bob', 'carol', 'erin'], ...coolOff })
  const { findings } = foreseen(harness, removes(harness, 'erin', ['alice', 'bob', 'carol']))
  t.match(findings, [{ ruleId: 'people.approvals-tight', severity: 'low' }])
  t.match(findings[0]?.message, /Only alice, bob and carol are left, and an author cannot approve/)
  t.end()
})

await t.test('a sponsor and a starter leave four people no approver to spare', (t) => {
  const rest = ['alice', 'bob', 'carol', 'frank']
  const propose = { groups: ['operators'], agents: 'sponsored' } as const
  const document = policy(rule('deployments', ['/deployments/**'], { propose }))
  const harness = new StateMachineHarness({
    humans: [...rest, 'erin'],
    policies: [{ name: 'deployments', document }],
  })
  const findings = () => foreseen(harness, removes(harness, 'erin', rest)).findings
  t.same(findings(), [], 'no pipeline deploys yet')
  const pipeline = person('ci', { kind: 'agent', sponsor: 'alice', scope: ['/deployments/**'] })
  harness.carry({ by: 'alice', set: { '/sys/people/ci': json(pipeline) } }, ['bob', 'carol'])
  t.match(findings(), [{ severity: 'low', message: /deployments .* will have no spare approver/ }])
  t.end()
})

await t.test('changes of values are not looked at', (t) => {
  const harness = new StateMachineHarness(coolOff)
  t.same(foreseen(harness, { '/prod/a': 1 }), { gaps: [], findings: [] })
  t.end()
})

await t.test('a rule that asks for device-bound keys waits for their cool-off', (t) => {
  const harness = new StateMachineHarness({ genesis: { coolOff: '24h', featureLevel: 10 } })
  for (const by of ['alice', 'bob', 'carol']) {
    register(harness, by, new SoftAuthenticator('sk-ssh-ed25519', by))
  }
  const { gaps } = foreseen(harness, vaultPolicy)
  t.equal(gaps.length, 1, 'other rules go on with the key files')
  t.match(gaps, [
    { policy: 'vault', kind: 'blocked', authors: 'everybody', until: harness.now + day },
  ])
  harness.carry({ by: 'alice', set: vaultPolicy }, ['bob', 'carol'])
  const command = harness.proposeCommand({ by: 'alice', set: { '/vault/a': 1 } })
  t.match(harness.machine.reads.preview(command).result, {
    refusal: { message: /Only device-bound keys count here. The new key of bob counts from/ },
  })
  t.end()
})
