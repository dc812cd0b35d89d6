// @slow
/** A forecast made at the proposal is compared with what the state machine then does, for approvals at many times. */
import assert from 'node:assert/strict'
import fc from 'fast-check'
import t from 'tap'
import { featureLevelMax, type Rule } from '../../../../src/core/approval/index.js'
import { forecastOf, type TimingForecast } from '../../../../src/domain/queries/timing/forecast.js'
import { outcomeOf } from '../../../../src/domain/queries/timing/timetable.js'
import { verifyStrict } from '../../../../src/core/signing/index.js'
import { deriveConstants } from '../../../../src/core/state-machine/apply-context.js'
import { StateMachine } from '../../../../src/core/state-machine/machine.js'
import { genesisState } from '../../../../src/core/state-machine/state/genesis-state.js'
import { berlin } from '../../../support/berlin.js'
import { casesOf } from '../../../support/property-seed.js'
import { SeededRandom } from '../../../support/random.js'
import { AuditHarness } from '../../../support/state-machine/audit-harness.js'
import {
  breakGlass,
  emergency,
  withEmergencies,
} from '../../../support/state-machine/emergencies.js'
import {
  hour,
  json,
  minute,
  monday,
  policy,
  rule,
  second,
  type ProposeFields,
} from '../../../support/state-machine/harness.js'

const approvers = ['bob', 'carol']

interface Scene {
  readonly harness: AuditHarness
  readonly changeId: string
  /** The schedule of the change that it may depend on. */
  readonly otherAt: number
}

/** All lengths are whole hours, and each step begins at its own minute. So the millisecond of a Tick decides nothing. */
function sceneOf(seed: number): Scene {
  const random = new SeededRandom(seed)
  const hours = (most: number): string => `${random.int(1, most)}h`
  const time = (most: number): number => monday + random.int(1, most) * hour
  const kind = random.pick([
    'plain',
    'plain',
    'promoted',
    'baking',
    'dependent',
    'weakening',
    'emergency',
  ])
  const days = random.sample(
    ['fri', 'mon', 'sat', 'sun', 'thu', 'tue', 'wed'] as const,
    random.int(1, 5),
  )
  const window = {
    days,
    from: hours(10),
    to: `${random.int(11, 23)}h`,
    ...(random.chance(0.5) && { zone: berlin }),
  }
  const timed: Partial<Rule> = {
    open: hours(90),
    use: hours(20),
    ...(random.chance(0.5) && { windows: [window] }),
  }
  const rules = policy(
    rule('baked', ['/prod/baked'], { bake: { for: hours(60) } }),
    rule('delayed', ['/sys/policies/prod'], { ...timed, weakeningDelay: hours(60) }),
    rule('live', ['/live/**'], { promote: { from: '/staging/', to: '/live/', stood: hours(90) } }),
    rule('staging', ['/staging/**']),
    rule('timed', ['/live/**', '/prod/timed'], timed),
  )
  const urgent = policy(...breakGlass.rules.map((one) => ({ ...one, ttl: hours(20) })))
  const policies = [
    { name: 'timed', document: rules },
    { name: 'urgent', document: urgent },
  ]
  const genesis = { lifeMax: `${random.int(72, 200)}h` }
  const harness = new AuditHarness({ ...withEmergencies, policies, genesis }, featureLevelMax)
  harness.tickTo(monday + 10 * minute)
  for (const path of ['/prod/baked', '/staging/a'])
    harness.carry({ by: 'alice', set: { [path]: 1 } }, approvers)
  const otherAt = time(70)
  const other = harness.propose({
    by: 'alice',
    set: { '/staging/b': 1 },
    schedule: { notBefore: otherAt },
  })
  for (const by of approvers) harness.approve(by, other.changeId)
  harness.tick(1)
  for (let count = random.int(0, 3); count > 0; count--) {
    const from = random.chance(0.3) ? monday : time(90)
    const paths = random.chance(0.8) ? ['/live/**', '/prod/**', '/sys/policies/**'] : ['/other/**']
    const stops = random.sample(['emergency', 'ordinary', 'rollback'], 2)
    const freeze = { paths, from, until: from + random.int(1, 70) * hour, stops, reason: 'Sale' }
    harness.carry({ by: 'alice', set: { [`/sys/freezes/f${count}`]: freeze } }, approvers)
  }
  harness.tickTo(monday + 20 * minute)
  const set = { '/prod/timed': 1 }
  const looser = policy(rule('prod', ['/more/**', '/prod/**']))
  const fields: Readonly<Record<string, Partial<ProposeFields>>> = {
    promoted: { set: { '/live/a': 1 } },
    baking: { set: { ...set, '/prod/baked': 2 } },
    dependent: { dependsOn: [other.changeId] },
    weakening: { set: { '/sys/policies/prod': json(looser) } },
    emergency: emergency(set),
  }
  const { changeId, result } = harness.propose({
    by: 'alice',
    set,
    ...fields[kind],
    ...(random.chance(0.3) && { schedule: { notBefore: time(170) - 20 * hour } }),
    ...(random.chance(0.3) && { open: hours(120) }),
    ...(random.chance(0.3) && { use: hours(40) }),
    ...(random.chance(0.3) && { activate: 'manual' }),
  })
  if (result?.kind === 'refused') throw new Error(result.refusal.message)
  return { harness, changeId, otherAt }
}

/** Replays a scene, because a machine shows its state only to subclasses. */
class Forecaster extends StateMachine {
  static of({ harness, changeId }: Scene): TimingForecast {
    const constants = deriveConstants(harness.genesis, harness.clusterId)
    const machine = new Forecaster(constants, genesisState(constants).state)
    for (const [at, command] of harness.log.entries()) {
      if (command === null) machine.skip(at + 1, 1)
      else machine.apply({ index: at + 1, term: 1, command }, verifyStrict)
    }
    const { state, reader } = machine
    const change = state.changes.get(changeId)
    if (change === undefined) throw new Error('The replay lost the change.')
    return forecastOf({ constants, state, reader }, change, harness.now)
  }
}

/** Writes Ticks as a leader does, and activates a manual change as soon as the machine lets it. */
function play({ harness, changeId, otherAt }: Scene, approvedAt: number, activates: boolean): void {
  const nextTick = (): number => harness.machine.timedPending().next ?? Infinity
  harness.tick(1)
  if (otherAt < approvedAt) harness.tickTo(otherAt)
  harness.tickTo(approvedAt)
  for (const by of approvers) harness.approve(by, changeId)
  harness.tick(1)
  while (harness.state(changeId) === 'APPROVED') {
    if (activates) harness.apply(harness.actionCommand('activate', 'alice', changeId))
    if (harness.state(changeId) === 'APPROVED') harness.tickTo(nextTick())
  }
}

await t.test('a change becomes active or expires when its forecast says', (t) => {
  const met = new Set<string>()
  const holds = (seed: number): void => {
    const { table, prompt, first, miss } = Forecaster.of(sceneOf(seed))
    const between = table.now + new SeededRandom(seed).int(0, 70) * hour
    const edges = [table.now, between, first?.approvedAt, miss?.approvedAt, table.approveBy]
    const times = new Set(
      edges.flatMap((at) => (at === undefined ? [] : [at - minute, at + minute])),
    )
    for (const at of [...times].filter((one) => one > table.now)) {
      const { isInTime, opensAt, expiresAt, waits } = outcomeOf(table, at)
      const scene = sceneOf(seed)
      play(scene, at, table.isManual)
      const { state, activation, closed, useDeadline } = scene.harness.change(scene.changeId)
      const isNear = (real: number | undefined, said: number): boolean =>
        Math.abs((real ?? 0) - said) < second
      assert.equal(state, isInTime ? 'ACTIVE' : 'EXPIRED')
      if (isInTime) assert.ok(isNear(activation?.at, opensAt), 'the time of activation')
      else if (at < table.approveBy) assert.ok(isNear(closed?.at, expiresAt), 'the time of expiry')
      if (useDeadline !== undefined) assert.ok(isNear(useDeadline, expiresAt), 'the deadline')
      if (at < (first?.approvedAt ?? Infinity))
        assert.equal(state, 'EXPIRED', 'before the first good time')
      else if (at < (miss?.approvedAt ?? table.approveBy))
        assert.equal(state, 'ACTIVE', 'before the first miss')
      for (const { cause } of waits) met.add(cause)
    }
    met.add(
      first === undefined ? 'never' : !prompt.isInTime ? 'not yet' : miss ? 'not later' : 'always',
    )
  }
  const examples = Array.from({ length: 20 }, (_, seed): [number] => [seed])
  fc.assert(fc.property(fc.nat(), holds), { numRuns: casesOf(120), examples, endOnFailure: true })
  const causes = ['schedule', 'delay', 'promotion', 'bake', 'dependency', 'freeze', 'window']
  t.same(
    [...causes, 'never', 'not yet', 'not later', 'always'].filter((one) => !met.has(one)),
    [],
  )
  t.end()
})
