import t from 'tap'
import {
  isSameProcess,
  isYounger,
  knownRun,
} from '../../../../src/server/node/transport/one-identity.js'

const run = (id: string, attempt: number, startedMs = 0) => ({ id, attempt, startedMs })

await t.test('one process that dials again is no copy', (t) => {
  t.ok(isSameProcess(run('a', 1), run('a', 2)), 'after a cut of the network')
  t.notOk(isSameProcess(run('a', 1), run('b', 1)))
  t.notOk(isSameProcess(run('a', 2), run('a', 2)), 'a machine that was copied while it ran')
  t.end()
})

await t.test('all listeners find the same one younger, whatever their clocks say', (t) => {
  const elder = { id: 'b', attempt: 1, ageMs: 5000 }
  const younger = { id: 'a', attempt: 1, ageMs: 100 }
  for (const nowMs of [0, 77, 1e9]) {
    const one = knownRun(elder, nowMs)
    const other = knownRun(younger, nowMs + 20)
    t.ok(isYounger(other, one))
    t.notOk(isYounger(one, other), 'also when it comes second')
  }
  t.not(isYounger(run('a', 1), run('b', 1)), isYounger(run('b', 1), run('a', 1)), 'never both')
  t.end()
})
