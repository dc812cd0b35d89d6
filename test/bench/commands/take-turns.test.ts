// @integration
/** The order in which the benchmark of commands runs its steps. */
import t from 'tap'
import { takeTurns } from './take-turns.js'

async function* steps(names: string, ended: string[] = []): AsyncGenerator<string, void> {
  try {
    for (const name of names) {
      yield await (name === '!' ? Promise.reject(new Error('failed')) : Promise.resolve(name))
    }
  } finally {
    ended.push(names)
  }
}

async function orderOf(sources: readonly AsyncGenerator<string, void>[]): Promise<string> {
  const order: string[] = []
  for await (const [at, name] of takeTurns(sources)) order.push(`${name}${at}`)
  return order.join(' ')
}

await t.test(
  'every build takes each step before the next, and each goes first in turn',
  async (t) => {
    const order = await orderOf([steps('abc'), steps('abc'), steps('abc')])
    t.equal(order, 'a0 a1 a2 b1 b2 b0 c2 c0 c1')
  },
)

await t.test('when one build fails, the others clean up', async (t) => {
  const ended: string[] = []
  await t.rejects(orderOf([steps('ab', ended), steps('a!', ended)]), { message: 'failed' })
  t.same(ended, ['a!', 'ab'])
})
