/** What readers learn about the trials of a change (docs/guides/trials.md). */
import {
  predates,
  isOpen,
  reachOf,
  serviceScopeOf,
  trialName,
  type Id,
} from '../../../core/approval/index.js'
import { compareCodeUnits } from '../../../core/signing/index.js'
import type { ReadContext } from '../../../core/state-machine/apply-context.js'
import {
  checksRequiredFor,
  countedResult,
  resultView,
  type CheckResultView,
} from '../../../core/state-machine/checks/standing.js'
import { awaitsProgram, trialRows } from '../../../core/state-machine/checks/trials.js'
import type { ChangeRow } from '../../../core/state-machine/state/records.js'
import { groupedBy } from '../../../base/grouped-by.js'
import { areLeftovers } from '../../../core/state-machine/services/unread.js'

export type TrialState = 'passed' | 'failed' | 'inconclusive' | 'outdated' | 'missing'

export interface TrialSummary {
  readonly service: Id
  readonly state: TrialState
  /** The state is `inconclusive` only because of interim results. */
  readonly isInterim?: boolean
}

export interface TrialView extends TrialSummary {
  /** True if a rule lets the change take effect only after a pass. */
  readonly required: boolean
  /** The latest result of each of the service's programs for the current revision. */
  readonly results: readonly CheckResultView[]
  /** What the answering node has heard from the service's replicas. Absent if none of them offers to try this change. */
  readonly runner?: 'ready' | 'no-isolation' | 'no-key'
  /** The programs that the answering node expects to try a required change, and that have no result yet. */
  readonly awaited?: readonly Id[]
  /** The service may not read all of the change, so it cannot try it. */
  readonly isUnreadable?: boolean
}

/** Returns the trials that have a result. An open change also has one for each other service that it reaches. */
export function trialViews(context: ReadContext, change: ChangeRow): readonly TrialView[] {
  const results = resultsByService(context, change)
  const reached = isOpen(change) ? servicesReachedBy(context, change) : []
  const checks = isOpen(change)
    ? checksRequiredFor(context, change)
    : (context.state.activationOf(change)?.checks ?? [])
  const required = checks.flatMap(({ name, by }) => (name === trialName ? by : []))
  const isExpected = (service: Id): boolean =>
    required.includes(service) || context.state.governance.person(service)?.status === 'active'
  return [...new Set([...results.keys(), ...reached.filter(isExpected)])]
    .sort(compareCodeUnits)
    .map((service) => {
      const own = results.get(service) ?? []
      return {
        service,
        ...summaryOf(own, change),
        required: required.includes(service),
        results: own,
      }
    })
}

/** Returns only the trials that have a result, so that a list of changes need not look at every service. */
export function trialSummaries(context: ReadContext, change: ChangeRow): readonly TrialSummary[] {
  return [...resultsByService(context, change)].map(([service, results]) => ({
    service,
    ...summaryOf(results, change),
  }))
}

export function servicesReachedBy(context: ReadContext, change: ChangeRow): readonly Id[] {
  const { state, reader } = context
  if (predates(state.governance, 'trials')) return []
  const scoped = [...state.governance.people()].filter((one) => serviceScopeOf(one) !== undefined)
  if (scoped.length === 0) return []
  const body = reader.body(change)
  if (areLeftovers(context, body)) return []
  return scoped.filter(reachOf(body.ops)).map(({ id }) => id)
}

/** A key that is revoked after the change has closed does not alter what its approvers saw. */
function resultsByService(
  context: ReadContext,
  change: ChangeRow,
): ReadonlyMap<Id, readonly CheckResultView[]> {
  const results = trialRows(context.state, change).map((row) =>
    isOpen(change) ? countedResult(context, row) : resultView(row, true),
  )
  return groupedBy(results, ({ person }) => person)
}

function summaryOf(
  results: readonly CheckResultView[],
  change: ChangeRow,
): Omit<TrialSummary, 'service'> {
  const signed = results.filter(({ whyNot }) => whyNot === undefined)
  const state = stateOf(signed)
  const isInterim =
    state === 'inconclusive' &&
    isOpen(change) &&
    signed.every(({ outcome, interim }) => outcome === 'pass' || interim)
  return { state, ...(isInterim && { isInterim }) }
}

function stateOf(signed: readonly CheckResultView[]): TrialState {
  if (signed.length === 0) return 'missing'
  if (signed.some(({ outcome }) => outcome === 'fail')) return 'failed'
  if (signed.some(({ counts }) => !counts)) return 'outdated'
  if (signed.some(({ outcome }) => outcome === 'inconclusive')) return 'inconclusive'
  return awaitsProgram(signed) ? 'missing' : 'passed'
}
