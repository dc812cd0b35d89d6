// @slow
/** Log time was ahead, and people set it back (feature level 9). */
import fc from 'fast-check'
import t from 'tap'
import { limits } from '../../../src/core/approval/index.js'
import { refusal } from '../../../src/base/errors.js'
import { remember } from '../../../src/core/state-machine/replay-protection.js'
import { LogReplay } from '../../../src/domain/queries/audit/log-replay.js'
import type { AdmittedMessage } from '../../../src/core/state-machine/admit.js'
import { seenRowId } from '../../../src/core/state-machine/state/records.js'
import { stateFrom } from '../../../src/core/state-machine/state/restore.js'
import { detachedDigest, verifyStrict } from '../../../src/core/signing/index.js'
import type { AuditHarness } from '../../support/state-machine/audit-harness.js'
import {
  aheadHarness,
  clockStory,
  jump,
  setBack,
  signedBefore,
  year,
} from '../../support/state-machine/clock-jumps.js'
import { emergency } from '../../support/state-machine/emergencies.js'
import {
  approvers,
  startRollout,
  stagedHarness,
} from '../../support/state-machine/staged-changes.js'
import {
  day,
  hour,
  json,
  minute,
  outcome,
  policy,
  rule,
  second,
  signerOf,
} from '../../support/state-machine/harness.js'
import { casesOf } from '../../support/property-seed.js'

await t.test('log time goes back at the index of the activation, and Ticks move it on', (t) => {
  const harness = aheadHarness()
  const right = harness.now
  jump(harness, year)
  const { changeId } = setBack(harness, right + minute)
  t.equal(harness.state(changeId), 'ACTIVE')
  t.equal(harness.machine.logTime, right + minute)
  harness.tick(minute)
  t.equal(harness.machine.logTime, right + 2 * minute)
  t.equal(harness.machine.recomputeDigest(), harness.machine.status().stateDigest)
  harness.carry({ by: 'alice', set: { '/prod/x': 1 } }, approvers)
  t.end()
})

await t.test('a stamp of the time before does not bring it back', (t) => {
  const harness = aheadHarness()
  const right = harness.now
  jump(harness, year)
  harness.now += minute
  const kept = harness.tickCommand()
  setBack(harness, right + minute)
  const { result } = harness.apply(kept)
  t.match(result, { refusal: { message: /made before the previous Tick/ } })
  t.equal(harness.machine.logTime, right + minute)
  t.end()
})

await t.test('nothing that counts in log time holds the way back up', (t) => {
  const harness = aheadHarness()
  const right = harness.now
  const closed = { days: ['sun'], from: '3h', to: '4h' } as const
  const governance = rule('governance', ['/sys/**'], {
    weakeningDelay: '48h',
    windows: [closed],
    bake: { for: '24h' },
  })
  harness.carry(
    { by: 'alice', set: { '/sys/policies/governance': json(policy(governance)) } },
    approvers,
  )
  jump(harness, year)
  t.equal(harness.state(setBack(harness, right + minute).changeId), 'ACTIVE')
  jump(harness, 2 * year)
  t.equal(
    harness.state(setBack(harness, right + 2 * minute).changeId),
    'ACTIVE',
    'nor its own bake',
  )
  t.end()
})

await t.test('what is refused', (t) => {
  const harness = aheadHarness()
  const right = harness.now
  const propose = (fields: object, value: unknown = right - minute) =>
    harness.propose({ by: 'alice', set: { '/sys/cluster/clock': json(value) }, ...fields })
  t.match(propose({}, right + hour).result, { refusal: { message: /only ever set back/ } })
  t.match(propose({}, 1).result, { refusal: { message: /before the cluster was founded/ } })
  t.match(propose({}, 'now').result, { refusal: { code: 'BODY_INVALID' } })
  const beside = { '/sys/cluster/clock': right - minute, '/sys/cluster/automation': 'off' }
  t.match(propose({ set: beside }).result, { refusal: { message: /does nothing else/ } })
  t.match(propose({ schedule: { notBefore: right } }).result, {
    refusal: { message: /waits for nothing/ },
  })
  const before = stagedHarness(8)
  const early = before.propose({ by: 'alice', set: { '/sys/cluster/clock': right - minute } })
  t.match(early.result, { refusal: { code: 'FEATURE_LEVEL' } })
  t.end()
})

await t.test('whoever waits does not wait longer than the policies ask', (t) => {
  const harness = aheadHarness()
  const right = harness.now
  const before = harness.propose({ by: 'alice', set: { '/prod/before': 1 } })
  harness.tick(second)
  jump(harness, 2 * day)
  const ahead = harness.propose({ by: 'alice', set: { '/prod/ahead': 1 } })
  harness.tick(minute)
  const baking = harness.carry({ by: 'alice', set: { '/prod/a': 9 } }, approvers)
  const staged = startRollout(harness, { '/prod/b': 9 })
  const urgent = harness.carry(emergency({ '/prod/c': 6 }, 'dave'), ['erin'])
  const key = signerOf('bob later')
  const joining = { [`/sys/keys/${key.keyId}`]: json(harness.newKey('bob', key)) }
  harness.carry({ by: 'alice', set: joining }, approvers)
  harness.tick(minute)
  harness.acknowledge('bob', key)
  setBack(harness, right + minute)
  const now = harness.machine.logTime

  t.equal(harness.state(before.changeId), 'OPEN')
  t.equal(harness.change(before.changeId).openDeadline, right + second + 72 * hour, 'as it was')
  t.equal(harness.change(ahead.changeId).openDeadline, now + 72 * hour)
  t.equal(harness.change(ahead.changeId).openedAt, now)
  t.equal(harness.change(staged).rollout?.stage, 0)
  for (const by of approvers) harness.approve(by, ahead.changeId)
  t.equal(harness.state(ahead.changeId), 'ACTIVE')
  harness.tick(16 * minute)
  const next = harness.carry({ by: 'alice', set: { '/prod/a': 10 } }, approvers)
  t.equal(harness.state(next.changeId), 'ACTIVE', 'the bake of the change before it is over')
  t.equal(harness.change(staged).rollout?.stage, 1, 'the next stage has begun')
  const later = harness.propose({ by: 'alice', set: { '/prod/later': 1 } })
  const signed = harness.decisionCommand('approve', 'bob', later.changeId, {}, key)
  t.equal(outcome(harness.apply(signed)), 'OPEN', 'the key is not kept waiting')
  harness.tick(day)
  t.equal(harness.state(baking.changeId), 'ACTIVE')
  t.equal(harness.state(urgent.changeId), 'ROLLED_BACK', 'nobody has ratified it')
  t.end()
})

await t.test(
  'what took effect while time was ahead did so when it was set back, and not just now',
  (t) => {
    const harness = aheadHarness()
    const right = harness.now
    jump(harness, year)
    harness.carry({ by: 'alice', set: { '/prod/a': 9 } }, approvers)
    startRollout(harness, { '/prod/b': 9 })
    setBack(harness, right + minute)
    harness.tick(10 * minute)
    const [changed, staged] = harness.machine.reads.live().slice(-3)
    t.equal(changed?.at, right + minute)
    t.match(staged, { at: right + minute, rollout: { moves: [{ stage: 0, at: right + minute }] } })
    const later = harness.now
    harness.carry({ by: 'alice', set: { '/prod/c': 9 } }, approvers)
    t.equal(harness.machine.reads.live().at(-1)?.at, later)
    t.end()
  },
)

await t.test('a freeze that people set is in force again, and what has ended stays ended', (t) => {
  const harness = aheadHarness()
  const right = harness.now
  const freeze = { paths: ['/prod/**'], from: right, until: right + day, reason: 'Audit' }
  const back = harness.carry({ by: 'alice', set: { '/prod/a': 5 } }, approvers)
  for (const by of ['dave', 'erin']) harness.askRollback(by, back.changeId)
  t.equal(harness.state(back.changeId), 'ROLLED_BACK')
  const open = harness.propose({ by: 'alice', set: { '/prod/z': 1 } })
  harness.carry({ by: 'alice', set: { '/sys/freezes/audit': freeze } }, approvers)
  harness.tick(second)
  jump(harness, year)
  t.equal(harness.state(open.changeId), 'EXPIRED')
  setBack(harness, right + minute)
  t.equal(harness.state(open.changeId), 'EXPIRED')
  t.match(outcome(harness.askRollback('dave', back.changeId)), 'GRANT_USED')
  const { changeId } = harness.propose({ by: 'alice', set: { '/prod/y': 1 } })
  for (const by of approvers) harness.approve(by, changeId)
  t.equal(harness.state(changeId), 'APPROVED')
  harness.tick(day)
  t.equal(harness.state(changeId), 'ACTIVE')
  t.end()
})

await t.test('a decision that was refused cannot be sent again, whenever the level came', (t) => {
  const harness = stagedHarness(8)
  const right = harness.now
  const { changeId } = harness.propose({ by: 'alice', set: { '/prod/z': 1 } })
  harness.tick(second)
  const tight = rule('prod', ['/prod/**'], { need: [{ count: 3, group: 'operators' }] })
  const late = harness.decisionCommand('approve', 'bob', changeId)
  const rules = harness.change(changeId).rulesDigest
  const set = { '/sys/policies/prod': json(policy(tight)) }
  const old = harness.value('/sys/policies/prod')
  harness.carry({ by: 'alice', set }, approvers)
  t.equal(outcome(harness.apply(late)), 'RULES_CHANGED')
  jump(harness, 2 * day)
  harness.carry({ by: 'alice', set: { '/sys/cluster/featureLevel': 9 } }, approvers)
  harness.carry({ by: 'alice', set: { '/sys/policies/prod': old ?? null } }, approvers)
  setBack(harness, right + minute)
  t.equal(harness.change(changeId).rulesDigest, rules, 'it would count now')
  t.equal(outcome(harness.apply(late)), 'REPLAYED')
  t.equal(outcome(harness.approve('bob', changeId)), 'OPEN')
  t.end()
})

await t.test('however much is refused, only the latest are remembered longer', (t) => {
  const state = stateFrom(aheadHarness().machine.records())
  const { logTime } = state
  const before = state.seen.size
  const refused = refusal('BODY_INVALID', 'No.')
  const envelope = { type: '', body: new Uint8Array(), signature: new Uint8Array(), keyId: '' }
  const refuse = (index: number, notAfter: number) => {
    const message = { word: 'propose', body: { notAfter } } as unknown as AdmittedMessage
    remember(
      state,
      { message, messageDigest: `m${index}`, envelope },
      { kind: 'refused', refusal: refused, index },
    )
  }
  const idOf = (index: number, notAfter = logTime + minute) => seenRowId(notAfter, `m${index}`)
  const first = state.stored.appliedIndex + 1
  const last = first + limits.keptMessagesMax
  state.journal.begin()
  t.equal(state.seenIndex.oldestKept(0), undefined)
  refuse(first, logTime + day)
  for (let index = first + 1; index <= last; index++) refuse(index, logTime + minute)
  t.equal(state.seen.size, before + limits.keptMessagesMax + 1, 'what still counts is there')
  t.ok(
    state.seenIndex.expired(logTime, logTime + 2 * day).includes(idOf(first, logTime + day)),
    'for its time',
  )
  state.setMeta({ logTime: logTime + hour })
  for (let more = 1; more <= 3; more++) refuse(last + more, logTime + day)
  state.journal.commit()
  t.equal(state.seen.size, before + limits.keptMessagesMax + 1)
  t.notOk(state.seen.has(idOf(first + 3)))
  t.ok(state.seen.has(idOf(first + 4)))
  const restarted = stateFrom(state.tables().flatMap((table) => [...table.records()]))
  t.equal(restarted.seenIndex.oldestKept(0), idOf(first + 4))
  t.end()
})

await t.test('whoever judges the audit log again finds the same', (t) => {
  const harness = aheadHarness()
  clockStory(harness)
  t.equal(differenceIn(harness), null)
  t.end()
})

/** What happens in a harness, by numbers. */
const steps = fc.array(
  fc.record({
    what: fc.constantFrom(
      'propose',
      'refused',
      'approve',
      'reject',
      'tick',
      'stage',
      'ahead',
      'back',
    ),
    who: fc.constantFrom('alice', 'bob', 'carol', 'dave'),
    path: fc.constantFrom('/prod/a', '/prod/b', '/prod/c', '/prod/d'),
    ms: fc.constantFrom(second, minute, 20 * minute, 7 * hour, 3 * day, 40 * day, 300 * day),
  }),
  { minLength: 4, maxLength: 24 },
)

await t.test('property: no message has an effect twice, and no refused one has one later', (t) => {
  fc.assert(
    fc.property(steps, fc.nat(), (script, pick) => {
      const harness = aheadHarness()
      let aheadMs = 0
      for (const { what, who, path, ms } of script) {
        const last = [...harness.machine.reads.changes({ limit: 1 })][0]?.changeId ?? ''
        if (what === 'propose') harness.propose({ by: who, set: { [path]: ms } })
        if (what === 'refused')
          harness.propose({ by: who, set: { [path]: ms }, dependsOn: ['ff'.repeat(16)] })
        if (what === 'approve') harness.approve(who, last)
        if (what === 'reject') harness.reject(who, last)
        if (what === 'stage')
          harness.propose({ by: who, set: { [path]: ms }, stages: [{ share: 100, bake: '5m' }] })
        if (what === 'tick') harness.tick(Math.min(ms, hour))
        if (what === 'ahead') {
          aheadMs += ms
          jump(harness, ms)
        }
        if (what === 'back' && aheadMs > 0) {
          setBack(harness, harness.now - aheadMs + second)
          aheadMs = 0
        }
        const sent = signedBefore(harness)
        const again = sent[pick % sent.length]
        if (again === undefined) continue
        const { result } = harness.apply(again)
        const isNew = result?.kind === 'accepted' && !result.repeated
        if (isNew) return false
      }
      const { stateDigest } = harness.machine.status()
      return harness.machine.recomputeDigest() === stateDigest && differenceIn(harness) === null
    }),
    { numRuns: casesOf(60) },
  )
  t.end()
})

function differenceIn(harness: AuditHarness): unknown {
  const { genesis, clusterId, leaves } = harness
  const parts = new Map(
    leaves.flatMap((leaf) => leaf.parts).map((part) => [detachedDigest(part), part]),
  )
  const part = (digest: string) => parts.get(digest)
  const replay = new LogReplay({ genesis, clusterId, verify: verifyStrict, part })
  for (const { bytes } of leaves) {
    const difference = replay.take(bytes)
    if (difference !== null) return difference
  }
  return null
}
