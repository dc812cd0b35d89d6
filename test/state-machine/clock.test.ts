/** Log time was ahead, and people set it back (feature level 9). */
import fc from 'fast-check'
import t from 'tap'
import { limits } from '../../src/approval/index.js'
import { refusal } from '../../src/base/errors.js'
import { remember } from '../../src/state-machine/replay.js'
import { LogReplay } from '../../src/state-machine/index.js'
import type { Message } from '../../src/state-machine/admit.js'
import { seenRowId } from '../../src/state-machine/state/records.js'
import { stateFrom } from '../../src/state-machine/state/restore.js'
import { detachedDigest, verifyStrict } from '../../src/signing/index.js'
import type { AuditedWorld } from '../support/state-machine/audit-harness.js'
import { aheadWorld, clockStory, jump, setBack, signedBefore, year } from '../support/state-machine/clock-jumps.js'
import { emergency } from '../support/state-machine/emergencies.js'
import { approvers, goingOut, stagedWorld } from '../support/state-machine/staged-changes.js'
import { day, hour, json, minute, outcome, policy, rule, second, signerOf } from '../support/state-machine/harness.js'
import { casesOf } from '../support/property-seed.js'

await t.test('log time goes back at the index of the activation, and Ticks move it on', (t) => {
  const world = aheadWorld()
  const right = world.now
  jump(world, year)
  const { changeId } = setBack(world, right + minute)
  t.equal(world.state(changeId), 'ACTIVE')
  t.equal(world.machine.logTime, right + minute)
  world.tick(minute)
  t.equal(world.machine.logTime, right + 2 * minute)
  t.equal(world.machine.recomputeDigest(), world.machine.status().stateDigest)
  world.carry({ by: 'alice', set: { '/prod/x': 1 } }, approvers)
  t.end()
})

await t.test('a stamp of the time before does not bring it back', (t) => {
  const world = aheadWorld()
  const right = world.now
  jump(world, year)
  world.now += minute
  const kept = world.tickCommand()
  setBack(world, right + minute)
  const { result } = world.apply(kept)
  t.match(result, { refusal: { message: /made before the previous Tick/ } })
  t.equal(world.machine.logTime, right + minute)
  t.end()
})

await t.test('nothing that counts in log time holds the way back up', (t) => {
  const world = aheadWorld()
  const right = world.now
  const closed = { days: ['sun'], from: '3h', to: '4h' } as const
  const governance = rule('governance', ['/sys/**'], {
    ...{ weakeningDelay: '48h', windows: [closed], bake: { for: '24h' } },
  })
  world.carry(
    { by: 'alice', set: { '/sys/policies/governance': json(policy(governance)) } },
    approvers,
  )
  jump(world, year)
  t.equal(world.state(setBack(world, right + minute).changeId), 'ACTIVE')
  jump(world, 2 * year)
  t.equal(world.state(setBack(world, right + 2 * minute).changeId), 'ACTIVE', 'nor its own bake')
  t.end()
})

await t.test('what is refused', (t) => {
  const world = aheadWorld()
  const right = world.now
  const propose = (fields: object, value: unknown = right - minute) =>
    world.propose({ by: 'alice', set: { '/sys/cluster/clock': json(value) }, ...fields })
  t.match(propose({}, right + hour).result, { refusal: { message: /only ever set back/ } })
  t.match(propose({}, 1).result, { refusal: { message: /before the cluster was founded/ } })
  t.match(propose({}, 'now').result, { refusal: { code: 'BODY_INVALID' } })
  const beside = { '/sys/cluster/clock': right - minute, '/sys/cluster/automation': 'off' }
  t.match(propose({ set: beside }).result, { refusal: { message: /does nothing else/ } })
  t.match(propose({ schedule: { notBefore: right } }).result, {
    refusal: { message: /waits for nothing/ },
  })
  const before = stagedWorld(8)
  const early = before.propose({ by: 'alice', set: { '/sys/cluster/clock': right - minute } })
  t.match(early.result, { refusal: { code: 'FEATURE_LEVEL' } })
  t.end()
})

await t.test('whoever waits does not wait longer than the policies ask', (t) => {
  const world = aheadWorld()
  const right = world.now
  const before = world.propose({ by: 'alice', set: { '/prod/before': 1 } })
  world.tick(second)
  jump(world, 2 * day)
  const ahead = world.propose({ by: 'alice', set: { '/prod/ahead': 1 } })
  world.tick(minute)
  const baking = world.carry({ by: 'alice', set: { '/prod/a': 9 } }, approvers)
  const staged = goingOut(world, { '/prod/b': 9 })
  const urgent = world.carry(emergency({ '/prod/c': 6 }, 'dave'), ['erin'])
  const key = signerOf('bob later')
  const joining = { [`/sys/keys/${key.keyId}`]: json(world.newKey('bob', key)) }
  world.carry({ by: 'alice', set: joining }, approvers)
  world.tick(minute)
  world.acknowledge('bob', key)
  setBack(world, right + minute)
  const now = world.machine.logTime

  t.equal(world.state(before.changeId), 'OPEN')
  t.equal(world.change(before.changeId).openDeadline, right + second + 72 * hour, 'as it was')
  t.equal(world.change(ahead.changeId).openDeadline, now + 72 * hour)
  t.equal(world.change(ahead.changeId).openedAt, now)
  t.equal(world.change(staged).rollout?.stage, 0)
  for (const by of approvers) world.approve(by, ahead.changeId)
  t.equal(world.state(ahead.changeId), 'ACTIVE')
  world.tick(16 * minute)
  const next = world.carry({ by: 'alice', set: { '/prod/a': 10 } }, approvers)
  t.equal(world.state(next.changeId), 'ACTIVE', 'the bake of the change before it is over')
  t.equal(world.change(staged).rollout?.stage, 1, 'the next stage has begun')
  const later = world.propose({ by: 'alice', set: { '/prod/later': 1 } })
  const signed = world.decisionCommand('approve', 'bob', later.changeId, {}, key)
  t.equal(outcome(world.apply(signed)), 'OPEN', 'the key is not kept waiting')
  world.tick(day)
  t.equal(world.state(baking.changeId), 'ACTIVE')
  t.equal(world.state(urgent.changeId), 'ROLLED_BACK', 'nobody has ratified it')
  t.end()
})

await t.test(
  'what took effect while time was ahead did so when it was set back, and not just now',
  (t) => {
    const world = aheadWorld()
    const right = world.now
    jump(world, year)
    world.carry({ by: 'alice', set: { '/prod/a': 9 } }, approvers)
    goingOut(world, { '/prod/b': 9 })
    setBack(world, right + minute)
    world.tick(10 * minute)
    const [changed, staged] = world.machine.reads.live().slice(-3)
    t.equal(changed?.at, right + minute)
    t.match(staged, { at: right + minute, rollout: { moves: [{ stage: 0, at: right + minute }] } })
    const later = world.now
    world.carry({ by: 'alice', set: { '/prod/c': 9 } }, approvers)
    t.equal(world.machine.reads.live().at(-1)?.at, later)
    t.end()
  },
)

await t.test('a freeze that people set is in force again, and what has ended stays ended', (t) => {
  const world = aheadWorld()
  const right = world.now
  const freeze = { paths: ['/prod/**'], from: right, until: right + day, reason: 'Audit' }
  const back = world.carry({ by: 'alice', set: { '/prod/a': 5 } }, approvers)
  for (const by of ['dave', 'erin']) world.askBack(by, back.changeId)
  t.equal(world.state(back.changeId), 'ROLLED_BACK')
  const open = world.propose({ by: 'alice', set: { '/prod/z': 1 } })
  world.carry({ by: 'alice', set: { '/sys/freezes/audit': freeze } }, approvers)
  world.tick(second)
  jump(world, year)
  t.equal(world.state(open.changeId), 'EXPIRED')
  setBack(world, right + minute)
  t.equal(world.state(open.changeId), 'EXPIRED')
  t.match(outcome(world.askBack('dave', back.changeId)), 'GRANT_USED')
  const { changeId } = world.propose({ by: 'alice', set: { '/prod/y': 1 } })
  for (const by of approvers) world.approve(by, changeId)
  t.equal(world.state(changeId), 'APPROVED')
  world.tick(day)
  t.equal(world.state(changeId), 'ACTIVE')
  t.end()
})

await t.test('a decision that was refused cannot be sent again, whenever the level came', (t) => {
  const world = stagedWorld(8)
  const right = world.now
  const { changeId } = world.propose({ by: 'alice', set: { '/prod/z': 1 } })
  world.tick(second)
  const tight = rule('prod', ['/prod/**'], { need: [{ count: 3, group: 'operators' }] })
  const late = world.decisionCommand('approve', 'bob', changeId)
  const rules = world.change(changeId).rulesDigest
  const set = { '/sys/policies/prod': json(policy(tight)) }
  const old = world.value('/sys/policies/prod')
  world.carry({ by: 'alice', set }, approvers)
  t.equal(outcome(world.apply(late)), 'RULES_CHANGED')
  jump(world, 2 * day)
  world.carry({ by: 'alice', set: { '/sys/cluster/featureLevel': 9 } }, approvers)
  world.carry({ by: 'alice', set: { '/sys/policies/prod': old ?? null } }, approvers)
  setBack(world, right + minute)
  t.equal(world.change(changeId).rulesDigest, rules, 'it would count now')
  t.equal(outcome(world.apply(late)), 'REPLAYED')
  t.equal(outcome(world.approve('bob', changeId)), 'OPEN')
  t.end()
})

await t.test('however much is refused, only the latest are remembered longer', (t) => {
  const state = stateFrom(aheadWorld().machine.records())
  const { logTime } = state
  const before = state.seen.size
  const refused = refusal('BODY_INVALID', 'No.')
  const refuse = (index: number, notAfter: number) => {
    const message = { word: 'propose', body: { notAfter } } as unknown as Message
    remember(
      state,
      { message, messageDigest: `m${index}` },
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
  const world = aheadWorld()
  clockStory(world)
  t.equal(differenceIn(world), null)
  t.end()
})

/** What happens in a world, by numbers. */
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
      const world = aheadWorld()
      let aheadMs = 0
      for (const { what, who, path, ms } of script) {
        const last = [...world.machine.reads.changes({ limit: 1 })][0]?.changeId ?? ''
        if (what === 'propose') world.propose({ by: who, set: { [path]: ms } })
        if (what === 'refused')
          world.propose({ by: who, set: { [path]: ms }, dependsOn: ['ff'.repeat(16)] })
        if (what === 'approve') world.approve(who, last)
        if (what === 'reject') world.reject(who, last)
        if (what === 'stage')
          world.propose({ by: who, set: { [path]: ms }, stages: [{ share: 100, bake: '5m' }] })
        if (what === 'tick') world.tick(Math.min(ms, hour))
        if (what === 'ahead') {
          aheadMs += ms
          jump(world, ms)
        }
        if (what === 'back' && aheadMs > 0) {
          setBack(world, world.now - aheadMs + second)
          aheadMs = 0
        }
        const sent = signedBefore(world)
        const again = sent[pick % sent.length]
        if (again === undefined) continue
        const { result } = world.apply(again)
        const isNew = result?.kind === 'accepted' && !result.repeated
        if (isNew) return false
      }
      const { stateDigest } = world.machine.status()
      return world.machine.recomputeDigest() === stateDigest && differenceIn(world) === null
    }),
    { numRuns: casesOf(60) },
  )
  t.end()
})

function differenceIn(world: AuditedWorld): unknown {
  const { genesis, clusterId, leaves } = world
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
