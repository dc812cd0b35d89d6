/** Decides who may sign a trial. It needs no rule, and blocks nothing without one (docs/reference/approval-features.md#trials). */
import { limits } from '../../approval/limits.js'
import { isTrialOf, reachOf } from '../../approval/rules/trials.js'
import { trialName } from '../../approval/service-scope.js'
import type { CheckBody, Id } from '../../approval/types.js'
import { refusal, type Refusal } from '../../../base/errors.js'
import type { ReadContext } from '../apply-context.js'
import { checkRowPrefix, type ChangeRow, type CheckRow } from '../state/records.js'
import type { State } from '../state/state.js'

/** Returns the latest result of each program for the current revision, of one service or of all. */
export function trialRows(state: State, change: ChangeRow, service?: Id): readonly CheckRow[] {
  const prefix = `${checkRowPrefix(change)}${trialName}@${service === undefined ? '' : `${service}@`}`
  return state.checks
    .firstIds(prefix)
    .flatMap((id) => state.checks.get(id) ?? [])
    .filter(({ program }) => program !== undefined)
}

/** Only the newest result of a service says what is awaited, so that a new pass can give up on a program that has left. */
export function awaitsProgram(
  results: readonly Pick<CheckRow, 'index' | 'program' | 'awaits'>[],
): boolean {
  const [newest] = results.toSorted((a, b) => b.index - a.index)
  return newest?.awaits?.some((id) => results.every(({ program }) => program !== id)) === true
}

export function checkTrial(
  { state, reader }: ReadContext,
  change: ChangeRow,
  { name, person, keyId, program }: CheckBody,
): Refusal | null {
  const { governance } = state
  const reaches = reachOf(reader.body(change).ops)
  if (!isTrialOf(governance, name, person) || !reaches(governance.person(person))) {
    const message = `Only a service whose scope this change reaches may sign the check ${trialName} for a program.`
    return refusal('NOT_A_CHECKER', message, { check: name, person, by: [] })
  }
  if (program === undefined) {
    const message = 'A trial must name its program. Use `exec --trial`, or `trial` in a plan.'
    return refusal('BODY_INVALID', message, { field: 'program' })
  }
  // Each key has its own count, so that a stolen one cannot lock out its replacement.
  const others = trialRows(state, change, person).filter(
    (row) => row.keyId === keyId && row.program !== program,
  )
  const most = limits.trialProgramsMax
  if (others.length < most) return null
  const message = `${person} has tried this revision with ${most} programs, which is the limit.`
  return refusal('QUOTA_EXCEEDED', message, { quota: 'checks', most })
}
