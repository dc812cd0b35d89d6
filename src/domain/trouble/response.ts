/** Says what the nodes have done about a change, or why they have not. Their own reasons are shown as they give them. */
import { replicaReportsTrigger } from '../../core/approval/index.js'
import { rollbackObstacleText } from '../rollouts/index.js'
import {
  ageMark,
  changeMark,
  escapeLine,
  phrase,
  stageNumberText,
  type Phrase,
} from '../wording/index.js'
import type { ChangeView } from '../queries/index.js'
import { isExplainedByReplicas, nextStepTexts } from '../rollouts/words/index.js'
import { triggerText } from '../incidents/words/index.js'
import { obstacleText } from '../changes/index.js'
import type { TroubleChangeFacts, TroubleCircumstances, TroubleFacts } from './types.js'

export function responseLines(
  facts: TroubleChangeFacts,
  circumstances: TroubleCircumstances,
  { isKeyRefused = false }: Pick<TroubleFacts, 'isKeyRefused'>,
): readonly Phrase[] {
  const { change, adoption } = facts
  const outcome =
    change.state === 'ACTIVE'
      ? [keptLine(facts, circumstances), ...rolloutLines(facts)]
      : [undoneLine(facts, circumstances)]
  // That verdict knows only that replicas are silent, and sends people to their hosts.
  if (isKeyRefused && adoption?.verdict?.kind === 'few') return outcome
  const offered = (adoption?.verdict?.stepTexts ?? []).map(escapeLine)
  return [...outcome, ...nextStepTexts(adoption).filter((text) => !offered.includes(text))]
}

/** Log time stands still on an idle cluster, so a node may call a rollback open whose time is over. */
export function canRollBack({ wayBack: rollback }: ChangeView, nowMs: number): boolean {
  return rollback?.state === 'open' && nowMs < (rollback.until ?? Infinity)
}

/** True while replicas fail that were healthy until they took the rollback. */
export function isRollbackHarmful({ change, incident }: TroubleChangeFacts): boolean {
  if (change.state !== 'ROLLED_BACK' || incident?.awaitsRecovery !== true) return false
  return incident.failedWith === 'rollback' || incident.failedWith === 'both'
}

function undoneLine(facts: TroubleChangeFacts, { nowMs }: TroubleCircumstances): Phrase {
  const { changeId, closed, end, actions, review } = facts.change
  const id = changeMark(changeId)
  const when = ageMark(closed?.at ?? nowMs, nowMs)
  if (end?.state === 'ended') return phrase`${id} was temporary, and ended ${when}.`
  const people = actions.flatMap(({ action, person }) => (action === 'rollback' ? person : []))
  const asked = people.length === 0 ? '' : `, as ${people.map(escapeLine).join(', ')} asked`
  const isUnratified = people.length === 0 && review !== undefined && review.state !== 'ratified'
  return [
    phrase`It rolled ${id} back ${when}${asked}.${blameText(facts)}`,
    isUnratified ? ' The emergency had not been ratified.' : '',
    isRollbackHarmful(facts)
      ? phrase` ${{ as: 'warning', text: 'Replicas that were healthy have failed since the rollback.' }}`
      : '',
  ]
}

function keptLine(facts: TroubleChangeFacts, circumstances: TroubleCircumstances): Phrase {
  const frozen = facts.incident?.state === 'frozen' ? ' They froze its paths.' : ''
  const why = facts.adoption?.verdict === undefined ? whyKept(facts, circumstances) : undefined
  return phrase`It has not rolled ${changeMark(facts.change.changeId)} back${why === undefined ? '' : `: ${why}`}.${blameText(facts)}${frozen}`
}

function blameText({ incident }: TroubleChangeFacts): string {
  const trigger = incident?.trigger
  return trigger === undefined ? '' : ` Detectors blamed it, based on ${triggerText(trigger)}.`
}

/** Stands in for a verdict where no replica fails, as with a bad metric, and where the node is an older one. */
function whyKept(
  { change, incident, adoption }: TroubleChangeFacts,
  { nowMs, isAutomationOff, hasLeader }: TroubleCircumstances,
): string | undefined {
  const { until = Infinity, triggers = [], by = [] } = change.wayBack ?? {}
  if (by.length === 0) return 'no rollback was approved with it'
  if (until <= nowMs) return 'the time for its pre-approved rollback is over'
  if (!canRollBack(change, nowMs)) return 'its pre-approved rollback cannot be used now'
  if (isAutomationOff) return 'automatic rollbacks are turned off'
  if (!hasLeader) return 'the cluster has no leader'
  if (incident?.trigger !== undefined) return 'too few detectors have asked for that'
  if (!triggers.includes(replicaReportsTrigger)) {
    const withoutReports = by.map(({ policy, rule }) => ({ policy, rule }))
    return rollbackObstacleText(waitsForReports(change) ? 'no-reports' : { withoutReports })
  }
  return nextStepTexts(adoption).length > 0 ? undefined : 'no detector has blamed it so far'
}

export const waitsForReports = ({ rules }: ChangeView): boolean =>
  rules.some(({ rule }) => rule.bake?.reports !== undefined)

/** Returns what keeps the change from further replicas whatever those report, such as a freeze. */
export const holdTexts = ({ explanation }: ChangeView): readonly string[] =>
  explanation.blocked.filter((one) => !isExplainedByReplicas(one)).map((one) => obstacleText(one))

function rolloutLines({ change, adoption }: TroubleChangeFacts): readonly string[] {
  const { rollout } = change
  if (rollout === undefined || rollout.state === 'everywhere') return []
  const stage = stageNumberText(rollout)
  if (rollout.state === 'paused') return [`The rollout is paused in ${stage}.`]
  const waits = adoption?.waitsFor === undefined ? '' : `: ${escapeLine(adoption.waitsFor)}`
  const unwatched = waitsForReports(change) ? '' : ', and failing replicas do not stop its stages'
  const state =
    rollout.state === 'running'
      ? `The rollout is in ${stage}${unwatched}${waits}.`
      : `It holds the rollout in ${stage}${waits}.`
  return [state, ...holdTexts(change)]
}
