import type { Stage } from '../../approval/index.js'
import type { RolloutView } from '../../queries/index.js'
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
