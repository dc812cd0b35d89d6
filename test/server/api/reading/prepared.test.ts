import { mock } from 'node:test'
import t from 'tap'
import { PreparedAnswer, preparedMsMax } from '../../../../src/server/api/reading/prepared.js'

await t.test('answers are bounded in bytes and in age', async (t) => {
  mock.timers.enable({ apis: ['setTimeout'] })
  t.teardown(() => mock.timers.reset())
  const prepared = new PreparedAnswer<string>(100_000)
  const kept = (): string => ['a', 'b', 'c', 'd', 'huge'].map((name) => prepared.get(name)).join('')
  for (const name of ['a', 'b', 'c', 'c']) prepared.keep(name, name, 30_000)
  prepared.get('a')
  prepared.keep('d', 'd', 30_000)
  prepared.keep('huge', 'huge', 40_000)
  t.equal(kept(), 'acd')
  mock.timers.tick(preparedMsMax - 1)
  t.equal(kept(), 'acd')
  mock.timers.tick(1)
  t.equal(kept(), '', 'use does not prolong an answer')
  for (let n = 0; n < 1000; n++) prepared.keep(String(n), 'empty', 0)
  t.equal(prepared.get('0'), undefined, 'empty answers count too')
})

await t.test(
  'callers share the work, but neither a failure nor a partial answer is kept',
  async (t) => {
    const prepared = new PreparedAnswer<number>(100_000)
    let made = 0
    const ask = (bytes: number | null) =>
      prepared.of(
        'a',
        () => Promise.resolve(++made),
        () => bytes,
      )
    await t.rejects(
      prepared.of(
        'a',
        () => Promise.reject(new Error('not yet')),
        () => 1,
      ),
    )
    t.same(await Promise.all([ask(null), ask(null)]), [1, 1])
    t.same([await ask(1), await ask(1)], [2, 2])
  },
)
