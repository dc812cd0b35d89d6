import t from 'tap'
import { SymptomRecord } from '../../../src/domain/incidents/index.js'
import type { NodeFinding } from '../../../src/domain/incidents/node-health.js'

const disk = (excess: number): NodeFinding => ({
  symptom: 'slow-disk',
  excess,
  why: `${excess} times`,
})

function after(excesses: readonly number[]): SymptomRecord {
  const record = new SymptomRecord('a', 0)
  for (const [at, excess] of excesses.entries()) record.examined([disk(excess)], 1_000 * (at + 1))
  return record
}
const times = (count: number, excess: number): number[] =>
  Array.from({ length: count }, () => excess)

await t.test('a symptom has to stand for three examinations', (t) => {
  t.same(after(times(2, 5)).health.symptoms, [])
  t.same(after([5, 5, 0.2, 5, 5]).health.symptoms, [], 'in a row')
  t.same(after(times(3, 4)).health, {
    node: 'a',
    score: 0.8,
    symptoms: ['slow-disk'],
    since: 3_000,
    why: '4 times',
  })
  t.end()
})

await t.test('it is forgotten when it is clearly gone for ten', (t) => {
  const unhealthy = times(3, 2)
  t.same(after([...unhealthy, ...times(9, 0.1)]).health.symptoms, ['slow-disk'])
  t.same(after([...unhealthy, ...times(30, 0.9)]).health.symptoms, ['slow-disk'], 'just below it')
  t.equal(
    after([...unhealthy, ...times(9, 0.1)]).health.why,
    '2 times',
    'what was wrong stays said',
  )
  t.match(after([...unhealthy, ...times(10, 0.1)]).health, {
    score: 0,
    symptoms: [],
    since: 13_000,
  })
  t.end()
})

await t.test('what is not measured any more speaks for health', (t) => {
  const record = after(times(3, 2))
  for (let at = 0; at < 10; at += 1) record.examined([], 10_000 + at)
  t.same(record.health.symptoms, [])
  t.end()
})

await t.test('several are sorted, and the worst gives the score', (t) => {
  const record = new SymptomRecord('a', 0)
  const paused = { symptom: 'paused', excess: 9, why: 'it stands still' } as const
  for (let at = 0; at < 3; at += 1) record.examined([disk(1), paused], at)
  t.match(record.health, {
    score: 0.9,
    symptoms: ['paused', 'slow-disk'],
    why: 'it stands still; 1 times',
  })
  t.end()
})
