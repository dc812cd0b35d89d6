/** The states of a change. */
import type { ChangeKind, ChangeState } from '../../approval/index.js'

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

/** Reports whether a change still awaits approval or activation. */
export function isOpenState(state: ChangeState): boolean {
  return state === 'OPEN' || state === 'APPROVED'
}

/** Reports whether the change still needs review. An emergency change is ratified after it took effect. */
export function isShownAsDiff(state: ChangeState, kind?: ChangeKind): boolean {
  return isOpenState(state) || (kind === 'emergency' && state === 'ACTIVE')
}
