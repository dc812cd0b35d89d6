/**
 * `npm run simulate:health`: measures how soon an unhealthy leader hands over, what that costs, and how often
 * leadership moves in a healthy cluster. Exits with 1 if an acknowledged write was lost, and with 2 for invalid
 * arguments.
 */
import { parseArgs } from 'node:util'
import { degradations, type Degradation } from './degradations.js'
import { simulateHealth, type HealthFigures } from './simulate-health.js'

const usage = `npm run simulate:health -- [options]
  --seeds N     runs of each ailment, with and without the watch (default 100)
  --minutes N   virtual minutes of clusters that are well (default 1000)
  --seed N      the first seed (default 1)
  --json        one JSON line for each row instead of text`

/** The length of a run with a degraded leader. */
const degradedRunMs = 60_000
/** The length of a run with a healthy cluster. */
const healthyRunMs = 10 * 60_000

interface Arguments {
  readonly seeds: number
  readonly minutes: number
  readonly seed: number
  readonly json: boolean
}

function readArguments(): Arguments {
  const { values } = parseArgs({
    options: {
      seeds: { type: 'string', default: '100' },
      minutes: { type: 'string', default: '1000' },
      seed: { type: 'string', default: '1' },
      json: { type: 'boolean', default: false },
    },
  })
  const numbers = [values.seeds, values.minutes, values.seed].map(Number)
  const [seeds = 0, minutes = 0, seed = 0] = numbers
  if (!numbers.every((each) => Number.isSafeInteger(each) && each >= 0) || seed === 0) {
    throw new Error('--seeds and --minutes are whole numbers, --seed is above 0')
  }
  return { seeds, minutes, seed, json: values.json }
}

function quantile(values: readonly number[], part: number): number {
  const sorted = values.toSorted((a, b) => a - b)
  return sorted[Math.min(sorted.length - 1, Math.floor(part * sorted.length))] ?? Number.NaN
}

function sum(runs: readonly HealthFigures[], of: (run: HealthFigures) => number): number {
  return runs.reduce((total, run) => total + of(run), 0)
}

const seconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`
const milliseconds = (ms: number): string => `${ms.toFixed(0)} ms`

function measureDegraded(ailment: Degradation, { seeds, seed }: Arguments) {
  const runs = (acts: boolean): HealthFigures[] =>
    Array.from({ length: seeds }, (_, at) =>
      simulateHealth({ seed: seed + at, ailment, lastsMs: degradedRunMs, acts }),
    )
  const watched = runs(true)
  const unwatched = runs(false)
  const left = watched.flatMap(({ leftAfterMs }) => leftAfterMs ?? [])
  const isolated = watched.flatMap(({ isolatedAfterMs }) => isolatedAfterMs ?? [])
  return {
    ailment: ailment.name,
    runs: seeds,
    stayed: seeds - left.length,
    leftAfterMs: { median: quantile(left, 0.5), p90: quantile(left, 0.9), max: quantile(left, 1) },
    isolated: isolated.length,
    isolatedAfterMs: { median: quantile(isolated, 0.5), max: quantile(isolated, 1) },
    wronglyIsolated: sum(watched, ({ wronglyIsolated }) => wronglyIsolated),
    movedAgain: watched.filter(({ moves }) => moves > 1).length,
    writeMs: {
      watched: quantile(
        watched.flatMap(({ writesMs }) => writesMs),
        0.9,
      ),
      unwatched: quantile(
        unwatched.flatMap(({ writesMs }) => writesMs),
        0.9,
      ),
    },
    acknowledged: sum(watched, ({ acknowledged }) => acknowledged),
    lost: sum(watched, ({ lost }) => lost),
  }
}

function sayIsolated(row: ReturnType<typeof measureDegraded>): string {
  const { isolated, runs, isolatedAfterMs: after, wronglyIsolated } = row
  const when = isolated === 0 ? 'none' : [after.median, after.max].map(seconds).join(', ')
  return `${when}${isolated === runs ? '' : ` (${isolated} of ${runs})`}; ${wronglyIsolated}`
}

function measureHealthy({ minutes, seed }: Arguments) {
  const runs = Array.from({ length: Math.ceil((minutes * 60_000) / healthyRunMs) }, (_, at) =>
    simulateHealth({ seed: seed + at, ailment: null, lastsMs: healthyRunMs, acts: true }),
  )
  return {
    wellMinutes: (runs.length * healthyRunMs) / 60_000,
    handovers: sum(runs, ({ handovers }) => handovers),
    isolated: sum(runs, ({ wronglyIsolated }) => wronglyIsolated),
    elections: sum(runs, ({ moves, handovers }) => moves - handovers),
    acknowledged: sum(runs, ({ acknowledged }) => acknowledged),
    lost: sum(runs, ({ lost }) => lost),
  }
}

function main(): number {
  let args: Arguments
  try {
    args = readArguments()
  } catch (thrown) {
    console.error(`${thrown instanceof Error ? thrown.message : String(thrown)}\n${usage}`)
    return 2
  }
  let lost = 0
  if (!args.json && args.seeds > 0) {
    console.log(
      '| the leader\u2019s | another one led after: median, 9 of 10, all | moved again | isolated after: median, all; others | a write then takes; unwatched | acknowledged, lost |',
    )
    console.log('|---|---|---|---|---|---|')
  }
  for (const ailment of args.seeds > 0 ? degradations : []) {
    const row = measureDegraded(ailment, args)
    const { leftAfterMs: after, writeMs } = row
    lost += row.lost
    const cells = [
      `${ailment.name}: ${ailment.what}`,
      `${[after.median, after.p90, after.max].map(seconds).join(', ')}${row.stayed === 0 ? '' : `; ${row.stayed} stayed`}`,
      `${row.movedAgain} of ${row.runs}`,
      sayIsolated(row),
      `${milliseconds(writeMs.watched)}; ${milliseconds(writeMs.unwatched)}`,
      `${row.acknowledged}, ${row.lost}`,
    ]
    console.log(args.json ? JSON.stringify(row) : `| ${cells.join(' | ')} |`)
  }
  if (args.minutes > 0) {
    const row = measureHealthy(args)
    lost += row.lost
    console.log(
      args.json
        ? JSON.stringify(row)
        : `\n${row.wellMinutes} minutes of clusters that are well: ${row.handovers} handovers, ${row.elections} elections, ${row.isolated} nodes isolated; ${row.acknowledged} writes acknowledged, ${row.lost} lost`,
    )
  }
  return lost === 0 ? 0 : 1
}

process.exitCode = main()
