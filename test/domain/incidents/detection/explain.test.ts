import t from 'tap'
import { ThresholdDetector } from '../../../../src/domain/incidents/detection/detector.js'
import {
  Detector,
  explain,
  sparkline,
  type DetectorVerdict,
} from '../../../../src/domain/incidents/index.js'
import { intervalMs, noise, samplesOf } from '../metrics.js'

await t.test('an alert in words and as a picture', async (t) => {
  const draw = noise(1)
  const samples = samplesOf(1030, (at) => 50 + draw() + (at < 1000 ? 0 : 40))
  const detector = new Detector()
  const alert = samples.map((sample) => detector.next(sample)).find((verdict) => verdict.alert)
  if (alert === undefined) throw new Error('There is no alert.')
  t.equal(alert.at, 1002 * intervalMs)
  t.match(
    explain(alert, 'ms'),
    /^the value is [89]\d(\.\d)? ms, the closest seen before is 5\d(\.\d)? ms \(\d\d times the usual noise away, expected once in more than a million samples\); 3 recent samples are bad$/,
  )
  const [course = '', mark = ''] = sparkline(samples.slice(970), alert.at).split('\n')
  t.match(course, /^[▁▂]{30}[▇█]{30} {2}4\d(\.\d)? to \d\d(\.\d)?$/)
  t.equal(mark, `${' '.repeat(32)}▲`)
})

await t.test('every kind of verdict has words', async (t) => {
  const told = (why: DetectorVerdict['why'], suspicious = 1): string =>
    explain({ at: 0, alert: true, suspicious, since: 0, why })
  t.equal(told({ kind: 'usual' }), 'as usual')
  t.equal(told({ kind: 'missing' }), 'there is no sample')
  t.equal(
    told({ kind: 'beyond', seen: 7.25, threshold: 5 }, 2),
    'the value is 7.25, the threshold is 5; 2 recent samples are bad',
  )
  t.equal(
    told({ kind: 'unlike', aspect: 'shift', seen: 5, nearest: 1, deviations: 4.04, onceIn: 2345 }),
    'the shift of the mean within 12 samples is 5, the closest seen before is 1 (4 times the usual noise away, expected once in 2,000 samples); 1 recent sample is bad',
  )
  t.match(
    told({ kind: 'unlike', aspect: 'value', seen: 8, nearest: 7, deviations: null, onceIn: 1e9 }),
    /the metric was constant until now/,
  )
})

await t.test('many samples in few columns: no spike is lost, gaps are seen', async (t) => {
  const samples = samplesOf(100, (at) => (at === 57 ? 9 : at >= 90 ? Number.NaN : 1))
  t.equal(sparkline(samples, 57 * intervalMs, 10), `▁▁▁▁▁█▁▁▁   1 to 9\n     ▲`)
  t.equal(sparkline(samples.slice(95), 97 * intervalMs), `${' '.repeat(5)}  no sample\n  ▲`)
  t.equal(
    sparkline(
      samplesOf(3, () => 4),
      0,
    ),
    '▁▁▁  4 to 4\n▲',
  )
})

await t.test('a threshold that people have signed', async (t) => {
  const watch = (direction: 'up' | 'down' | 'either', values: readonly number[]) => {
    const detector = new ThresholdDetector({
      threshold: { milli: 2500, of: 2, samples: 3 },
      direction,
      refractory: 2,
      missingIsBad: false,
    })
    return samplesOf(values.length, (at) => values[at]!)
      .map((sample) => detector.next(sample))
      .flatMap(({ alert }, at) => (alert ? [at] : []))
  }
  t.same(watch('up', [2.5, 3, 1, 1, 3, 1, 3, 3, 3, 3, 3]), [6, 9])
  t.same(watch('down', [3, 2, 2]), [2])
  t.same(watch('either', [-3, -3]), [1])
  t.same(watch('up', [3, Number.NaN, 3]), [2])
  t.same(watch('up', [3, Number.NaN, Number.NaN, 3]), [])
})
