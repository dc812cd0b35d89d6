// @integration
/** Which changes wait for a check, on every way to activation, and which never do. */
import assert from 'node:assert/strict'
import fc from 'fast-check'
import t from 'tap'
import { detachedDigest, verifyStrict } from '../../../../src/core/signing/index.js'
import { LogReplay } from '../../../../src/domain/queries/audit/log-replay.js'
import { restoreMachine } from '../../../../src/domain/queries/machine.js'
import type { Command } from '../../../../src/core/state-machine/index.js'
import { casesOf } from '../../../support/property-seed.js'
import { quorum } from '../../../support/state-machine/audit-harness.js'
import {
  approved,
  baked,
  check,
  checkCommand,
  checkedHarness,
  nginx,
  statesOf,
} from '../../../support/state-machine/checks.js'
import { activeEmergency } from '../../../support/state-machine/emergencies.js'
import {
  bringFields,
  documentOf,
  euHarness,
  follow,
  proofOf,
  usHarness,
  usQuorum,
} from '../../../support/state-machine/federation.js'
import {
  hour,
  json,
  minute,
  outcome,
  person,
  policy,
  rule,
  signerOf,
} from '../../../support/state-machine/harness.js'
import { image, revoking } from '../../../support/state-machine/safeguards.js'

const everywhere = {
  policies: [
    { name: 'all', document: policy({ id: 'all', paths: ['/**'], ...nginx }) },
    { name: 'deployments', document: policy(rule('deployments', ['/deployments/**'])) },
  ],
}

await t.test('scheduled, staged and dependent changes and deployments wait', (t) => {
  const harness = checkedHarness(baked, everywhere)
  const stages = [10, 100].map((share) => ({ share, bake: '5m' }))
  const first = approved(harness, { '/prod/first': 1 })
  const waiting = {
    scheduled: approved(harness, { '/prod/a': 1 }, { schedule: { notBefore: harness.now + 1 } }),
    staged: approved(harness, { '/prod/b': 1 }, { stages }),
    dependent: approved(harness, { '/prod/c': 1 }, { dependsOn: [first] }),
    deployment: approved(harness, { [image(1)]: 1 }),
  }
  t.equal(outcome(check(harness, first, 'pass')), 'ACTIVE')
  harness.tick(hour)
  for (const [name, changeId] of Object.entries(waiting)) {
    const states = [harness.state(changeId), outcome(check(harness, changeId, 'pass'))]
    t.same(states, ['APPROVED', 'ACTIVE'], name)
  }
  harness.carry({ by: 'alice', set: revoking(harness, 'runner') }, quorum)
  harness.tick(minute)
  harness.tick(10 * minute)
  t.equal(
    harness.change(waiting.staged).rollout?.state,
    'everywhere',
    'later stages need no runner',
  )
  t.end()
})

await t.test('a pass on top of another change does not survive a revision of that one', (t) => {
  const harness = checkedHarness()
  const reads = ['/prod/shop']
  const { changeId: first } = harness.propose({ by: 'alice', set: { '/prod/shop/zone': 1 } })
  const dependent = (path: string) => approved(harness, { [path]: 1 }, { dependsOn: [first] })
  const early = dependent('/prod/shop/a')
  const late = dependent('/prod/shop/b')
  const basedOn = harness.index
  check(harness, early, 'pass', { reads })
  harness.revise(first, { by: 'alice', set: { '/prod/other': 1 } })
  for (const by of quorum) harness.approve(by, first)
  t.equal(outcome(check(harness, first, 'pass')), 'ACTIVE')
  check(harness, late, 'pass', { reads, basedOn })
  for (const changeId of [early, late]) {
    t.same([harness.state(changeId), statesOf(harness, changeId)], ['APPROVED', 'outdated'])
  }
  t.equal(outcome(check(harness, early, 'pass', { reads })), 'ACTIVE')
  t.end()
})

await t.test('a manual activation is refused without a pass, and no pass replaces it', (t) => {
  const harness = checkedHarness()
  const changeId = approved(harness, { '/prod/a': 1 }, { activate: 'manual' })
  const steps = [
    harness.activate('alice', changeId),
    check(harness, changeId, 'fail'),
    harness.activate('alice', changeId),
    check(harness, changeId, 'pass'),
    harness.activate('alice', changeId),
  ]
  t.same(steps.map(outcome), ['CHECK_PENDING', 'APPROVED', 'CHECK_FAILED', 'APPROVED', 'ACTIVE'])
  t.end()
})

await t.test('a change from another cluster waits, and its courier cannot pass it', async (t) => {
  const eu = euHarness()
  const us = usHarness()
  const carry = (set: Parameters<typeof approved>[1] = {}) => us.carry({ by: 'uma', set }, usQuorum)
  carry({ '/sys/cluster/featureLevel': 12 })
  carry({ '/sys/people/runner': json(person('runner', { kind: 'service' })) })
  const keys = { courier: signerOf('courier checks'), runner: signerOf('runner') }
  for (const [by, signer] of Object.entries(keys)) {
    carry({ [`/sys/keys/${signer.keyId}`]: json({ ...us.newKey(by, signer), uses: ['check'] }) })
    us.acknowledge(by, signer)
  }
  const checks = [{ name: 'nginx', by: ['courier', 'runner'] }]
  carry({ '/sys/policies/checks': json(policy({ id: 'checks', paths: ['/prod/**'], checks })) })
  follow(us, documentOf(eu))
  const proof = await proofOf(eu, eu.activated({ '/prod/a': 1 }))
  const { changeId } = us.propose(bringFields({ eu, us }, proof))
  for (const by of usQuorum) us.approve(by, changeId)
  const own = check(us, changeId, 'pass', { by: 'courier', signer: keys.courier })
  t.same([outcome(own), us.state(changeId)], ['SELF_APPROVAL', 'APPROVED'])
  t.equal(outcome(check(us, changeId, 'pass')), 'ACTIVE')
  t.end()
})

await t.test('a pass must cover the values of the change’s own rollback plan', (t) => {
  const harness = checkedHarness({ ...nginx, ...baked })
  const rollback = { plan: 'ops', ops: [{ action: 'put', path: '/prod/a', value: 0 }] } as const
  const changeId = approved(harness, { '/prod/a': 1 }, { rollback })
  const steps = [
    check(harness, changeId, 'pass'),
    check(harness, changeId, 'fail'),
    check(harness, changeId, 'pass', { body: { rollbackPlan: 'checked' } }),
    harness.askRollback('dave', changeId),
  ]
  t.same(steps.map(outcome), ['BODY_INVALID', 'APPROVED', 'ACTIVE', 'ROLLED_BACK'])
  t.end()
})

await t.test('an absent runner blocks no emergency, rollback or revocation', (t) => {
  const harness = checkedHarness({}, everywhere)
  const value = approved(harness)
  const deployment = approved(harness, { [image(1)]: 1 })
  for (const changeId of [value, deployment]) check(harness, changeId, 'pass')
  const target = { changeId: value, contentDigest: harness.change(value).contentDigest }
  const rollback = approved(harness, { '/prod/a': null }, { kind: 'rollback', target })
  t.equal(harness.state(rollback), 'ACTIVE')
  const mixed = approved(harness, { [image(1)]: null, '/prod/b': 1 })
  t.equal(harness.state(mixed), 'APPROVED', 'a revocation carries no other value past a check')
  t.equal(harness.state(approved(harness, { [image(1)]: null })), 'ACTIVE')

  const emergency = activeEmergency(harness, { '/prod/c': 1 })
  t.equal(statesOf(harness, emergency), 'skipped')
  t.equal(harness.machine.reads.changes({ limit: 1 })[0]?.checks, undefined)
  t.end()
})

await t.test('a runner blocks neither its revocation nor a change of the rules', (t) => {
  const harness = checkedHarness({}, everywhere)
  for (const set of [revoking(harness, 'spare'), { '/sys/policies/all': null }]) {
    const { changeId } = harness.propose({ by: 'alice', set })
    t.equal(outcome(check(harness, changeId, 'fail')), 'NOT_A_CHECKER')
    for (const by of quorum) harness.approve(by, changeId)
    t.equal(harness.state(changeId), 'ACTIVE')
  }
  t.equal(harness.state(approved(harness)), 'ACTIVE')
  t.end()
})

const step = fc.record({
  what: fc.constantFrom('pass', 'pass', 'pass', 'fail', 'approve', 'approve', 'revise', 'again'),
  change: fc.nat(2),
  by: fc.constantFrom('runner', 'runner', 'spare'),
  lag: fc.constantFrom(0, 0, 4),
  reads: fc.constantFrom<readonly string[]>([], ['/prod'], ['/prod/0']),
})

await t.test('property: only a current pass activates, on every machine and in a replay', (t) => {
  let activated = 0
  fc.assert(
    fc.property(fc.array(step, { minLength: 15, maxLength: 30 }), (steps) => {
      const harness = checkedHarness()
      const { genesis, clusterId } = harness
      const ids = [0, 1, 2].map((n) =>
        approved(harness, { [`/prod/${n}`]: 0 }, { activate: 'manual' }),
      )
      const latest = ids.map(() => new Map<string, (typeof steps)[number] & { basedOn: number }>())
      const sent: Command[] = []
      for (const [n, given] of steps.entries()) {
        const { what, change, by, lag, reads } = given
        const changeId = ids[change] ?? ''
        const results = latest[change] ?? new Map<string, never>()
        if (harness.state(changeId) === 'ACTIVE') continue
        if (what === 'revise') {
          harness.revise(changeId, {
            by: 'alice',
            set: { [`/prod/${change}`]: n },
            activate: 'manual',
          })
          for (const each of quorum) harness.approve(each, changeId)
          results.clear()
        } else if (what === 'again') {
          for (const command of sent) harness.apply(command)
        } else if (what === 'approve') {
          const isCurrent = (result: { basedOn: number; reads: readonly string[] }): boolean =>
            ids.every((_id, other) => {
              const path = `/prod/${other}`
              const isRead = result.reads.some((read) => path.startsWith(read))
              return !isRead || harness.modRevision(path) <= result.basedOn
            })
          const all = [...results.values()]
          const isDue = all.every((result) => result.what === 'pass') && all.some(isCurrent)
          const twin = restoreMachine(genesis, clusterId, [...harness.records].sort())
          const command = harness.actionCommand('activate', 'alice', changeId)
          const applied = harness.apply(command)
          assert.equal(outcome(applied) === 'ACTIVE', isDue)
          const other = twin.apply({ index: harness.index, term: 1, command }, verifyStrict)
          assert.equal(other.digest, applied.digest)
          if (isDue) activated++
        } else {
          const basedOn = harness.index - lag
          const command = checkCommand(harness, changeId, what, {
            by,
            basedOn,
            reads,
            text: `${n}`,
          })
          sent.push(command)
          harness.apply(command)
          results.set(by, { ...given, basedOn })
        }
      }
      const parts = sent.flatMap((command) => (command.kind === 'submit' ? command.detached : []))
      const part = (digest: string) => parts.find((each) => detachedDigest(each) === digest)
      const replay = new LogReplay({ genesis, clusterId, verify: verifyStrict, part })
      for (const { bytes } of harness.leaves) assert.equal(replay.take(bytes), null)
    }),
    { numRuns: casesOf(20) },
  )
  t.ok(activated > 0)
  t.end()
})
