/** An edge that watches replicas with the real registry, and reports all of them whenever one changes and in a heartbeat. */
import { atOnce } from '../../../../src/base/steps.js'
import { ReplicaRegistry, type HeardReport } from '../../../../src/domain/rollouts/registry.js'
import { everyMs } from './sim-replicas.js'

export class SimEdge {
  readonly registry = new ReplicaRegistry({ startedAt: 0, changed: () => (this.#dueMs = 0) })
  #dueMs = 0

  /** Returns the batch that it sends now, if any. */
  step(wallMs: number): HeardReport | null {
    const { registry } = this
    atOnce(registry.advance(wallMs))
    if (wallMs < this.#dueMs) return null
    this.#dueMs = wallMs + everyMs
    const units = [...registry.keys()].flatMap((key) => registry.reportOf(key, wallMs) ?? [])
    return { person: 'edge', source: 'edge', at: wallMs, everyMs, relays: registry.size, units }
  }
}
