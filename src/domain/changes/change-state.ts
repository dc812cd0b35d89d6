import {
  isOpen,
  isSystemPath,
  type ChangeKind,
  type ChangeState,
} from '../../core/approval/index.js'
import { publicFlagAt } from '../flags/index.js'
import { releaseTargetAt } from '../kubernetes/index.js'
import type { Explanation, EndView } from '../queries/index.js'
import { ageMark, phrase, type Phrase } from '../wording/index.js'

/** Every state of the life cycle, in its order. `satisfies` keeps the list complete. */
const inOrder = {
  OPEN: 0,
  APPROVED: 1,
  ACTIVE: 2,
  ROLLED_BACK: 3,
  REJECTED: 4,
  WITHDRAWN: 5,
  EXPIRED: 6,
  STALE: 7,
  SUPERSEDED: 8,
  VOIDED: 9,
} as const satisfies Record<ChangeState, number>

export const changeStates = Object.keys(inOrder) as readonly ChangeState[]

interface Stated<State extends string> {
  readonly state: State
  readonly end?: EndView | null | undefined
}

/** A temporary change that is over has the state ROLLED_BACK or ACTIVE, and both would mislead people. */
export function shownState<State extends string>({
  state,
  end,
}: Stated<State>): State | 'ENDED' | 'EXTENDED' {
  if (end?.state === 'ended') return 'ENDED'
  return end?.state === 'extended' ? 'EXTENDED' : state
}

/** False for a temporary change that has ended as it was signed. */
export const isRolledBack = (change: Stated<string>): boolean =>
  shownState(change) === 'ROLLED_BACK'

/** Counts the temporary changes whose end has restored values apart from the rollbacks. */
export function shownCounts({
  changesByState,
  endedChanges,
}: {
  readonly changesByState: Readonly<Partial<Record<ChangeState, number>>>
  readonly endedChanges?: number
}): Readonly<Partial<Record<ChangeState | 'ENDED', number>>> {
  if (endedChanges === undefined) return changesByState
  const rolledBack = (changesByState.ROLLED_BACK ?? 0) - endedChanges
  return { ...changesByState, ROLLED_BACK: rolledBack, ENDED: endedChanges }
}

/** Reports whether the change still needs review. An emergency change is ratified after it took effect. */
export function isShownAsDiff(state: ChangeState, kind?: ChangeKind): boolean {
  return isOpen(state) || (kind === 'emergency' && state === 'ACTIVE')
}

/** Reports whether a path's value is shown by what it means, from the verified old one, in every state of its change. */
export function isDescribed(path: string): boolean {
  return isSystemPath(path) || releaseTargetAt(path) !== null || publicFlagAt(path) !== undefined
}

const nextWords = {
  opens: 'Can be activated',
  expires: 'Expires',
  activates: 'Activates',
  advances: 'Moves to its next stage',
} as const

/** Returns a phrase such as "Expires in 2d unless it is approved". */
export function nextEventPhrase(
  state: ChangeState,
  { what, at }: NonNullable<Explanation['next']>,
  nowMs: number,
): Phrase {
  const unless = ` unless it is ${state === 'OPEN' ? 'approved' : 'activated'}`
  return phrase`${nextWords[what]} ${ageMark(at, nowMs)}${what === 'expires' ? unless : ''}`
}
