import t from 'tap'
import { calibrate, RiskLearner } from '../../../../src/domain/risk/models/learner.js'
import { LinearModel, type Example } from '../../../../src/domain/risk/models/linear-model.js'
import { modelDigest } from '../../../../src/domain/risk/models/assess-change.js'
import { sigmoid } from '../../../../src/domain/risk/models/portable-math.js'
import { integers, plantedExamples } from '../planted.js'

const examples = plantedExamples(800)
const unseen = plantedExamples(800, 11)

function learned(): LinearModel {
  const model = LinearModel.blank(3)
  for (const example of examples) {
    model.observe(example.features)
    model.learn(example)
  }
  return model
}

await t.test('the same examples give the same model to the last bit, on every machine', (t) => {
  const digest = modelDigest(learned().state())
  t.equal(modelDigest(learned().state()), digest)
  // Written down once: another build of V8 must come to the same bytes.
  t.equal(digest.slice(0, 16), '36ff1e29d3207b86')
  t.end()
})

await t.test('what the features contribute, and what holds for all, is the whole score', (t) => {
  const model = learned()
  const rests = unseen.slice(0, 50).map(({ features }) => {
    const { logOdds, contributions } = model.opinion(features)
    return logOdds - contributions.reduce((sum, part) => sum + part, 0)
  })
  t.ok(Math.max(...rests) - Math.min(...rests) < 1e-9)
  t.end()
})

await t.test('a stopped linear model goes on as if it had not stopped', (t) => {
  const whole = LinearModel.blank(3)
  let parts = LinearModel.blank(3)
  for (const example of examples.slice(0, 100)) {
    for (const model of [whole, parts]) {
      model.observe(example.features)
      model.learn(example)
    }
    parts = new LinearModel(parts.state())
  }
  t.same(parts.state(), whole.state())
  t.end()
})

await t.test('calibration finds by how much a model exaggerates', (t) => {
  const draw = integers(5, 1_000_000)
  const estimates = Array.from({ length: 4000 }, () => {
    const logOdds = draw.next().value / 100_000 - 5
    return { logOdds, bad: draw.next().value < 1_000_000 * sigmoid(0.5 * logOdds - 1) }
  })
  const { slope, offset } = calibrate(estimates)
  t.ok(Math.abs(slope - 0.5) < 0.05 && Math.abs(offset + 1) < 0.1, `${slope}, ${offset}`)
  const allGood = calibrate(estimates.map(({ logOdds }) => ({ logOdds: logOdds - 8, bad: true })))
  t.ok(Number.isFinite(allGood.slope) && Number.isFinite(allGood.offset))
  t.end()
})

await t.test('the learner knows no label before it is ripe', (t) => {
  const delay = 100
  const chancesWith = (labelOf: (example: Example, at: number) => boolean): number[] => {
    const learner = new RiskLearner(LinearModel.blank(3).state())
    return examples.slice(0, 300).map((example, at) => {
      const estimate = learner.estimate(example.features, at)
      learner.expect(estimate, { ...example, bad: labelOf(example, at) }, at + delay)
      return estimate.chance
    })
  }
  const told = chancesWith(({ bad }) => bad)
  const lied = chancesWith(({ bad }, at) => (at < 150 ? bad : !bad))
  // The first lie is ripe for the change that comes `delay` after it.
  t.same(lied.slice(0, 150 + delay), told.slice(0, 150 + delay))
  t.notSame(lied.slice(150 + delay), told.slice(150 + delay))
  t.end()
})
