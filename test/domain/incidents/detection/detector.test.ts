// @integration
import {
  usualSettings,
  type DetectorSettings,
} from '../../../../src/domain/incidents/detection/detector.js'
import { casesOf } from '../../../support/property-seed.js'
import fc from 'fast-check'
import t from 'tap'
import {
  Detector,
  settingsFor,
  type Sample,
  type DetectorVerdict,
} from '../../../../src/domain/incidents/index.js'
import { intervalMs, noise, samplesOf } from '../metrics.js'

const eachSample: DetectorSettings = { ...usualSettings, persistence: { of: 1, samples: 1 } }

const twoOfThree: DetectorSettings = { ...usualSettings, persistence: { of: 2, samples: 3 } }

function watch(samples: readonly Sample[], settings = usualSettings): readonly DetectorVerdict[] {
  const detector = new Detector(settings)
  return samples.map((sample) => detector.next(sample))
}

const alertsOf = (verdicts: readonly DetectorVerdict[]): readonly number[] =>
  verdicts.flatMap(({ alert }, at) => (alert ? [at] : []))

/** A busy noon and a quiet night, 288 samples apart. */
const begin = 2000
function season(seed: number, fault: (value: number, after: number) => number) {
  const draw = noise(seed)
  return samplesOf(begin + 288, (at) => {
    const usual = 50 + 10 * Math.sin((2 * Math.PI * at) / 288) + draw()
    return at < begin ? usual : fault(usual, at - begin)
  })
}

const faults: Readonly<
  Record<string, { fault: (value: number, after: number) => number; within: number }>
> = {
  'a step out of all that was': { fault: (value) => value + 25, within: 5 },
  'a step down': { fault: (value) => value - 25, within: 5 },
  'a drift': { fault: (value, after) => value + after / 5, within: 200 },
  'more noise': { fault: (value, after) => value + (after % 2 === 0 ? 6 : -6), within: 12 },
  'every third sample wrong': {
    fault: (value, after) => (after % 3 === 0 ? value + 60 : value),
    within: 12,
  },
}

for (const [name, { fault, within }] of Object.entries(faults)) {
  await t.test(`${name} is noticed, and nothing before it`, async (t) => {
    for (const seed of [1, 2, 3]) {
      const [first] = alertsOf(watch(season(seed, fault)))
      t.ok(first !== undefined && first >= begin && first <= begin + within, String(first))
    }
  })
}

await t.test('one sample alone is enough only where the next one is minutes away', async (t) => {
  const spike = season(5, (value, after) => (after === 20 ? value + 60 : value))
  t.same(alertsOf(watch(spike, settingsFor(5000))), [])
  t.same(alertsOf(watch(spike, settingsFor(300_000))), [begin + 20])
})

await t.test('a jump within the usual range is told as a shift', async (t) => {
  // At this time of the day the metric is in the middle of its range.
  const verdicts = watch(season(4, (value) => value + 10))
  const alert = verdicts.find((verdict) => verdict.alert)
  t.ok(alert !== undefined && alert.at <= (begin + 12) * intervalMs)
  t.match(alert?.why, { kind: 'unlike', aspect: 'shift' })
})

await t.test('one wild sample is suspicious, but alone no reason for an alert', async (t) => {
  const samples = season(5, (value, after) => (after === 0 ? value + 60 : value))
  const verdicts = watch(samples)
  t.match(verdicts[begin], { suspicious: 1, since: begin * intervalMs, alert: false })
  t.match(verdicts[begin]?.why, { kind: 'unlike', aspect: 'value' })
  t.same(alertsOf(verdicts), [])
  t.same(alertsOf(watch(samples, eachSample)), [begin])
})

await t.test('an alert explains itself', async (t) => {
  const verdicts = watch(season(6, (value) => value + 100))
  const alert = verdicts.find((verdict) => verdict.alert)
  t.match(alert, { at: (begin + 2) * intervalMs, suspicious: 3, since: begin * intervalMs })
  if (alert?.why.kind !== 'unlike') throw new Error('The alert has no numbers.')
  const { seen, nearest, deviations, onceIn } = alert.why
  t.ok(seen > 140 && nearest < 65 && nearest > 55)
  t.ok(deviations !== null && deviations > 50 && onceIn >= usualSettings.onceIn)
})

await t.test('after an alert there is silence, then the next one may come', async (t) => {
  const climbing = season(7, (value, after) => value + 100 * (1 + Math.floor(after / 20)))
  const alerts = alertsOf(watch(climbing))
  t.ok(alerts.length > 1)
  for (const [at, alert] of alerts.slice(1).entries()) {
    t.ok(alert - alerts[at]! > usualSettings.refractory)
  }
})

await t.test('only the bad direction counts', async (t) => {
  const up = season(8, (value) => value + 100)
  const down = season(8, (value) => value - 100)
  const count = (samples: readonly Sample[], direction: 'up' | 'down'): number =>
    alertsOf(watch(samples, { ...usualSettings, direction })).length
  t.ok(count(up, 'up') > 0 && count(down, 'down') > 0)
  t.equal(count(up, 'down') + count(down, 'up'), 0)
})

await t.test('missing samples are nothing, or as bad as wrong ones', async (t) => {
  const silent = season(9, () => Number.NaN)
  t.same(alertsOf(watch(silent)), [])
  const verdicts = watch(silent, { ...usualSettings, missingIsBad: true })
  t.equal(alertsOf(verdicts)[0], begin + 2)
  t.match(verdicts[begin + 2], { why: { kind: 'missing' }, suspicious: 3 })
  // A gap alone is no reason to find the rest strange.
  const gap = season(9, (value, after) => (after < 30 ? Number.NaN : value))
  t.same(alertsOf(watch(gap)), [])
})

await t.test('a signal that never moved: the first move is told, without a unit', async (t) => {
  const verdicts = watch(samplesOf(500, (at) => (at < 400 ? 7 : 8)))
  t.same(alertsOf(verdicts), [402])
  t.match(verdicts[400]?.why, { kind: 'unlike', seen: 8, nearest: 7, deviations: null })
})

await t.test('it says while it learns', async (t) => {
  const detector = new Detector()
  const draw = noise(10)
  t.ok(detector.learning)
  for (const sample of samplesOf(200, draw)) detector.next(sample)
  t.notOk(detector.learning)
})

await t.test('healthy noise raises no alert in 10,000 windows of five samples', async (t) => {
  const draw = noise(11)
  const detector = new Detector()
  for (const sample of samplesOf(1000, draw)) detector.next(sample)
  const alerts = samplesOf(50_000, draw).filter((sample) => detector.next(sample).alert)
  t.equal(alerts.length, 0)
})

/** Values that hold surprises: levels, repetitions, wild ones and gaps. */
const history = fc
  .array(
    fc.record({
      level: fc.integer({ min: -50, max: 50 }),
      spread: fc.integer({ min: 0, max: 5 }),
      length: fc.integer({ min: 1, max: 120 }),
    }),
    { minLength: 1, maxLength: 8 },
  )
  .map((parts) => {
    const draw = noise(parts.length)
    const values = parts.flatMap(({ level, spread, length }) =>
      Array.from({ length }, (_, at) => (at % 50 === 49 ? Number.NaN : level + spread * draw())),
    )
    return samplesOf(values.length, (at) => values[at]!)
  })

await t.test('what comes later changes no verdict', async () => {
  fc.assert(
    fc.property(history, fc.nat(), (samples, somewhere) => {
      const begin = samples.slice(0, somewhere % samples.length)
      const verdicts = watch(samples, eachSample).slice(0, begin.length)
      return JSON.stringify(verdicts) === JSON.stringify(watch(begin, eachSample))
    }),
    { numRuns: casesOf(60) },
  )
})

await t.test('a detector that was saved and restored goes on as if nothing had been', async () => {
  fc.assert(
    fc.property(history, fc.nat(), (samples, somewhere) => {
      const at = somewhere % samples.length
      const detector = new Detector(twoOfThree)
      for (const sample of samples.slice(0, at)) detector.next(sample)
      const saved = JSON.stringify(detector.state())
      const restored = new Detector(twoOfThree, JSON.parse(saved) as ReturnType<Detector['state']>)
      const rest = samples.slice(at)
      const [a, b] = [detector, restored].map((each) =>
        JSON.stringify(rest.map((sample) => each.next(sample))),
      )
      return a === b && JSON.stringify(detector.state()) === JSON.stringify(restored.state())
    }),
    { numRuns: casesOf(60) },
  )
})

await t.test('a restart in the midst of it delays no alert', async (t) => {
  const samples = season(13, (value) => value + 100)
  const before = new Detector()
  for (const sample of samples.slice(0, begin + 2)) before.next(sample)
  const after = new Detector(usualSettings, before.state())
  t.match(after.next(samples[begin + 2]!), { alert: true, suspicious: 3 })
})

await t.test('the unit of a signal does not matter', async () => {
  fc.assert(
    fc.property(history, fc.integer({ min: -20, max: 20 }), (samples, exponent) => {
      // A power of two changes no digit, so that the comparison can be exact.
      const scaled = samples.map(({ at, value }) => ({ at, value: value * 2 ** exponent }))
      const told = (each: readonly Sample[]): string =>
        JSON.stringify(
          watch(each, eachSample).map(({ alert, why }) => [
            alert,
            why.kind === 'unlike' ? [why.aspect, why.deviations, why.onceIn] : why.kind,
          ]),
        )
      return told(samples) === told(scaled)
    }),
    { numRuns: casesOf(60) },
  )
})

await t.test('the state stays small', async (t) => {
  const draw = noise(12)
  const detector = new Detector()
  for (const sample of samplesOf(10_000, draw)) detector.next(sample)
  t.ok(JSON.stringify(detector.state()).length < 40_000)
})
