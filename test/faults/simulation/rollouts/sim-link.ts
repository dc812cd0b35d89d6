/** What connects the replicas of a simulated fleet with the cluster: its changes, their reports and their turns. */
import type { ReplicaReport } from '../../../../src/core/approval/index.js'
import type { Reach, Turn, TurnQuestion } from '../../../../src/domain/rollouts/index.js'
import { SimLog } from '../replicas/sim-log.js'
import type { SimCluster } from './sim-cluster.js'
import { SimEdge } from './sim-edge.js'
import { everyMs } from './sim-replicas.js'

export class SimLink {
  readonly log = new SimLog()
  readonly clock: SimCluster['clock']
  readonly #reaches = new Map<string, Reach>()
  readonly #cluster: SimCluster
  readonly #edge: SimEdge | null

  constructor(cluster: SimCluster, hasEdge: boolean) {
    this.#cluster = cluster
    this.#edge = hasEdge ? new SimEdge() : null
    this.clock = cluster.clock
    cluster.harness.listeners.add(({ index }) => {
      this.log.index = index
      for (const change of this.log.standing) {
        const reach = cluster.reachOf(change.changeId)
        const { rolledBackAt } = reach.change
        this.#reaches.set(change.changeId, reach)
        if (rolledBackAt !== undefined) this.log.undo(change, rolledBackAt, false)
      }
    })
  }

  /** Serves an active change to the replicas, with its id as each of its values. */
  publish(changeId: string): void {
    const reach = this.#cluster.reachOf(changeId)
    const { paths, delivery } = reach.change
    this.log.activate({
      changeId,
      kind: this.#cluster.harness.machine.reads.delivered(changeId)?.isUrgent
        ? 'emergency'
        : 'change',
      index: delivery.moves[0]?.index ?? 0,
      writes: new Map(paths.map((path) => [path, changeId])),
      deliveredAt: (unit) => (this.#reaches.get(changeId) ?? reach).deliveredAt({ unit }),
    })
  }

  send(person: string, report: ReplicaReport): void {
    const heard = { person, everyMs, units: [report] }
    if (this.#edge === null) this.#cluster.deliver(heard)
    else this.#edge.registry.take(heard, this.#cluster.clock.wallMs())
  }

  turn(question: TurnQuestion): Promise<Turn> {
    return this.#cluster.turn({ ...question, relay: this.#edge ? 'edge' : '' })
  }

  rollbackUntil(changeId: string): number {
    const change = this.#cluster.harness.machine.reads.delivered(changeId)
    return change === undefined || change.triggers.length === 0 ? 0 : (change.until ?? Infinity)
  }

  async step(): Promise<void> {
    // The replicas finish what they have begun before time goes on.
    await new Promise(setImmediate)
    const batch = this.#edge?.step(this.#cluster.clock.wallMs())
    if (batch) this.#cluster.deliver(batch)
  }
}
