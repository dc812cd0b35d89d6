import { decodeBody, featureLevelMax, type Stage } from '../../../core/approval/index.js'
import { shortId } from '../../../base/short-id.js'
import type { ActionView, ChangeView, RolloutSummary, RolloutView } from '../../queries/index.js'
import {
  ageMark,
  escapeLine,
  phrase,
  stageNumberText,
  timeMark,
  type Mark,
  type Phrase,
} from '../../wording/index.js'
import { lackingText } from '../../changes/index.js'

export interface ShownProgress extends RolloutSummary {
  readonly until?: number
  /** True for a temporary change, whose rollout can end without a rollback. */
  readonly hasEnd?: boolean
}

/** Returns a phrase such as "has reached all replicas", to follow the name of the change. */
export function rolloutPhrase(rollout: ShownProgress, nowMs: number): Phrase {
  const { state, share } = rollout
  if (state === 'everywhere') return 'has reached all replicas'
  const some = share === 0 ? 'the replicas with its labels' : `${share} % of the replicas`
  return phrase`has reached ${some} (${stageNumberText(rollout)}); ${nextStagePhrase(rollout, nowMs)}`
}

export function nextStagePhrase(
  { state, stage, stages, until, hasEnd }: ShownProgress,
  nowMs: number,
): Phrase {
  const what = stage + 1 < stages ? 'next stage' : 'ends'
  switch (state) {
    case 'planned':
      return 'starts when the change is active'
    case 'running':
      if (until === undefined) return `${what} after this stage has baked`
      if (until <= nowMs) return `${what} any moment now`
      return phrase`${what} ${ageMark(until, nowMs)} (${timeMark(until)})`
    case 'held':
      return { as: 'warning', text: 'on hold' }
    case 'paused':
      return { as: 'warning', text: 'paused' }
    case 'everywhere':
      return 'complete'
    case 'ended':
      return `${hasEnd === true ? 'ended' : 'rolled back'} before its last stage`
  }
}

export function stageText(stage: Stage): string {
  if ('share' in stage) {
    return stage.share === 100 ? 'all replicas' : `${stage.share} % of the replicas`
  }
  const labels = stage.labels.map(({ name, value }) => `${wordText(name)}=${wordText(value)}`)
  return `replicas with ${labels.join(' and ')}`
}

/** Says which replicas the nodes have selected so far. Undefined before the first selection, or once the rollout is over. */
export function selectionText({ state, selections }: RolloutView): string | undefined {
  const { cutPpm, units } = selections?.at(-1) ?? {}
  if (cutPpm === undefined || state === 'everywhere' || state === 'ended') return undefined
  const share = `the first ${Number((cutPpm / 10_000).toPrecision(2))} % in this rollout's order`
  const parts = [...(cutPpm === 0 ? [] : [share]), ...(units ?? []).map(wordText)]
  return parts.length === 0 ? 'none' : parts.join(', ')
}

/** Says why stages were shorter than signed. Undefined if none was. */
export function curedText({ moves }: Pick<RolloutView, 'moves'>): string | undefined {
  const stages = moves.filter(({ cured }) => cured).map(({ stage }) => stage + 1)
  if (stages.length === 0) return undefined
  return `${stages.length === 1 ? 'Stage' : 'Stages'} ${stages.join(', ')} passed early: a majority of the nodes saw failing replicas become healthy with this change.`
}

/** Says what a person signs by waiving the reports of the current stage. */
export function waiverText({ rollout }: Pick<ChangeView, 'rollout'>): string {
  const { stage = 0, plan = [] } = rollout ?? {}
  const next = plan[stage + 1]
  const whom = next === undefined ? 'more replicas' : stageText(next)
  return `You sign that stage ${stage + 1} of ${plan.length} passes without reports. The change then goes to ${whom}, although replicas and metrics have not shown that it works.`
}

/** Undefined unless the reports of the current stage can be waived. */
export function waiverNeedsText({ waiver }: Pick<ChangeView, 'waiver'>): string | undefined {
  if (waiver === undefined) return undefined
  const { by } = waiver.floor
  const signed = by.length === 0 ? '' : ` Signed by ${by.map(escapeLine).join(', ')}.`
  return `To pass without reports, it needs ${lackingText(waiver, 'signature')}.${signed}`
}

/** Words a `resume` that waives reports, from its signed bytes, to follow "asks". Undefined for other actions. */
export function waivedStageText({ envelope }: ActionView): string | undefined {
  const decoded = decodeBody(envelope, featureLevelMax)
  if (decoded.kind !== 'ok' || decoded.signed.word !== 'stage') return undefined
  const stage = decoded.signed.body.withoutReports
  return stage === undefined ? undefined : `to let stage ${stage + 1} pass without reports`
}

/** Anything but a plain word is quoted, so that one label or name cannot read as two. */
export function wordText(text: string): string {
  return /^[\w./:-]+$/.test(text) ? text : quotedText(text)
}

export function quotedText(text: string): string {
  return `"${escapeLine(text).replaceAll('"', '\\"')}"`
}

/** One mark, because the page names a change by its title in place of its id. */
export function titledMark(id: string, title: string): Mark {
  return { as: 'change', text: `${escapeLine(shortId(id))} ${quotedText(title)}`, id, title }
}
