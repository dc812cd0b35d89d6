/** A goal counts as met only if it was measured and is within its bound. */
import t from 'tap'
import { goals, checkGoals, tableOf, type GoalName, type Measured } from './goals.js'

await t.test('a time stays within its bound, a rate reaches it, a ratio needs both sides', (t) => {
  const cases: readonly [GoalName, Measured | undefined, boolean | null][] = [
    ['change', { value: 12, beside: 2 }, true],
    ['change', { value: 12.1, beside: 2 }, false],
    ['change', { value: Number.NaN, beside: 2 }, null],
    ['change', undefined, null],
    ['commands', { value: 700, beside: 2000 }, true],
    ['commands', { value: 699, beside: 2000 }, false],
    ['commands', { value: 1e6 }, null],
    ['approve', { value: 200, beside: 40 }, true],
    ['approve', { value: 201, beside: 40 }, false],
    ['killed', { value: 80, beside: 1400 }, false],
    ['killed', { value: 40 }, null],
    ['memoryOfHistory', { value: 241, beside: 200 }, false],
  ]
  for (const [name, measured, isMet] of cases) {
    const row = checkGoals({ [name]: measured }).find((each) => each.name === name)
    t.equal(row?.isMet, isMet, `${name} ${JSON.stringify(measured)}`)
  }
  t.end()
})

await t.test('the table has a line for every goal, measured or not', (t) => {
  const memoryOfHistory = { value: 220, beside: 200, entries: 50_000 }
  const lines = tableOf(checkGoals({ commands: { value: 600, beside: 2000 }, memoryOfHistory }))
  t.equal(lines.length, Object.keys(goals).length + 2)
  const rows = lines.map((line) => line.replace(/ +/g, ' '))
  for (const row of [
    '| commands, 64 clients | 600/s | etcd puts: 2,000/s | 0.30 | at least 0.35 | no |',
    '| restart of a follower | | etcd | | at most 1.5 | not measured |',
    '| memory of a node at 50,000 entries | 220 MiB | at 10,000: 200 MiB | 1.10 | at most 1.2 | yes |',
  ]) {
    t.ok(rows.includes(row), row)
  }
  t.end()
})
