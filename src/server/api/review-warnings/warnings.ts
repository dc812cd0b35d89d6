/** Adds what this node has heard of replicas and readers to the views that people read before they sign. */
import {
  combineReports,
  partOf,
  type EffectiveRule,
  type Path,
  type Stage,
  pathsOfStanding,
} from '../../../core/approval/index.js'
import { filterInSteps } from '../../../base/lists-in-steps.js'
import { shortId } from '../../../base/short-id.js'
import type { Steps } from '../../../base/steps.js'
import {
  countingReporters,
  distinctReporters,
  findStageWarnings,
  Reach,
} from '../../../domain/rollouts/index.js'
import type { ConfigReads } from '../../node/ports/index.js'
import {
  warnOfHidingRevision,
  warnOfOwnVeto,
  type ChangeView,
  type PreviewView,
} from '../../../domain/queries/index.js'
import type { Envelope } from '../../../core/signing/index.js'
import type { Command } from '../../../core/state-machine/index.js'
import { decodeProposal, type Fleet } from '../replicas/index.js'
import { warnOfGuests } from './privacy-warnings.js'
import { warnOfLevel } from './level-warnings.js'
import { warnOfPart } from './part-warnings.js'
import { arrivalAt } from './arrival.js'
import { forecastOf } from './forecast.js'

export function* warnedChange(
  now: () => ConfigReads,
  port: Fleet,
  change: ChangeView,
  maySee: (path: Path) => boolean,
): Steps<ChangeView> {
  const { rollout, paths, rules, state, revisions } = change
  const isOver = rollout === undefined || ['everywhere', 'ended'].includes(rollout.state)
  const stages = isOver ? [] : rollout.plan
  const open = state === 'OPEN' || state === 'APPROVED' ? revisions.at(-1) : undefined
  const body = open && decodeProposal(open.envelope)
  const part = partOf(change.changeId) && body
  const systemOps = change.kind === 'config' ? [] : (body?.ops ?? [])
  const warnings = [
    ...(change.warnings ?? []),
    ...(part ? yield* warnOfPart(now, port, part) : []),
    ...(yield* warnOfStages(now, port, { stages, paths, rules, isActive: state === 'ACTIVE' })),
    ...(open && port.skippedStages ? yield* port.skippedStages.warningsAbout(open, change) : []),
    ...(open ? warnOfHidingRevision(now(), change) : []),
    ...(yield* warnOfLevel(now, systemOps)),
    ...warnOfGuests(systemOps, port.guests?.() ?? [], now().filterFor(null).mayWatch),
    ...warnOfOwnVeto(now(), systemOps, rules),
  ]
  const tried = open && port.trials ? yield* port.trials.withRunners(change) : change
  const { document } = change.standingApproval ?? {}
  const chosen = document?.choices && document.stages === 'none' ? pathsOfStanding(document) : []
  const arrival = yield* arrivalAt(port, chosen.filter(maySee))
  const forecast = yield* forecastOf(now, port, { body, terms: change }, maySee)
  const simulated = open && port.simulations ? yield* port.simulations.on(change, maySee) : {}
  return {
    ...tried,
    ...arrival,
    ...forecast,
    ...simulated,
    ...(warnings.length > 0 && { warnings }),
  }
}

export function* warnedPreview(
  now: () => ConfigReads,
  port: Fleet,
  preview: PreviewView,
  envelope: Envelope,
  maySee: (path: Path) => boolean,
): Steps<PreviewView> {
  const { result, diff, rules } = preview
  if (result.kind !== 'accepted') return preview
  const body = decodeProposal(envelope)
  const { stages = [], ops = [], standing } = body ?? {}
  const warnings = [
    ...(preview.warnings ?? []),
    ...(yield* warnOfStages(now, port, { stages, paths: diff.map(({ path }) => path), rules })),
    ...(yield* warnOfLevel(now, ops)),
    ...warnOfGuests(ops, port.guests?.() ?? [], now().filterFor(null).mayWatch),
    ...warnOfOwnVeto(now(), ops, rules),
    ...(body === null ? [] : warnOfRollout(preview)),
  ]
  const chosen = standing !== undefined && stages.length === 0 ? ops.map(({ path }) => path) : []
  return {
    ...preview,
    ...(yield* arrivalAt(port, chosen, { isPreview: true })),
    ...(yield* forecastOf(now, port, { body, terms: preview }, maySee)),
    ...(warnings.length > 0 && { warnings }),
  }
}

/** Call it only once the caller was allowed to see the change, or its preview was accepted. */
export async function withServiceWarnings<View extends Pick<ChangeView, 'warnings'>>(
  { review }: Fleet,
  view: View,
  of: string | Command,
): Promise<View> {
  const found = (await review?.warnings(of)) ?? []
  return found.length === 0 ? view : { ...view, warnings: [...found, ...(view.warnings ?? [])] }
}

/** The author has to choose before people approve, because a replacement is signed with other old values. */
function warnOfRollout({ explanation }: PreviewView): readonly string[] {
  return (explanation?.blocked ?? []).flatMap(({ details }) => {
    const changeId = details?.['replaceable']
    if (typeof changeId !== 'string') return []
    const id = shortId(changeId)
    return `This change will wait for the rollout of change ${id}, and goes stale if that is rolled back. To take its place instead, give --replace ${id} to \`propose\` or \`revise\`.`
  })
}

interface Planned {
  readonly stages: readonly Stage[]
  readonly paths: readonly Path[]
  readonly rules: readonly EffectiveRule[]
  readonly isActive?: boolean
}

function* warnOfStages(
  now: () => ConfigReads,
  port: Fleet,
  { stages, paths, rules, isActive = false }: Planned,
): Steps<readonly string[]> {
  if (stages.length < 2 || !port.isComplete()) return []
  const { reports } = combineReports(rules)
  const reach = new Reach({ delivery: { changeId: '', moves: [] }, paths })
  const present = yield* filterInSteps(yield* port.units(), (replica) => {
    const isGone =
      replica.presence === 'left' ||
      replica.isReplaced === true ||
      replica.problem?.kind === 'silent'
    return !isGone && reach.isReadBy(replica)
  })
  const selectsNobody = reports && present.length === 0 && stages.every((one) => 'share' in one)
  if (selectsNobody === true && port.skippedStages?.isUnread(paths) === true) return []
  const isWatched = rules.some(({ rule }) => (rule.bake?.watch ?? []).length > 0)
  const evidence = reports !== undefined ? 'reports' : isWatched ? 'signals' : 'none'
  const reporting = present.filter(({ presence }) => presence !== 'unreporting')
  const reporters = yield* distinctReporters(reporting)
  const isHeard = reports === undefined || reporters.some(countingReporters(now(), reports))
  // A stage that has begun gives this as the reason for its wait.
  if (isActive && !isHeard) return []
  return yield* findStageWarnings({ stages, evidence }, isHeard ? present : [])
}
