/**
 * Measures how well the learner predicts which changes of open-source code introduce a bug. The protocol is that of
 * Zeng et al. (ISSTA 2021). Their two best simple models are run too: if `lines added` and `LR-JIT` give the published
 * figures, the harness is correct.
 */
import { calibrate, chanceOf } from '../../../src/domain/risk/models/learner.js'
import { LinearModel, type Example } from '../../../src/domain/risk/models/linear-model.js'
import { areaUnderCurve, calibrationError, captureAtGate, type Scored } from './measures.js'
import { linesAdded, readProjects, type Project } from './jit-data.js'
import { scoreOnline } from './jit-online.js'
import { fitLogistic } from './logistic-fit.js'
import { standardised } from './moments.js'
import { fitPrior, priorLogOdds } from './prior-fit.js'
import type { Section, Table } from './section.js'

const gates = [0.05, 0.1, 0.2, 0.5]

const protocol = [
  'Changes of code, in the order of their dates: the first 80 % teach, the last 20 % are judged.',
  'They show what the learner is worth, not what the features of a configuration are worth.',
  'lines added, LR-JIT: the baselines LApredict and LR-JIT of Zeng et al., ISSTA 2021.',
  'batch: the linear model, learned once.',
  'online: judged when made, learned from 90 days later.',
  'cold: a model that saw only the other projects, as a new cluster has it.',
]

export async function evaluateJit(folder: string): Promise<Section> {
  const projects = await readProjects(folder)
  const results = projects.map((project) => ({
    name: project.name,
    ...evaluateProject(
      project,
      projects.filter((other) => other !== project),
    ),
  }))
  const tableOf = (
    caption: string,
    columns: readonly string[],
    figures: (result: (typeof results)[number]) => readonly number[],
  ): Table => {
    const rows = results.map((result) => [result.name, ...figures(result)] as const)
    const means = columns.map(
      (_, at) => rows.reduce((sum, row) => sum + Number(row[at + 1]), 0) / rows.length,
    )
    return {
      caption,
      columns: ['project', ...columns],
      rows: [...rows, ['mean', ...means]],
      digits: 4,
    }
  }
  const methods = Object.keys(results[0]?.auc ?? {})
  const shares = gates.map((gate) => `${gate * 100} %`)
  return {
    title: 'jit: which change of code brings a bug',
    protocol,
    tables: [
      tableOf('AUC', methods, ({ auc }) => Object.values(auc)),
      tableOf(
        'share of the bad changes among the riskiest, batch',
        shares,
        ({ capture }) => capture,
      ),
      tableOf('the same by lines added', shares, ({ captureByLines }) => captureByLines),
      tableOf(
        'chances (expected calibration error), and recall online with the flag at the usual share',
        ['batch error', 'online error', 'recall bad', 'recall good', 'gap', 'G-mean'],
        ({ batchError, online }) => [
          batchError,
          online.error,
          online.recallBad,
          online.recallGood,
          Math.abs(online.recallBad - online.recallGood),
          online.gMean,
        ],
      ),
    ],
    json: { projects: results },
  }
}

function evaluateProject({ changes }: Project, others: readonly Project[]) {
  const start = Math.floor(changes.length * 0.8)
  const known = changes.slice(0, start)
  const scored = changes.slice(start)
  const score = (scoreOf: (features: readonly number[]) => number): Scored[] =>
    scored.map(({ features, bad }) => ({ score: scoreOf(features), bad }))
  const byLines = score((features) => features[linesAdded]!)
  const batch = score(fitBatch(known))
  const online = scoreOnline(changes, start)
  const prior = others.length === 0 ? undefined : fitPrior(others)
  return {
    auc: {
      'lines added': aucOf(byLines),
      'LR-JIT': aucOf(byLogisticRegression(known, scored)),
      batch: aucOf(batch),
      online: aucOf(online.scored),
      ...(prior === undefined
        ? {}
        : { cold: aucOf(score((features) => priorLogOdds(prior, features))) }),
    },
    capture: gates.map((gate) => captureAtGate(batch, gate) ?? 0),
    captureByLines: gates.map((gate) => captureAtGate(byLines, gate) ?? 0),
    batchError: calibrationError(batch),
    online: online.figures,
  }
}

function aucOf(scored: readonly Scored[]): number {
  const area = areaUnderCurve(scored)
  if (area === undefined)
    throw new Error('A project has no bad change, or no good one, to judge by.')
  return area
}

/**
 * Fits a model that returns probabilities. They are calibrated on the last fifth of the examples, which a first fit
 * does not see.
 */
function fitBatch(known: readonly Example[]): (features: readonly number[]) => number {
  const fit = (examples: readonly Example[]): LinearModel => {
    const linear = LinearModel.blank(examples[0]!.features.length)
    for (const { features } of examples) linear.observe(features)
    for (const example of examples) linear.learn(example)
    return linear
  }
  const heldBack = Math.floor(known.length * 0.8)
  const first = fit(known.slice(0, heldBack))
  const calibration = calibrate(
    known
      .slice(heldBack)
      .map(({ features, bad }) => ({ logOdds: first.opinion(features).logOdds, bad })),
  )
  const whole = fit(known)
  return (features) => chanceOf(calibration, whole.opinion(features).logOdds)
}

/** The baseline as published: it uses the raw features, and scales the test set by its own mean and deviation. */
function byLogisticRegression(known: readonly Example[], scored: readonly Example[]): Scored[] {
  const { weights } = fitLogistic(
    standardised(known.map(({ features }) => features)),
    known.map(({ bad }) => bad),
  )
  return standardised(scored.map(({ features }) => features)).map((row, at) => ({
    score: row.reduce((sum, value, feature) => sum + value * weights[feature]!, 0),
    bad: scored[at]!.bad,
  }))
}
