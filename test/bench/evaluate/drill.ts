/** Evaluates the whole response, from samples to rollback, on synthetic incidents and healthy hours. */
import { drill, figuresOf, type DrillFigures } from '../drill/figures.js'
import { runHealthyWindows, windowsInRun } from '../drill/healthy-windows.js'
import { formatInterval, wilson } from './ranks.js'
import type { Section } from './section.js'

/** Each seed gives one incident of each kind. These seeds were not used while the rules were developed. */
const seeds = Array.from({ length: 20 }, (_, at) => 1000 + at)
const healthyRuns = Array.from({ length: 20 }, (_, at) => 2000 + at)

export async function evaluateDrill(): Promise<Section> {
  const byKind = await drill(seeds)
  const all = figuresOf([...byKind.values()].flat())
  let rolledBack = 0
  for (const seed of healthyRuns) rolledBack += (await runHealthyWindows(seed)).rolledBack
  const healthy = { windows: healthyRuns.length * windowsInRun, takenBack: rolledBack }
  const between = wilson(all.right, all.right + all.wrong)
  const precision = all.right / (all.right + all.wrong)
  const recall = all.right / all.guilty
  const row = (name: string, of: DrillFigures) =>
    [
      ...([name, String(of.incidents), of.guilty === 0 ? null : String(of.right)] as const),
      ...([String(of.wrong), String(of.frozen), of.median, of.p95] as const),
    ] as const
  return {
    title: 'drill: nodes that watch changes and roll them back, in virtual time',
    protocol: [
      'Three or five nodes with the real intake of samples, detectors and state machine; samples every 5 s (test/bench/drill/).',
      `${seeds.length} incidents of each kind, in each up to three innocent changes at about the same time. Half of the clusters describe their services.`,
      `Precision ${precision.toFixed(3)} (95 %: ${formatInterval(between)}), recall ${recall.toFixed(3)}.`,
      `In ${healthy.windows} healthy windows, each with a change that goes live, ${rolledBack} were rolled back.`,
    ],
    tables: [
      {
        caption:
          'changes rolled back, incidents frozen instead; time from the first bad sample to the rollback, in intervals of 5 s',
        columns: ['kind', 'incidents', 'guilty', 'innocent', 'frozen', 'median', 'p95'],
        rows: [...[...byKind].map(([kind, of]) => row(kind, figuresOf(of))), row('all', all)],
        digits: 2,
      },
    ],
    json: {
      precision,
      recall,
      precisionBetween: [...between],
      healthy,
      all: { ...all },
      kinds: [...byKind].map(([kind, of]) => ({ kind, ...figuresOf(of) })),
    },
  }
}
