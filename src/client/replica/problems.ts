/** Words for the log and for the cluster why a replica does not run the cluster's values. */
import { CountersignError } from '../../base/errors.js'
import { shortId } from '../../base/short-id.js'
import { wasTried, type ValueFault } from './decision/faults.js'
import type {
  ValuesChoice,
  HeldChange,
  ReplicaObstacle,
  ValuesSelection,
} from './decision/types.js'
import { isUnset, type Values } from './decision/values.js'
import type { Program } from './program.js'
import type { DatedProblem, ReportedReplicaState } from './reporter.js'

export interface ReportedProblem {
  readonly kind: 'refused' | 'reverted'
  readonly revision: number
  readonly why: string
}

/** What a replica knows of itself. */
export interface ProblemPosition {
  readonly choice: ValuesChoice
  readonly snapshot: Values | undefined
  readonly running: ValuesSelection | undefined
  /** What the program is known to use, and how it fails with that. */
  readonly used: Pick<ValuesSelection, 'upTo' | 'ahead'> | undefined
  readonly failure: DatedProblem | undefined
}

export function whyOf({ message, details: { why } }: CountersignError): string {
  return typeof why === 'string' ? why : message
}

const causeOf = ({ error }: ValueFault): unknown => error.details['cause'] ?? error.code

/** True if the replica only misses its first values. They may not be approved yet, so nothing is blamed. */
export function isWaiting({
  choice: { target, obstacle },
  snapshot,
  running,
}: ProblemPosition): boolean {
  if (target !== undefined || obstacle === undefined || !isUnset(running?.values ?? []))
    return false
  const { fault } = obstacle
  return isUnset(snapshot ?? []) || causeOf(fault) === 'UNKNOWN_PATH'
}

const obstacleOf = (held: HeldChange | undefined): ReplicaObstacle | undefined =>
  held && { revision: held.deliveredAt, fault: held.fault }

const blamedIn = (target: ValuesChoice['target']): readonly HeldChange[] =>
  (target?.held ?? []).filter(({ isPutOff }) => !isPutOff)

/** Returns what other replicas should not try, or cannot take either. A change that a check holds back harms nobody. */
export const harmIn = ({ obstacle, target }: ValuesChoice): ReplicaObstacle | undefined =>
  obstacle ?? obstacleOf(blamedIn(target).findLast(({ fault }) => wasTried(fault)))

export function problemOf(position: ProblemPosition): ReportedProblem | undefined {
  const { choice, snapshot, running } = position
  const found = harmIn(choice) ?? obstacleOf(blamedIn(choice.target).at(-1))
  if (found === undefined || isWaiting(position)) return undefined
  const { revision, fault } = found
  const isLeftOver = snapshot !== undefined && isUnset(snapshot) && !isUnset(running?.values ?? [])
  const lead = isLeftOver ? 'it still runs with values that were rolled back or deleted: ' : ''
  const kind = fault.kind === 'reverted' ? 'reverted' : 'refused'
  return { kind, revision, why: lead + whyOf(fault.error) }
}

export function stateOf(position: ProblemPosition, restarts: boolean): ReportedReplicaState {
  const { choice, running, used, failure } = position
  const { upTo: revision = 0, ahead = [] } = used ?? {}
  const { target = running } = choice
  // With revision 0, the nodes would take a held change for a replica that cannot start.
  const held = revision === 0 ? [] : (target?.held ?? [])
  const deliveriesOf = (isTried: boolean): readonly number[] =>
    held
      .filter(({ fault, isPutOff }) => isTried === (wasTried(fault) || isPutOff))
      .map(({ deliveredAt }) => deliveredAt)
  const problem = choice.obstacle || held.length > 0 ? problemOf(position) : undefined
  return {
    revision,
    problem: problem && failure ? worseOf(choice, problem, failure) : (problem ?? failure),
    isWaiting: revision === 0 && isUnset(target?.values ?? []),
    heldBack: deliveriesOf(false),
    skipped: deliveriesOf(true),
    ahead,
    isRestartDue: restarts && revision > 0 && revision < (target?.upTo ?? 0),
  }
}

/** A report has one problem. A refusal may last for long, and must not hide that the program is down. */
function worseOf(
  choice: ValuesChoice,
  refusal: ReportedProblem,
  failure: DatedProblem,
): DatedProblem {
  if (harmIn(choice) === undefined || refusal.revision < failure.revision) return failure
  if (choice.obstacle !== undefined || failure.kind !== 'failing') return refusal
  // The values that it gave up may have ended the program, so their turns must stay stopped.
  return { ...failure, revision: refusal.revision }
}

interface Notice {
  /** A notice is logged once, for as long as it applies. */
  readonly key: string
  readonly isTried: boolean
  readonly tell: (program: Program) => void
}

export function noticesOf(
  { target, obstacle, warning }: ValuesChoice,
  waits: boolean,
): readonly Notice[] {
  const notices = blamedIn(target).map((held): Notice => ({
    key: held.changeId,
    isTried: wasTried(held.fault),
    tell: (program) => program.problem(heldError(held)),
  }))
  if (warning !== undefined)
    notices.push({ key: warning, isTried: false, tell: (program) => program.warn(warning) })
  if (obstacle !== undefined) {
    const { error } = obstacle.fault
    notices.push({
      key: `${obstacle.revision} ${whyOf(error)}`,
      isTried: wasTried(obstacle.fault),
      tell: (program) => {
        if (!waits) program.problem(error)
        else program.waiting(whyOf(error))
      },
    })
  }
  return notices
}

function heldError({ changeId, revision, fault, unproven }: HeldChange): CountersignError {
  const id = shortId(changeId)
  const cause = causeOf(fault)
  const why = whyOf(fault.error)
  const unset =
    unproven === undefined
      ? ''
      : ` No earlier value of ${unproven} can be verified, so it is not set.`
  const message = `The service has refused the values of index ${revision}: ${why.replace(/\.?$/, '.')} It runs without change ${id}, and still gets other changes.${unset}`
  const next = `${correctionOf(fault)} the value, or roll that change back. See: countersign show ${id}`
  const details = { why, cause, changeId, next }
  return new CountersignError('VALUES_REFUSED', message, { details, cause: fault.error })
}

/**
 * Returns the error with which a job ends if these are not the cluster's values. A service gets the right ones once the
 * fault is fixed, but a job would have done its whole work with the old ones.
 */
export function outdatedError({ target, obstacle }: ValuesChoice): CountersignError | undefined {
  const held = blamedIn(target).at(-1) ?? target?.held.at(-1)
  const fault = obstacle?.fault ?? held?.fault
  if (fault === undefined) return undefined
  const changeId = obstacle === undefined ? held?.changeId : undefined
  const id = changeId && shortId(changeId)
  const why = whyOf(fault.error)
  const message = `${id ? `Change ${id}` : 'A change'} is approved, but cannot be delivered: ${why.replace(/\.?$/, '.')} A job must not use the values from before it.`
  const see = id ? `countersign show ${id}` : 'countersign changes'
  const next = `${correctionOf(fault)} the value, or roll that change back. Then run this again. See: ${see}`
  const details = { why, cause: causeOf(fault), ...(id && { changeId }), next }
  return new CountersignError('VALUES_REFUSED', message, { details, cause: fault.error })
}

function correctionOf(fault: ValueFault): string {
  const advice = adviceOf(fault)
  return advice === undefined ? 'Correct' : `${advice} Otherwise correct`
}

/** The value may be right, and the replica's identity or template wrong. */
function adviceOf(fault: ValueFault): string | undefined {
  const cause = causeOf(fault)
  const { next } = fault.error.details
  if (cause === 'CANNOT_OPEN') return 'If the service has got a new identity, restart it.'
  return cause === 'INPUT_INVALID' && typeof next === 'string' ? next : undefined
}

export function revertedError(revision: number, before: number): CountersignError {
  const message = `The cluster was lost after index ${revision} was applied. Went back to index ${before}.`
  return new CountersignError('VALUES_REVERTED', message, { details: { revision } })
}

export const waitingText = (why: string): string =>
  `Waiting for the first values to be set, and to reach this replica: ${why}`
