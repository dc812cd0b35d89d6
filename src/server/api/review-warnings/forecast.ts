/** Tells those who are about to sign a change what will watch it. */
import {
  combineReports,
  isSystemPath,
  replicaReportsTrigger,
  type Path,
  type ProposeBody,
} from '../../../core/approval/index.js'
import { definedFields } from '../../../base/defined-fields.js'
import { filterInSteps } from '../../../base/lists-in-steps.js'
import type { Steps } from '../../../base/steps.js'
import {
  countingReporters,
  distinctReporters,
  forecastFor,
  Reach,
  type PlannedChange,
} from '../../../domain/rollouts/index.js'
import type { ChangeView } from '../../../domain/queries/index.js'
import type { ConfigReads } from '../../node/ports/index.js'
import type { Fleet } from '../replicas/index.js'

type Terms = Pick<ChangeView, 'rules' | 'wayBack'>

export function* forecastOf(
  now: () => ConfigReads,
  port: Fleet,
  { body, terms }: { readonly body: ProposeBody | null | undefined; readonly terms: Terms },
  maySee: (path: Path) => boolean,
): Steps<Pick<ChangeView, 'forecast'>> {
  const findings = port.findings?.()
  if (!body || findings === undefined || !port.isComplete()) return {}
  const paths = body.ops.map(({ path }) => path).filter((one) => !isSystemPath(one) && maySee(one))
  if (paths.length === 0) return {}
  const reach = new Reach({ delivery: { changeId: '', moves: [] }, paths })
  const running = yield* filterInSteps(yield* port.units(), (replica) => {
    const isGone = replica.isReplaced === true || replica.problem?.kind === 'silent'
    return (
      replica.presence === 'reporting' &&
      !isGone &&
      reach.isReadBy(replica) &&
      replica.reads.every(maySee)
    )
  })
  const { reports = { from: [] } } = combineReports(terms.rules)
  const counted = (yield* distinctReporters(running)).filter(countingReporters(now(), reports))
  const keys = new Set(counted.map(({ signer, person }) => `${signer} ${person}`))
  const readers = yield* filterInSteps(running, (one) => keys.has(`${one.signer} ${one.person}`))
  const forecast = yield* forecastFor(plannedOf(body, terms), readers, (replica) =>
    findings.requestsPerSecond(replica),
  )
  return definedFields({ forecast })
}

function plannedOf(body: ProposeBody, terms: Terms): PlannedChange {
  const hasMetrics =
    terms.rules.some(({ rule }) => (rule.bake?.watch ?? []).length > 0) ||
    (terms.wayBack?.triggers ?? []).some((name) => name !== replicaReportsTrigger)
  return { stages: body.stages ?? [], limit: limitOf(body, terms), hasMetrics }
}

function limitOf(
  { kind, standing, ops }: ProposeBody,
  { rules, wayBack: rollback }: Terms,
): PlannedChange['limit'] {
  const setsSecret = ops.some((op) => 'sealed' in op)
  if (kind === 'emergency' || standing !== undefined || setsSecret) return 'protected'
  if (combineReports(rules).reports === undefined) return 'no-reports'
  const canRollBack =
    rollback?.state === 'planned' && rollback.triggers.includes(replicaReportsTrigger)
  return canRollBack ? undefined : 'no-rollback'
}
