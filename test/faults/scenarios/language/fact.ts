import type { ScenarioCluster } from '../world/world.js'

export interface Finding {
  readonly holds: boolean
  /** The actual state, for the failure message. */
  readonly found: string
}

export type Fact = (cluster: ScenarioCluster) => Finding
