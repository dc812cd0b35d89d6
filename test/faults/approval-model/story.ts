/** Cuts a failing history down to what its fault needs, and tells it. */
import { inspect } from 'node:util'
import type { Run } from './driver/run.js'
import { faultsAt, replay } from './explore.js'
import type { History, Step } from './history.js'

const needed = new Set(['id', 'paths', 'kind', 'word', 'by', 'change', 'set', 'after'])

function* withoutOneField<T extends object>(whole: T): Iterable<T> {
  for (const name of Object.keys(whole)) {
    if (!needed.has(name))
      yield Object.fromEntries(Object.entries(whole).filter(([other]) => other !== name)) as T
  }
}

/** The largest cuts come first. */
function* smaller({ founding, steps }: History): Iterable<History> {
  const changeOf = (step: Step): number => ('change' in step ? step.change : 0)
  for (const change of new Set(steps.map(changeOf).reverse()))
    yield { founding, steps: steps.filter((step) => changeOf(step) !== change) }
  for (const at of steps.keys()) yield { founding, steps: steps.toSpliced(at, 1) }
  for (const [at, rule] of founding.rules.entries()) {
    yield { founding: { ...founding, rules: founding.rules.toSpliced(at, 1) }, steps }
    for (const less of withoutOneField(rule))
      yield { founding: { ...founding, rules: founding.rules.with(at, less) }, steps }
  }
  if (founding.lowRisk.length > 0) yield { founding: { ...founding, lowRisk: [] }, steps }
  for (const [at, step] of steps.entries()) {
    if (step.word !== 'propose') continue
    for (const less of withoutOneField(step)) yield { founding, steps: steps.with(at, less) }
    for (const set of withoutOneField(step.set))
      yield { founding, steps: steps.with(at, { ...step, set }) }
  }
}

export async function shrink(run: Run, kind: string, level: number): Promise<Run> {
  let best = run
  let cuts = [...smaller(best)]
  for (let at = 0; at < cuts.length;) {
    const tried = await replay(cuts[at] ?? best)
    if (tried && faultsAt(tried, level).some((fault) => fault.kind === kind)) {
      best = tried
      cuts = [...smaller(tried)]
    } else at++
  }
  return best === run ? run : shrink(best, kind, level)
}

export const inOneLine = (value: object): string =>
  inspect(value, { depth: null, breakLength: Infinity, compact: true }).replace(/^\{ ?| ?\}$/g, '')

function stepText(step: Step): string {
  if (step.word === 'stamp') return `${step.after} pass`
  if (step.word === 'recover') return `${step.by.join(', ')}: restore`
  const { by, word, change, ...rest } = step
  return `${by}: ${word} #${change} ${inOneLine(rest)}`.trim()
}

export function tell(run: Run, kind: string, level: number): string {
  const { founding, steps, outcomes } = run
  const lines = steps.map((step, at) => {
    const { refusal, deeds = [] } = outcomes[at] ?? {}
    return [
      stepText(step),
      ...(refusal ? [refusal.code] : []),
      ...deeds.map(({ what, change }) => `${what} #${change}`),
    ].join(' => ')
  })
  return [
    `founded at level ${founding.level}`,
    ...(founding.lowRisk.length > 0 ? [`low risk: ${founding.lowRisk.join(', ')}`] : []),
    ...(lines.some((line) => line.startsWith('pipeline'))
      ? [`scope of the pipeline: ${founding.scope.join(', ')}`]
      : []),
    ...founding.rules.map(({ id, ...rule }) => `rule ${id}: ${inOneLine(rule)}`),
    ...lines,
    `FAULT ${kind}: ${faultsAt(run, level).find((fault) => fault.kind === kind)?.why ?? ''}`,
  ]
    .map((line) => `  ${line}`)
    .join('\n')
}
