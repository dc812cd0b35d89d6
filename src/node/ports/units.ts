import type { KnownUnit } from '../../incidents/index.js'

/** What this node has heard of the units that read the configuration. */
export interface UnitsPort {
  /** Returns the same array until something is heard or changes. */
  units(): readonly KnownUnit[]
  /** False while units may be missing because the node has just started. Conclude nothing until then. */
  isComplete(): boolean
}
