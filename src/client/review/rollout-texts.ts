import { unitReportsTrigger, type ProposeBody, type Stage } from '../../approval/index.js'
import type { RollbackView, RolloutView } from '../../queries/index.js'
import { escapeLine } from './escape.js'

export function stageText(stage: Stage): string {
  if ('share' in stage) {
    return stage.share === 100 ? 'all units' : `${stage.share} % of the units`
  }
  const labels = stage.labels.map(({ name, value }) => `${wordText(name)}=${wordText(value)}`)
  return `units with ${labels.join(' and ')}`
}

/** Says which units the nodes have selected so far. Undefined before the first selection, or once the rollout is over. */
export function selectionText({ state, selections }: RolloutView): string | undefined {
  const { cutPpm, units } = selections?.at(-1) ?? {}
  if (cutPpm === undefined || state === 'everywhere' || state === 'ended') return undefined
  const share = `the first ${Number((cutPpm / 10_000).toPrecision(2))} % in this rollout's order`
  const parts = [...(cutPpm === 0 ? [] : [share]), ...(units ?? []).map(wordText)]
  return parts.length === 0 ? 'none' : parts.join(', ')
}

/** Anything but a plain word is quoted, so that one label or name cannot read as two. */
export function wordText(text: string): string {
  return /^[\w./:-]+$/.test(text) ? text : quotedText(text)
}

export function quotedText(text: string): string {
  return `"${escapeLine(text).replaceAll('"', '\\"')}"`
}

/** Says what besides people can start a rollback: the signals that it names, and the reports of units. */
export function triggersOf({ triggers }: Pick<RollbackView, 'triggers'>): {
  readonly signals: readonly string[]
  readonly reports?: string
} {
  const signals = triggers.filter((name) => name !== unitReportsTrigger)
  if (signals.length === triggers.length) return { signals }
  return {
    signals,
    reports: 'Detectors request it when units refuse the change, fail or fall silent',
  }
}

const reasons: Readonly<Record<string, string>> = {
  author: 'The author turned the rollback off.',
  delay: 'Its rollback plan weakens a rule, and that needs a delay.',
  revocation: 'One person cannot undo a revocation.',
  'one-way': 'All of its paths are one-way.',
}

/** The common reasons, which need no explanation: most rules and kinds of change provide no rollback. */
const usual: ReadonlySet<string> = new Set(['rules', 'bake', 'node'])

/** Returns a sentence to append, with a leading space, for the `why` of a rollback in the state `none`. */
export function whyNoRollback(why: string): string {
  return usual.has(why) ? '' : ` ${reasons[why] ?? `(${escapeLine(why)})`}`
}

/** Warns of a rollback plan that the author asked for and will not get. The change is accepted all the same. */
export function ungrantedPlanText(
  { rollback }: Pick<ProposeBody, 'rollback'>,
  wayBack: RollbackView | undefined,
): string | undefined {
  if (rollback === undefined || rollback.plan === 'none' || wayBack?.state !== 'none')
    return undefined
  const why = usual.has(wayBack.why) ? ' Its rules grant no rollback.' : whyNoRollback(wayBack.why)
  return `The rollback plan of this change (${rollback.plan}) has no effect.${wayBack.why === 'level' ? '' : why}`
}
