/** Those who asked a pipeline for a change, and who therefore cannot approve it. */
import { CountersignError } from '../../base/errors.js'
import { withAdvice } from '../../base/failures.js'
import { plainWords } from '../../domain/wording/index.js'

export interface Requesters {
  /** The accounts to put into the proposal. */
  readonly requestedBy: readonly string[]
  /** The owners of these accounts. */
  readonly people: readonly string[]
  /** Warnings to add to the reason. Approvers must know if nothing prevents the requester from approving. */
  readonly caveats: readonly string[]
}

/** Adds to POLICY_UNSATISFIABLE that the requesters cannot approve, which the nodes' refusal does not say. */
export function explainUnsatisfiable(thrown: unknown, { people }: Requesters): CountersignError {
  const error = CountersignError.from(thrown)
  if (error.code !== 'POLICY_UNSATISFIABLE' || people.length === 0) return error
  const message = `${people.join(', ')} asked for this change, and so cannot approve it. Nor can its author and sponsor. ${plainWords(error.message)}`
  const next =
    'Have the sponsor, or somebody who is no approver, start the job. Or add an approver: `countersign invite`.'
  return withAdvice(error, next, message)
}
