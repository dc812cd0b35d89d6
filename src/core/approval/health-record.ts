/** How the replicas have fared with the values of a change, in the time that one node has watched (feature level 15). */
export interface HealthRecord {
  /** The log index of the activation, or of the rollback if the record is about the restored values. */
  readonly revision: number
  /** `unwell` from a failure until the replicas have recovered. */
  readonly units: 'well' | 'unwell'
  readonly wellMs: number
  readonly unwellMs: number
}
