import { mock } from 'node:test'
import t, { type Test } from 'tap'
import { UserSample } from '../../../src/client/replica/index.js'
import {
  sampledContextBytesMax,
  sampledUsersMax,
  sampledUsersMin,
} from '../../../src/domain/flags/index.js'

const minuteMs = 60_000

/** Files share the root test, so a hook on that would stop the timers of the later ones. */
function newSample(t: Test): UserSample {
  mock.timers.enable({ apis: ['setTimeout'] })
  t.teardown(() => mock.timers.reset())
  return new UserSample()
}

const contextsIn = (sample: UserSample): readonly unknown[] => [...sample.take().contexts]

await t.test('a user has one place, with a copy of a recent context', (t) => {
  const sample = newSample(t)
  const context = { targetingKey: 'a', roles: ['admin'], since: new Date(0), id: 2n ** 63n }
  const copy = structuredClone(context)
  sample.note(context)
  context.roles.pop()
  for (let request = 0; request < 500; request += 1) sample.note({ targetingKey: 'a', request })
  t.strictSame(contextsIn(sample), [copy])
  mock.timers.tick(minuteMs)
  sample.note({ targetingKey: 'a', plan: 'pro' })
  t.strictSame(contextsIn(sample), [{ targetingKey: 'a', plan: 'pro' }])
  t.end()
})

await t.test('contexts without a key are only counted, and crowd out no user', (t) => {
  const sample = newSample(t)
  for (const country of ['de', 'fr', 'de']) sample.note({ country, targetingKey: '' })
  t.equal(sample.take().keyless, 2)
  for (let request = 0; request < 5 * sampledUsersMax; request += 1) sample.note({ request })
  sample.note({ targetingKey: 'a' })
  t.match(sample.take(), { users: 1, keyless: sampledUsersMax })
  t.strictSame(contextsIn(sample), [{ targetingKey: 'a' }])
  t.end()
})

await t.test('it is bounded, and leaves out what it cannot copy', (t) => {
  const sample = newSample(t)
  sample.note({ targetingKey: 'large', text: 'x'.repeat(sampledContextBytesMax) })
  sample.note({ targetingKey: 'odd', call: () => 1 })
  t.equal(sample.take().users, 0)
  for (let at = 0; at <= sampledUsersMax; at += 1) {
    if (at === sampledUsersMin - 1) t.notOk(sample.isUseful)
    if (at === sampledUsersMin) t.ok(sample.isUseful)
    sample.note({ targetingKey: `user-${at}` })
  }
  t.equal(sample.take().users, sampledUsersMax)
  t.strictSame(contextsIn(sample)[0], { targetingKey: 'user-1' })
  t.end()
})

await t.test('a user is forgotten after an hour, also if nobody else comes', (t) => {
  const sample = newSample(t)
  for (let hour = 0; hour < 2; hour += 1) {
    sample.note({ targetingKey: 'a' })
    sample.note({})
    for (let minute = 0; minute < 59; minute += 1) mock.timers.tick(minuteMs)
    t.match(sample.take(), { users: 1, keyless: 1 })
    mock.timers.tick(minuteMs)
    t.match(sample.take(), { users: 0, keyless: 0 })
  }
  sample.note({ targetingKey: 'a' })
  sample.close()
  sample.note({ targetingKey: 'b' })
  t.equal(sample.take().users, 0)
  t.end()
})
