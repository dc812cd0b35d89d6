/** Adds what this node has heard of the units to the views that people read before they sign. */
import {
  combineReports,
  decodeBody,
  featureLevelMax,
  type EffectiveRule,
  type Path,
  type Stage,
} from '../../approval/index.js'
import { groupedBy } from '../../base/grouped-by.js'
import { countingReporters, findStageWarnings, Reach } from '../../incidents/index.js'
import type { ConfigReads, UnitsPort } from '../../node/ports/index.js'
import type { ChangeView, PreviewView } from '../../queries/index.js'
import type { Envelope } from '../../signing/index.js'

export function warnedChange(reads: ConfigReads, port: UnitsPort, change: ChangeView): ChangeView {
  const { rollout, paths, rules } = change
  if (rollout === undefined || rollout.state === 'everywhere' || rollout.state === 'ended')
    return change
  return {
    ...change,
    ...findWarnings(reads, port, {
      stages: rollout.plan,
      paths,
      rules,
      isActive: change.state === 'ACTIVE',
    }),
  }
}

export function warnedPreview(
  reads: ConfigReads,
  port: UnitsPort,
  preview: PreviewView,
  envelope: Envelope,
): PreviewView {
  const decoded = preview.result.kind === 'accepted' ? decodeBody(envelope, featureLevelMax) : null
  if (decoded?.kind !== 'ok' || decoded.signed.word !== 'propose') return preview
  const { stages = [] } = decoded.signed.body
  const paths = preview.diff.map(({ path }) => path)
  return { ...preview, ...findWarnings(reads, port, { stages, paths, rules: preview.rules }) }
}

interface Planned {
  readonly stages: readonly Stage[]
  readonly paths: readonly Path[]
  readonly rules: readonly EffectiveRule[]
  readonly isActive?: boolean
}

function findWarnings(
  reads: ConfigReads,
  port: UnitsPort,
  { stages, paths, rules, isActive = false }: Planned,
): Pick<ChangeView, 'stageWarnings'> {
  if (stages.length < 2 || !port.isComplete()) return {}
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
  if (isActive && !isHeard) return {}
  const stageWarnings = findStageWarnings({ stages, evidence }, isHeard ? present : [])
  return stageWarnings.length === 0 ? {} : { stageWarnings }
}
