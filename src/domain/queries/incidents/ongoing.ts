/** An incident that is not over, as the status of a node lists it. */
import type { Hex16, Ms } from '../../../core/approval/index.js'

export interface OngoingIncident {
  readonly changeId: Hex16
  readonly title: string
  /** The state of the change's incident, or `unblamed` if nobody has blamed it or rolled it back. */
  readonly state: string
  /** The first harm. */
  readonly since: Ms
  /** The replicas that read its paths and report a problem. */
  readonly failing: number
  /** Those that have stopped reporting. */
  readonly silent: number
  /** Set if the change was temporary, and its end has restored the earlier values. */
  readonly hasEnded?: boolean
  /** The kind of the node's verdict on the change. */
  readonly verdict?: string
  /** `errors` or `slowness`, if the requests of its replicas are surely worse than before. */
  readonly requestHarm?: string
}
