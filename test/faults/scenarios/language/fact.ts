import type { ScenarioCluster } from '../cluster/scenario-cluster.js'

export interface Finding {
  readonly holds: boolean
  /** The actual state, for the failure message. */
  readonly found: string
}

export type Fact = (cluster: ScenarioCluster) => Finding
