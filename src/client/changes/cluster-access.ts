import type { ClusterDirectory, CountersignClient } from '../index.js'

/** A cluster's trusted files and a client for it. Both are loaded on first use and then reused. */
export interface ClusterAccess {
  readonly cluster: () => Promise<ClusterDirectory>
  readonly client: () => Promise<CountersignClient>
}
