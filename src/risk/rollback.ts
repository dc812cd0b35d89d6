import { compareCodeUnits, type Json } from '../signing/index.js'
import { readServices, type Services } from './impact/services.js'
import {
  afterChanges,
  isSame,
  type ConfigurationView,
  type Edit,
  type Finding,
  type PastChange,
  type Subject,
} from './subject.js'

interface RollbackPlan {
  /** The previous values, sorted by path. An undefined value means that the path is deleted. */
  readonly steps: readonly { readonly path: string; readonly value: Json | undefined }[]
  /** The paths that the rollback does not restore. */
  readonly stays: readonly { readonly path: string; readonly why: 'one-way' | 'written-since' }[]
  /** Later changes that build on this one. A complete rollback undoes them first, in this order. */
  readonly first: readonly string[]
  /** True if the steps restore every path and no later change builds on this one. */
  readonly isClean: boolean
  /** The 90th percentile of the duration of past rollbacks. Undefined if there were none. */
  readonly expectedMs: number | undefined
}

interface RollbackContext {
  /** The current configuration, which includes the change. */
  readonly configuration: ConfigurationView
  /** The changes activated after this one, oldest first. */
  readonly later: readonly PastChange[]
  readonly services: Pick<Services, 'isOneWay'>
  /** How long past rollbacks took, from the decision to the activation. */
  readonly pastMs: readonly number[]
}

export function planRollback(
  change: { readonly changeId: string; readonly edits: readonly Edit[] },
  { configuration, later, services, pastMs }: RollbackContext,
): RollbackPlan {
  const rewritten = new Set(later.flatMap(({ edits }) => edits.map(({ path }) => path)))
  const steps: { path: string; value: Json | undefined }[] = []
  const stays: { path: string; why: 'one-way' | 'written-since' }[] = []
  for (const { path, before, after } of change.edits) {
    if (services.isOneWay(path)) stays.push({ path, why: 'one-way' })
    // The history may not reach back to the change, so compare the value too.
    else if (rewritten.has(path) || !isSame(configuration.valueAt(path), after)) {
      stays.push({ path, why: 'written-since' })
    } else steps.push({ path, value: before })
  }
  steps.sort((a, b) => compareCodeUnits(a.path, b.path))
  const first = buildingOn(change, later)
  return {
    steps,
    stays,
    first,
    isClean: stays.length === 0 && first.length === 0,
    expectedMs: quantile(pastMs, 0.9),
  }
}

/**
 * Returns the changes that overwrote this one or depend on it, transitively. Such a change is always later than its
 * base, so one pass finds them all. They are returned newest first, the order in which they can be rolled back.
 */
function buildingOn(
  change: { readonly changeId: string; readonly edits: readonly Edit[] },
  later: readonly PastChange[],
): readonly string[] {
  const ids = new Set([change.changeId])
  const paths = new Set(change.edits.map(({ path }) => path))
  const found: string[] = []
  for (const { changeId, edits, dependsOn = [] } of later) {
    const builds = dependsOn.some((id) => ids.has(id)) || edits.some(({ path }) => paths.has(path))
    if (!builds) continue
    ids.add(changeId)
    for (const { path } of edits) paths.add(path)
    found.unshift(changeId)
  }
  return found
}

/** Returns the smallest value that at least this share of the values does not exceed. */
function quantile(values: readonly number[], share: number): number | undefined {
  const sorted = [...values].sort((a, b) => a - b)
  return sorted[Math.ceil(share * sorted.length) - 1]
}

/** Plans the rollback of a change that is not active yet, and reports the paths that it would not restore. */
export function previewRollback(
  subject: Pick<Subject, 'changeId' | 'edits' | 'configuration'>,
  {
    services = readServices(subject.configuration),
    pastMs = [],
  }: Partial<Pick<RollbackContext, 'services' | 'pastMs'>> = {},
): { readonly plan: RollbackPlan; readonly findings: readonly Finding[] } {
  const configuration = afterChanges(subject.configuration, [subject])
  const plan = planRollback(subject, { configuration, later: [], services, pastMs })
  const findings = plan.stays.map(({ path }): Finding => ({
    ruleId: 'way-back.one-way',
    severity: 'medium',
    path,
    message: 'a service lists this path in `oneWay`, so a rollback will not restore it',
    advice:
      'Test it in another environment first. Put values that may need a rollback into a separate change.',
  }))
  return { plan, findings }
}
