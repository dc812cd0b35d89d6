import { isOpen, isSystemPath, type ChangeKind, type ChangeState } from '../../approval/index.js'
import { releaseTargetAt } from '../../kubernetes/index.js'
import type { Explanation } from '../../queries/index.js'
import { ageMark, phrase, type Phrase } from './phrase.js'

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

/** Reports whether the change still needs review. An emergency change is ratified after it took effect. */
export function isShownAsDiff(state: ChangeState, kind?: ChangeKind): boolean {
  return isOpen(state) || (kind === 'emergency' && state === 'ACTIVE')
}

/** Reports whether a path's value is shown by what it means, from the verified old one, in every state of its change. */
export function isDescribed(path: string): boolean {
  return isSystemPath(path) || releaseTargetAt(path) !== null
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
