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

/** How a change can be rolled back. */
interface RollbackPlan {
  /** The values from before, in the order of their paths; undefined: delete it again. */
  readonly steps: readonly { readonly path: string; readonly value: Json | undefined }[]
  /** What these steps leave as it is. */
  readonly stays: readonly { readonly path: string; readonly why: 'one-way' | 'written-since' }[]
  /**
   * Later changes that build on this one. Roll them back first, in this order, to roll back all of it.
   */
  readonly first: readonly string[]
  /** Whether the steps restore everything, and nothing builds on it. */
  readonly isClean: boolean
  /** Nine of ten past rollbacks took no longer; undefined while there was none. */
  readonly expectedMs: number | undefined
}

interface Since {
  /** The current one, with the change in it. */
  readonly configuration: ConfigurationView
  /** What became active after the change, in this order. */
  readonly later: readonly PastChange[]
  readonly services: Pick<Services, 'isOneWay'>
  /** How long past rollbacks took, from the decision to the activation. */
  readonly pastMs: readonly number[]
}

/** For a change that is active. */
export function planRollback(
  change: { readonly changeId: string; readonly edits: readonly Edit[] },
  { configuration, later, services, pastMs }: Since,
): RollbackPlan {
  const rewritten = new Set(later.flatMap(({ edits }) => edits.map(({ path }) => path)))
  const steps: { path: string; value: Json | undefined }[] = []
  const stays: { path: string; why: 'one-way' | 'written-since' }[] = []
  for (const { path, before, after } of change.edits) {
    if (services.isOneWay(path)) stays.push({ path, why: 'one-way' })
    // The history may not reach back to the change, so the value itself is looked at too.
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
 * Whatever wrote over it or waited for it, and over or for those in turn. What builds on a change is always
 * later than it, so one pass finds them all, and newest first is an order in which nothing is in the way.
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

/** The smallest value that at least this share does not exceed. */
function quantile(values: readonly number[], share: number): number | undefined {
  const sorted = [...values].sort((a, b) => a - b)
  return sorted[Math.ceil(share * sorted.length) - 1]
}

/** For a change that is not active yet: the rollback that it will have, and what is in its way. */
export function previewRollback(
  subject: Pick<Subject, 'changeId' | 'edits' | 'configuration'>,
  {
    services = readServices(subject.configuration),
    pastMs = [],
  }: Partial<Pick<Since, 'services' | 'pastMs'>> = {},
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
