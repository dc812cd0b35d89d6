/** What connects the units of a simulated fleet with the cluster: their reports, and the real code with which they take turns. */
import type { UnitReport } from '../../../../src/approval/index.js'
import { TurnTaker } from '../../../../src/unit/turn-taker.js'
import type { SimCluster } from './sim-cluster.js'
import { SimEdge } from './sim-edge.js'
import { everyMs } from './sim-units.js'

export class SimLink {
  readonly #cluster: SimCluster
  readonly #edge: SimEdge | null

  constructor(cluster: SimCluster, hasEdge: boolean) {
    this.#cluster = cluster
    this.#edge = hasEdge ? new SimEdge() : null
  }

  send(person: string, report: UnitReport): void {
    const heard = { person, everyMs, units: [report] }
    if (this.#edge === null) this.#cluster.deliver(heard)
    else this.#edge.registry.take(heard, this.#cluster.clock.wallMs())
  }

  takeTurns(person: string, reportOf: () => UnitReport): TurnTaker {
    const { clock } = this.#cluster
    return new TurnTaker({
      ask: (question) =>
        this.#cluster.turn({
          ...reportOf(),
          ...question,
          person,
          isInPlace: false,
          relay: this.#edge ? 'edge' : '',
        }),
      announce: () => {
        this.send(person, reportOf())
        return Promise.resolve()
      },
      note: () => undefined,
      clock: {
        now: clock.wallMs,
        pause: (ms) => new Promise((resolve) => clock.after(ms, resolve)),
      },
    })
  }

  step(): void {
    const batch = this.#edge?.step(this.#cluster.clock.wallMs())
    if (batch) this.#cluster.deliver(batch)
  }
}
