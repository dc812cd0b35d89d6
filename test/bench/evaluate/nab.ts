/**
 * Evaluates the detector on the Numenta Anomaly Benchmark. Published results use the threshold that is best on the
 * corpus itself. Here each half of the series gets its threshold from the other half, and the optimum is shown
 * separately.
 */
import { usualSettings } from '../../../src/domain/incidents/detection/detector.js'
import { AlarmTrigger, type Persistence } from '../../../src/domain/incidents/detection/verdict.js'
import { Detector, settingsFor } from '../../../src/domain/incidents/index.js'
import { falseAlarms } from './healthy-metrics.js'
import { readSeries, type Series } from './nab-data.js'
import { figuresOf, tableOf, type Figures } from './nab-figures.js'
import { nabScore, profiles, type Detections, type Profile } from './nab-score.js'
import type { Section } from './section.js'

const thresholds = [100, 300, 1000, 3000, 10_000, 30_000, 100_000, 1_000_000]
/** Most of these anomalies last for one sample, which covers five minutes or an hour. */
const eachSample: Persistence = { of: 1, samples: 1 }
const clockRows = 300
/** No series has samples that are closer together than this. */
const slowIntervalMs = 60_000

const captions: Readonly<Record<string, string>> = {
  otherHalf: 'threshold from the other half',
  shipped: `threshold as shipped, once in ${usualSettings.onceIn}`,
  persistent: '3 of 5 samples, as shipped for samples of seconds',
  slow: 'or a very rare one alone, as shipped for samples of minutes',
  slowOtherHalf: 'the same, how rare from the other half',
  optimum: 'optimum on these very series',
  clock: `an alarm every ${clockRows} rows`,
}

/** A series with the rarity of each row, which is computed once and then compared with many thresholds. */
interface RatedSeries extends Series {
  readonly onceIn: readonly number[]
}

export async function evaluateNab(folder: string, healthySamples = 100_000): Promise<Section> {
  const series = readSeries(folder)
  const begin = performance.now()
  const watched = series.map((each) => watch(each, eachSample))
  const rows = series.reduce((sum, { samples }) => sum + samples.length, 0)
  const microsASample = (1000 * (performance.now() - begin)) / rows
  const persistent = series.map((each) => watch(each, usualSettings.persistence))
  const { persistence } = usualSettings
  const across = acrossHalves(watched, detectAt)
  const acrossSlow = acrossHalves(persistent, detectAlone)
  const results: Readonly<Record<string, Figures>> = {
    ...(across === undefined ? {} : { otherHalf: across.all }),
    shipped: figuresOf([detectAt(usualSettings.onceIn, watched)]),
    persistent: figuresOf([
      persistent.map((each) => detectionsOf(each, { onceIn: usualSettings.onceIn, persistence })),
    ]),
    slow: figuresOf([detectAlone(settingsFor(slowIntervalMs).aloneOnceIn, persistent)]),
    ...(acrossSlow === undefined ? {} : { slowOtherHalf: acrossSlow.all }),
    optimum: figuresOf(
      profiles.map((profile) => detectAt(best(watched, profile, detectAt), watched)),
    ),
    clock: figuresOf([watched.map(clock)]),
  }
  const groups = [...new Set(series.map(({ group }) => group))]
  const byGroup = Object.fromEntries(
    groups.map((group) => [
      group,
      figuresOf([
        detectAt(
          usualSettings.onceIn,
          watched.filter((each) => each.group === group),
        ),
      ]),
    ]),
  )
  const healthy = falseAlarms(healthySamples)
  return {
    title: 'nab: anomalies in measurements',
    protocol: [
      `${series.length} series, ${rows} rows, one row at a time; nothing is known of the rows to come, not even their range.`,
      'Scored as published (Lavin and Ahmad, ICMLA 2015): 100 is perfect, 0 is silence; the first 15 %, at most 750 rows, are not judged.',
      `Thresholds tried: once in ${thresholds.join(', ')}. The halves are whole groups. Any suspicious sample alerts, unless said otherwise; then ${usualSettings.refractory} rows are quiet.`,
      'The labelled moment is in the middle of its window: half of a window is the usual time to detection.',
      'Published figures for the whole corpus have their threshold from the corpus itself, and some the range of each file.',
    ],
    tables: [
      { caption: 'scores', ...tableOf('alerts', renamed(results, captions)) },
      ...(across === undefined
        ? []
        : [
            { caption: 'by half, threshold from the other one', ...tableOf('half', across.halves) },
          ]),
      { caption: 'by group, threshold as shipped', ...tableOf('group', byGroup) },
      {
        caption: `made-up healthy signals: alerts per 10,000 samples, settings as shipped`,
        columns: ['signal', 'samples', 'any sample alerts', '3 of 5', 'or one alone'],
        rows: healthy.map(({ signal, samples, each, persistent, slow }) => [
          signal,
          String(samples),
          each,
          persistent,
          slow,
        ]),
        digits: 2,
      },
      {
        caption: 'time',
        columns: ['', 'microseconds a sample'],
        rows: [['detector', microsASample]],
        digits: 1,
      },
    ],
    json: {
      results: plain(results),
      halves: plain(across?.halves ?? {}),
      groups: plain(byGroup),
      healthy: healthy.map((each) => ({ ...each })),
      microsASample,
    },
  }
}

function watch(series: Series, persistence: Persistence): RatedSeries {
  // With an infinite threshold nothing alerts, so the detector reports the rarest aspect of each row.
  const detector = new Detector({
    ...usualSettings,
    persistence,
    onceIn: Number.POSITIVE_INFINITY,
  })
  const onceIn = series.samples.map((sample) => {
    const { why } = detector.next(sample)
    return why.kind === 'unlike' ? why.onceIn : 1
  })
  return { ...series, onceIn }
}

interface Rule {
  readonly onceIn: number
  readonly aloneOnceIn?: number
  readonly persistence: Persistence
}

function detectionsOf(
  { samples, windows, onceIn: rarities }: RatedSeries,
  { onceIn, aloneOnceIn = Infinity, persistence }: Rule,
): Detections {
  const alarm = new AlarmTrigger({ persistence, refractory: usualSettings.refractory })
  const alerts = rarities.flatMap((each, row) =>
    alarm.next(row, each >= onceIn, each >= aloneOnceIn).alert ? [row] : [],
  )
  return { rows: samples.length, windows, alerts }
}

type Detect = (threshold: number, some: readonly RatedSeries[]) => readonly Detections[]

const detectAt: Detect = (onceIn, some) =>
  some.map((each) => detectionsOf(each, { onceIn, persistence: eachSample }))

const detectAlone: Detect = (aloneOnceIn, some) => {
  const { onceIn, persistence } = usualSettings
  return some.map((each) => detectionsOf(each, { onceIn, aloneOnceIn, persistence }))
}

function best(some: readonly RatedSeries[], profile: Profile, detect: Detect): number {
  const scores = thresholds.map((onceIn) => nabScore(detect(onceIn, some), profile))
  return thresholds[scores.indexOf(Math.max(...scores))]!
}

/**
 * Scores each half with the threshold that is best on the other half. Each profile has its own threshold, as published.
 */
function acrossHalves(series: readonly RatedSeries[], detect: Detect) {
  const [one, other] = halves(series)
  // If only one group has anomalies, there is no other half to learn a threshold from.
  if (!other.some(({ windows }) => windows.length > 0)) return undefined
  const detectedWith = (known: readonly RatedSeries[], unseen: readonly RatedSeries[]) =>
    profiles.map((profile) => detect(best(known, profile, detect), unseen))
  const first = detectedWith(other, one)
  const second = detectedWith(one, other)
  const named = (half: readonly RatedSeries[]): string =>
    [...new Set(half.map(({ group }) => group))].join(', ')
  return {
    all: figuresOf(profiles.map((_, at) => [...first[at]!, ...second[at]!])),
    halves: { [named(one)]: figuresOf(first), [named(other)]: figuresOf(second) },
  }
}

/** A baseline that alerts at fixed intervals and ignores the data. */
function clock({ samples, windows }: Series): Detections {
  const alerts = samples.flatMap((_, row) => (row % clockRows === 0 ? [row] : []))
  return { rows: samples.length, windows, alerts }
}

/** Splits the series by whole groups. Each group, largest first, goes to the half that has fewer windows. */
function halves(
  series: readonly RatedSeries[],
): readonly [readonly RatedSeries[], readonly RatedSeries[]] {
  const windowsOf = (some: readonly RatedSeries[]): number =>
    some.reduce((sum, { windows }) => sum + windows.length, 0)
  const groups = [...new Set(series.map(({ group }) => group))]
    .map((group) => series.filter((each) => each.group === group))
    .sort((a, b) => windowsOf(b) - windowsOf(a))
  const one: RatedSeries[] = []
  const other: RatedSeries[] = []
  for (const group of groups) (windowsOf(one) <= windowsOf(other) ? one : other).push(...group)
  return [one, other]
}

const renamed = (
  results: Readonly<Record<string, Figures>>,
  names: Readonly<Record<string, string>>,
): Readonly<Record<string, Figures>> =>
  Object.fromEntries(Object.entries(results).map(([id, each]) => [names[id] ?? id, each]))

const plain = (results: Readonly<Record<string, Figures>>) =>
  Object.fromEntries(Object.entries(results).map(([name, each]) => [name, { ...each }]))
