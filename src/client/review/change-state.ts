/** The states of a change. */
import type { ChangeKind, ChangeState } from '../../approval/index.js'

/** Every state of the life cycle, in its order. The type check below holds it complete. */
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

/** Still to be decided about, or to be activated. */
export function isOpenState(state: ChangeState): boolean {
  return state === 'OPEN' || state === 'APPROVED'
}

/** Whether people still have to judge what it changes. An emergency is ratified after it took effect. */
export function isShownAsDiff(state: ChangeState, kind?: ChangeKind): boolean {
  return isOpenState(state) || (kind === 'emergency' && state === 'ACTIVE')
}
