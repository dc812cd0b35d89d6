/** The table of goals says "met" only of what was measured and is within its bound. */
import t from 'tap'
import { goals, judge, tableOf, type GoalName, type Measured } from './goals.js'

await t.test('a time stays within its bound, a rate reaches it, a ratio needs both sides', (t) => {
  const cases: readonly [GoalName, Measured | undefined, boolean | null][] = [
    ['change', { value: 10 }, true],
    ['change', { value: 10.1 }, false],
    ['change', { value: Number.NaN }, null],
    ['change', undefined, null],
    ['changes', { value: 500 }, true],
    ['changes', { value: 499 }, false],
    ['commands', { value: 1000, beside: 2000 }, true],
    ['commands', { value: 999, beside: 2000 }, false],
    ['commands', { value: 1e6 }, null],
    ['approve', { value: 120, beside: 40 }, true],
    ['approve', { value: 121, beside: 40 }, false],
    ['killed', { value: 60, beside: 1400 }, false],
    ['killed', { value: 40 }, true],
  ]
  for (const [name, measured, isMet] of cases) {
    const row = judge({ [name]: measured }).find((each) => each.name === name)
    t.equal(row?.isMet, isMet, `${name} ${JSON.stringify(measured)}`)
  }
  t.end()
})

await t.test('the table has a line for every goal, measured or not', (t) => {
  const lines = tableOf(judge({ commands: { value: 900, beside: 2000 } }))
  t.equal(lines.length, Object.keys(goals).length + 1)
  const lineOf = (name: GoalName) => lines.find((line) => line.startsWith(goals[name].what))
  t.match(lineOf('commands'), /900\/s +etcd 2,000\/s +0\.45 +>= 0\.5 x {2}MISSED$/)
  t.match(lineOf('up'), /<= 2,000 ms {2}not measured$/)
  t.end()
})
