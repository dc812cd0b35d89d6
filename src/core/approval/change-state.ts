import type { ChangeState } from './types.js'

/** The states in which a change can still become active. */
export const openStates = ['OPEN', 'APPROVED'] as const

export function isOpen(change: ChangeState | { readonly state: ChangeState }): boolean {
  const state = typeof change === 'string' ? change : change.state
  return state === 'OPEN' || state === 'APPROVED'
}
