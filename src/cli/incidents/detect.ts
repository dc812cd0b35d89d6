import { Option, type Command } from 'commander'
import { upperMedianOf } from '../../base/numbers.js'
import {
  compareSides,
  Detector,
  explain,
  settingsFor,
  sparkline,
  type SidesComparison,
  type Direction,
  type Sample,
  type DetectorVerdict,
} from '../../domain/incidents/index.js'
import type { OpenSession } from '../command-module.js'
import { readSamples } from '../../domain/formats/index.js'
import { escapeLine } from '../terminal-text.js'

interface Options {
  readonly direction: Direction
  readonly unit?: string
  readonly any?: true
  readonly beside?: string
  readonly series?: string
}

/** Samples plotted around an alert: enough to show the baseline. */
const samplesBefore = 45
const samplesAfter = 15

export function define(command: Command, open: OpenSession): void {
  command
    .argument('<file>', 'measurements of one metric: time,value, or an export in CSV or JSON')
    .addOption(
      new Option('--direction <way>', 'which direction is bad')
        .choices(['up', 'down', 'either'])
        .default('either'),
    )
    .option('--unit <name>', 'the unit of the values; only a label in the output')
    .option('--series <name>', 'the column or series to use, if the file has several')
    .option('--any', 'alert on every suspicious sample')
    .option('--beside <file>', 'compare with the same metric from replicas without the change')
    .addHelpText('after', remarks)
    .action(async (file: string, options: Options) => {
      const { output, resolve } = open()
      const samples = await readSamples(resolve(file), options.series)
      const detector = new Detector({
        ...settingsFor(intervalOf(samples)),
        direction: options.direction,
        ...(options.any !== undefined && { persistence: { of: 1, samples: 1 } }),
      })
      const alerts = samples
        .map((sample) => detector.next(sample))
        .flatMap((verdict, at) => (verdict.alert ? [{ verdict, at }] : []))
      const comparison =
        options.beside === undefined
          ? null
          : compareSides(options.direction, {
              with: valuesOf(samples),
              without: valuesOf(await readSamples(resolve(options.beside), options.series)),
            })
      const unit = escapeLine(options.unit ?? '')
      const result = {
        file,
        samples: samples.length,
        learning: detector.learning,
        alerts: alerts.map(({ verdict }) => ({
          time: new Date(verdict.at).toISOString(),
          sentence: explain(verdict, unit),
          why: verdict.why,
        })),
        comparison:
          comparison === null
            ? null
            : { verdict: comparison.verdict, shift: comparison.shift, p: comparison.p },
      }
      const missing = samples.filter(({ value }) => Number.isNaN(value)).length
      output.result(result, () => [
        `${escapeLine(file)}: ${samples.length} samples, ${alerts.length === 1 ? '1 alert' : `${alerts.length} alerts`}`,
        missing > 0 && `${missing} of them have no value.`,
        detector.learning && 'Too few samples: the detector needs 150 to learn a metric.',
        alerts.flatMap(({ verdict, at }) => linesOf(verdict, at, samples, unit)),
        comparison !== null && comparisonLine(comparison, unit),
      ])
    })
}

const remarks = `
Shows when and why a node would have raised an alert for this metric. Try it on a past incident and on a quiet
month. Works offline.`

function linesOf(
  verdict: DetectorVerdict,
  at: number,
  samples: readonly Sample[],
  unit: string,
): readonly string[] {
  const around = samples.slice(Math.max(0, at - samplesBefore), at + samplesAfter)
  return [
    '',
    `${new Date(verdict.at).toISOString()}  ${explain(verdict, unit)}`,
    ...sparkline(around, verdict.at)
      .split('\n')
      .map((line) => `  ${line}`),
  ]
}

/** Returns the median interval, because some samples may be missing. */
function intervalOf(samples: readonly Sample[]): number {
  const steps = samples.slice(1).map(({ at }, before) => at - (samples[before]?.at ?? at))
  return upperMedianOf(steps) ?? 0
}

const valuesOf = (samples: readonly Sample[]): readonly number[] =>
  samples.map(({ value }) => value)

function comparisonLine({ verdict, shift, p, counted }: SidesComparison, unit: string): string {
  const sides = `${counted.with} samples with the change, ${counted.without} without`
  if (verdict === 'no data') return `\ncomparison: too few samples (${sides})`
  const typical = `${shift > 0 ? '+' : ''}${Number(shift.toPrecision(3))}${unit === '' ? '' : ` ${unit}`}`
  return `\ncomparison: ${verdict}, typically ${typical} (p = ${p.toPrecision(1)}; ${sides})`
}
