/** When a unit may restart, given what the leader says of the others. */
import t from 'tap'
import { awaitTurn } from '../../../src/daemons/exec/turns.js'
import type { Adoption, Straggler } from '../../../src/incidents/index.js'

/** In an answer, a small letter is a pending unit and a capital a failing one. A space separates changes. The last answer repeats. */
async function questionsOf(
  unit: string,
  units: number,
  ...answers: readonly string[]
): Promise<number> {
  let asked = 0
  const adoptionOf = (names: string, at: number): Adoption => {
    const stragglers = Array.from(names, (name): Straggler => {
      // `z` stands for `a` before its latest report has arrived.
      if (name === 'z')
        return { unit: 'a', person: 'shop', state: 'pending', revision: 7, since: 0 }
      const state = name < 'a' ? 'failing' : 'pending'
      return { unit: name, person: 'shop', state, revision: name < 'a' ? 9 : 8, since: 0 }
    })
    const pending = stragglers.filter(({ state }) => state === 'pending').length
    const counts = { units, reached: units, applied: 0, failed: 0, states: { pending } }
    return { ...counts, changeId: `${at}`, of: 'change', stragglers, isComplete: false }
  }
  const adoptions = (): Promise<readonly Adoption[]> =>
    Promise.resolve((answers[asked++] ?? answers.at(-1) ?? '').split(' ').map(adoptionOf))
  const { signal } = new AbortController()
  await awaitTurn(
    { unit, revision: 9, running: 8, adoptions, startMs: 1000, stopMs: 0, signal },
    () => Promise.resolve(),
  )
  return asked
}

t.equal(await questionsOf('a', 2, 'ab'), 1, 'the first goes at once')
t.equal(await questionsOf('b', 2, 'ab', 'ab', 'b'), 3, 'the second waits until it is back')
t.equal(await questionsOf('c', 8, 'abcd', 'bcd'), 2, 'a quarter goes together')
t.equal(await questionsOf('b', 2, 'ab', 'Ab', 'b'), 3, 'a failed unit keeps its turn')
t.equal(await questionsOf('b', 2, 'ab'), 10, 'a queue that stands still holds nobody for ever')
t.equal(await questionsOf('a', 4, 'c a', 'c a', ' a'), 3, 'overlapping changes share one queue')
t.equal(await questionsOf('b', 8, 'a ab'), 1, 'a unit that lacks both counts once')
t.equal(await questionsOf('a', 4, 'zb zb', 'b ba', ' a'), 3, 'a turn is not used twice')
