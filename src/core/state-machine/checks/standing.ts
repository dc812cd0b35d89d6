/** Determines which results of checks count at the current index, and whether they block a change. */
import type { RuleCheck } from '../../approval/documents/types.js'
import { requiredChecks } from '../../approval/rules/checks.js'
import { definedFields } from '../../../base/defined-fields.js'
import { refusal, type Refusal } from '../../../base/errors.js'
import type { ReadContext } from '../apply-context.js'
import type { PassedCheck } from '../events.js'
import { checkRowId, type ChangeRow, type CheckRow } from '../state/records.js'
import type { Id, CheckOutcome, Revision, Path, Ms, Hex32 } from '../../approval/types.js'
import type { Envelope } from '../../signing/envelope.js'
import { isTrialOf } from '../../approval/rules/trials.js'
import { areLeftovers } from '../services/unread.js'
import { awaitsProgram, trialRows } from './trials.js'

export function checksRequiredFor(context: ReadContext, change: ChangeRow): readonly RuleCheck[] {
  const { state, reader } = context
  // No program starts without its settings, and a retired one can sign no trial.
  if (change.isChoice || areLeftovers(context, reader.body(change))) return []
  return requiredChecks(state.governance, reader.binding(change).rules, reader.body(change))
}

/** Returns the record of the checks for a change that is being activated. */
export function passedChecks(context: ReadContext, change: ChangeRow): readonly PassedCheck[] {
  return standing(context, change).map(({ name, by, results }) => ({
    name,
    by,
    counted: results.filter(({ counts }) => counts).map(({ messageDigest }) => messageDigest),
  }))
}

export function failedCheckObstacle(context: ReadContext, change: ChangeRow): Refusal | null {
  const failed = standing(context, change).filter(({ state }) => state === 'failed')
  if (failed.length === 0) return null
  return refusal('CHECK_FAILED', `These checks failed: ${namesText(failed)}.`, detailsOf(failed))
}

export function pendingCheckObstacle(context: ReadContext, change: ChangeRow): Refusal | null {
  const pending = standing(context, change).filter(isPending)
  if (pending.length === 0) return null
  const which = pending.map(({ name, by }) => `${name} (by ${by.join(' or ')})`).join(', ')
  return refusal('CHECK_PENDING', `Waiting for these checks: ${which}.`, detailsOf(pending))
}

export function isPending({ state }: CheckView): boolean {
  return state === 'missing' || state === 'outdated'
}

function namesText(checks: readonly CheckView[]): string {
  return [...new Set(checks.map(({ name }) => name))].join(', ')
}

function detailsOf(checks: readonly CheckView[]): Refusal['details'] {
  return { checks: checks.map(({ name, by, state }) => ({ name, by, state })) }
}

export function standing(context: ReadContext, change: ChangeRow): readonly CheckView[] {
  return checksRequiredFor(context, change).map((check) => {
    const results = latestResults(context, change, check).map((row) => countedResult(context, row))
    return { ...check, state: combineResults(results), results }
  })
}

export function countedResult(context: ReadContext, row: CheckRow): CheckResultView {
  const whyNot = whySignerFails(context, row)
  // A fail keeps blocking when other values move. Only its service can replace it.
  const isCurrent = row.outcome === 'fail' || row.outdatedIndex === undefined
  return { ...resultView(row, whyNot === null && isCurrent), ...(whyNot && { whyNot }) }
}

/** One service's pass never outweighs another's fail, so a stolen key cannot silence an honest one. */
function combineResults(results: readonly CheckResultView[]): CheckState {
  const counting = results.filter(({ counts }) => counts)
  if (counting.some(({ outcome }) => outcome === 'fail')) return 'failed'
  // The programs of a trial do not stand in for each other, as the services of another check do.
  const tried = results.filter(
    ({ program, whyNot }) => program !== undefined && whyNot === undefined,
  )
  if (tried.some(({ counts }) => !counts)) return 'outdated'
  if (tried.some(({ outcome }) => outcome === 'inconclusive') || awaitsProgram(tried))
    return 'missing'
  if (counting.length > 0) return 'passed'
  return results.some(({ whyNot }) => whyNot === undefined) ? 'outdated' : 'missing'
}

export function latestResults(
  { state }: ReadContext,
  change: ChangeRow,
  { name, by }: RuleCheck,
): readonly CheckRow[] {
  const { changeId, revision } = change
  return by.flatMap((person) =>
    isTrialOf(state.governance, name, person)
      ? trialRows(state, change, person)
      : (state.checks.get(checkRowId({ changeId, revision, name, person })) ?? []),
  )
}

export function whySignerFails(
  { state }: ReadContext,
  { person, keyId }: CheckRow,
): Refusal | null {
  const status = state.governance.person(person)?.status ?? 'removed'
  if (status !== 'active') return refusal('PERSON_INACTIVE', `${person} is ${status}.`, { person })
  const key = state.governance.key(keyId)
  if (key?.status !== 'active') {
    return refusal('KEY_REVOKED', `The key of ${person} is revoked.`, { keyId })
  }
  if (key.uses.includes('check')) return null
  return refusal('KEY_USE', `The key of ${person} may not sign checks.`, { keyId })
}

export function resultView(row: CheckRow, counts: boolean): CheckResultView {
  const { person, outcome, attempt, basedOn, index, at, messageDigest, envelope, detached } = row
  return {
    person,
    outcome,
    attempt,
    basedOn,
    index,
    at,
    messageDigest,
    envelope,
    detached,
    counts,
    reads: row.reads,
    ...definedFields({
      program: row.program,
      awaits: row.awaits,
      interim: row.interim,
      outdatedIndex: row.outdatedIndex,
    }),
  }
}

/**
 * `outdated`: it had passed, and then a value that it read was written. `skipped`: an ordinary change would need it,
 * and this is an emergency that is open or not yet ratified. Summaries leave those out.
 */
export type CheckState = 'passed' | 'failed' | 'outdated' | 'missing' | 'skipped'

export interface CheckSummary {
  readonly name: Id
  readonly state: CheckState
}

/** A check that the rules require. A name appears twice if two rules accept different services for it. */
export interface CheckView extends CheckSummary {
  /** The services that may sign it. */
  readonly by: readonly Id[]
  /** The latest result of each of these services for the current revision. */
  readonly results: readonly CheckResultView[]
}

export interface CheckResultView {
  readonly person: Id
  /** Set for a trial. */
  readonly program?: Id
  /** The other programs of the service that had not answered when this one passed. */
  readonly awaits?: readonly Id[]
  /** The trial goes on, and its verdict will replace this result. */
  readonly interim?: boolean
  readonly outcome: CheckOutcome
  readonly attempt: number
  /** The log index of the state that the check saw. */
  readonly basedOn: Revision
  /** The paths that it read, each with all below it. */
  readonly reads: readonly Path[]
  readonly index: Revision
  readonly at: Ms
  readonly messageDigest: Hex32
  readonly envelope: Envelope
  /** The text and link as received. Empty for a reader who may not read all of `reads`. */
  readonly detached: readonly Uint8Array[]
  readonly counts: boolean
  /** The index at which it was outdated. From then on a pass does not count, and a fail still does. */
  readonly outdatedIndex?: Revision
  /** Set if the result does not count because of its service or key. */
  readonly whyNot?: Refusal
}
