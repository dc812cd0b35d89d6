import t from 'tap'
import {
  errorsAgainstOthers,
  errorsAgainstUsual,
} from '../../../../src/domain/rollouts/requests/evidence.js'
import { noTraffic, trafficBetween } from '../../../../src/domain/rollouts/requests/traffic.js'
import { SequentialTest } from '../../../../src/domain/rollouts/index.js'
import { SeededRandom } from '../../../support/random.js'

function after(...evidence: readonly number[]): SequentialTest {
  const test = new SequentialTest()
  for (const one of evidence) test.add(one)
  return test
}

await t.test('no two intervals decide alone, and three can', async (t) => {
  t.notOk(after(Infinity, Infinity).isSure)
  t.ok(after(Infinity, Infinity).isDoubtful)
  t.ok(after(12, 12, 12).isSure)
})

await t.test('harm shows after a long calm, and its end after a long harm', async (t) => {
  const times = (count: number, evidence: number): number[] => Array<number>(count).fill(evidence)
  t.ok(after(...times(90, 0.3), ...times(6, 12)).isSure)
  t.notOk(after(...times(90, 12), ...times(3, 0.3)).isSure)
})

await t.test('fair evidence rarely makes it sure, however long it looks', async (t) => {
  const random = new SeededRandom(1)
  let sure = 0
  for (let run = 0; run < 5000; run++) {
    const test = new SequentialTest()
    for (let look = 0; look < 200 && !test.isSure; look++) test.add(random.chance(0.5) ? 1.8 : 0.2)
    sure += Number(test.isSure)
  }
  t.ok(sure > 0 && sure <= 50, `${sure} of 5000`)
})

await t.test('the evidence has a mean of at most 1, up to twice the usual errors', async (t) => {
  const meanOf = (expected: number, evidenceOf: (errors: number) => number): number => {
    let sum = 0
    for (let errors = 0, chance = Math.exp(-expected); errors < 150; chance *= expected / ++errors)
      sum += chance * evidenceOf(errors)
    return sum
  }
  for (const times of [0.5, 1, 2]) {
    for (const usual of [0.01, 0.1, 0.5]) {
      t.ok(meanOf(times * usual, (errors) => errorsAgainstUsual(errors, usual)) < 1.000001)
      const mean = meanOf(times * usual, (own) =>
        meanOf(9 * usual, (others) =>
          errorsAgainstOthers(
            { ...noTraffic, requests: 1000, errors: own },
            { ...noTraffic, requests: 9000, errors: others },
          ),
        ),
      )
      t.ok(mean < 1.000001, `${times} times ${usual}: ${mean}`)
    }
  }
})

await t.test('counts that cannot be of one run give no interval', async (t) => {
  const before = { requests: 10, errors: 2, timed: 10, doublings: 20 }
  t.strictSame(trafficBetween(before, { requests: 15, errors: 3, timed: 15, doublings: 21 }), {
    requests: 5,
    errors: 1,
    timed: 5,
    doublings: 1,
  })
  for (const fields of [{ requests: 9 }, { errors: 1 }, { errors: 3 }, { doublings: 21 }])
    t.equal(trafficBetween(before, { ...before, ...fields }), undefined, JSON.stringify(fields))
})
