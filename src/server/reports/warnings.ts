/** Adds what this node has heard of units and readers to the views that people read before they sign. */
import {
  combineReports,
  decodeBody,
  featureLevelMax,
  type EffectiveRule,
  type Path,
  type ProposeBody,
  type Stage,
} from '../../approval/index.js'
import { groupedBy } from '../../base/grouped-by.js'
import { olderReadersText, whyOlderReadersStop } from '../../describe/index.js'
import { countingReporters, findStageWarnings, Reach } from '../../incidents/index.js'
import type { ConfigReads, UnitsPort } from '../../node/ports/index.js'
import type { ChangeView, PreviewView } from '../../queries/index.js'
import type { Envelope } from '../../signing/index.js'
import type { Fleet } from './adoptions.js'

export function warnedChange(reads: ConfigReads, port: Fleet, change: ChangeView): ChangeView {
  const { rollout, paths, rules, state, revisions } = change
  const isOver = rollout === undefined || ['everywhere', 'ended'].includes(rollout.state)
  const stages = isOver ? [] : rollout.plan
  const open = state === 'OPEN' || state === 'APPROVED' ? revisions.at(-1) : undefined
  const warnings = [
    ...warnOfStages(reads, port, { stages, paths, rules, isActive: state === 'ACTIVE' }),
    ...(open ? warnOfOlderReaders(reads, port, open.envelope, rules) : []),
  ]
  return warnings.length === 0 ? change : { ...change, warnings }
}

export function warnedPreview(
  reads: ConfigReads,
  port: Fleet,
  preview: PreviewView,
  envelope: Envelope,
): PreviewView {
  const { result, diff, rules } = preview
  if (result.kind !== 'accepted') return preview
  const { stages = [] } = decodeProposal(envelope) ?? {}
  const warnings = [
    ...warnOfStages(reads, port, { stages, paths: diff.map(({ path }) => path), rules }),
    ...warnOfOlderReaders(reads, port, envelope, rules),
  ]
  return warnings.length === 0 ? preview : { ...preview, warnings }
}

function decodeProposal(envelope: Envelope): ProposeBody | null {
  const decoded = decodeBody(envelope, featureLevelMax)
  return decoded.kind === 'ok' && decoded.signed.word === 'propose' ? decoded.signed.body : null
}

function warnOfOlderReaders(
  reads: ConfigReads,
  port: Fleet,
  envelope: Envelope,
  rules: readonly EffectiveRule[],
): readonly string[] {
  const nodes = port.olderReadersAt()
  const body = nodes.length === 0 ? null : decodeProposal(envelope)
  const why = body && whyOlderReadersStop(body, envelope.body.length, rules, reads.status())
  return why === null ? [] : [`${olderReadersText(nodes)} ${why}`]
}

interface Planned {
  readonly stages: readonly Stage[]
  readonly paths: readonly Path[]
  readonly rules: readonly EffectiveRule[]
  readonly isActive?: boolean
}

function warnOfStages(
  reads: ConfigReads,
  port: UnitsPort,
  { stages, paths, rules, isActive = false }: Planned,
): readonly string[] {
  if (stages.length < 2 || !port.isComplete()) return []
  const { reports } = combineReports(rules)
  const reach = new Reach({ delivery: { changeId: '', moves: [] }, paths })
  const present = port.units().filter((unit) => {
    const isGone =
      unit.presence === 'left' || unit.isReplaced === true || unit.problem?.kind === 'silent'
    return !isGone && reach.isReadBy(unit)
  })
  const isWatched = rules.some(({ rule }) => (rule.bake?.watch ?? []).length > 0)
  const evidence = reports !== undefined ? 'reports' : isWatched ? 'signals' : 'none'
  const reporting = present.filter(({ presence }) => presence !== 'unreporting')
  // The test reads documents, so it runs once for each reporter.
  const reporters = [
    ...groupedBy(reporting, ({ signer, person }) => `${signer} ${person}`).values(),
  ]
  const isHeard =
    reports === undefined ||
    reporters.flatMap(([first]) => first ?? []).some(countingReporters(reads, reports))
  // A stage that has begun gives this as the reason for its wait.
  if (isActive && !isHeard) return []
  return findStageWarnings({ stages, evidence }, isHeard ? present : [])
}
