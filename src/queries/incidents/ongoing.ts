/** An incident that is not over, as the status of a node lists it. */
import type { Hex16, Ms } from '../../approval/index.js'

export interface OngoingIncident {
  readonly changeId: Hex16
  readonly title: string
  /** The state of the change's incident, or `unblamed` if nobody has blamed it or rolled it back. */
  readonly state: string
  /** The first harm. */
  readonly since: Ms
  /** The units that read its paths and report a problem. */
  readonly failing: number
  /** Those that have stopped reporting. */
  readonly silent: number
}

/** Returns the rest of a sentence whose subject is the change. */
export function ongoingText({ state, failing, silent }: OngoingIncident): string {
  const counted = (count: number, what: string): readonly string[] =>
    count === 0 ? [] : [`${count} ${what} ${count === 1 ? 'unit' : 'units'}`]
  const units = [...counted(failing, 'failing'), ...counted(silent, 'silent')].join(' and ')
  if (state === 'unblamed') return `has ${units}, and is still active`
  if (state === 'rolled-back') {
    return `was rolled back, but ${units === '' ? 'the service has not recovered yet' : `has ${units}`}`
  }
  return `was blamed, ${units === '' ? '' : `has ${units}, `}and is still active`
}
