/**
 * Which services read what, for the reports on changes. A watcher may give its name, and may watch any node; only
 * the leader looks at changes. So each node tells the leader from time to time who watches it.
 */
import type { Turns } from '../../base/turns.js'
import type { NodeId } from '../../raft/index.js'
import type { RiskReport, Subject } from '../../risk/index.js'
import type { Json } from '../../signing/index.js'
import type { Command, Machine } from '../../state-machine/index.js'
import type { LeadershipRecord } from '../engine/leadership.js'
import { covers } from '../engine/watch-hub.js'
import type { Clock, Consumer, NodePort, Peers } from '../ports/index.js'

const reportEveryMs = 5_000
/** What was said counts while two further words may get lost. */
const countsForMs = 3 * reportEveryMs
/** Of one node. A report that names hundreds of services says no more than one that names fifty. */
export const consumersMax = 500

interface ConsumersOptions {
  readonly peers: Pick<Peers, 'sendConsumers'>
  readonly clock: Pick<Clock, 'monotonicMs' | 'after'>
  readonly leadership: () => Pick<LeadershipRecord, 'leads' | 'leader'>
  /** Those who watch this node. */
  readonly watching: () => readonly Consumer[]
}

export class Consumers {
  readonly #options: ConsumersOptions
  readonly #heard = new Map<NodeId, { readonly atMs: number; readonly all: readonly Consumer[] }>()
  #cancel: () => void = () => undefined

  constructor(options: ConsumersOptions) {
    this.#options = options
  }

  start(): void {
    this.#cancel = this.#options.clock.after(reportEveryMs, () => {
      this.#report()
      this.start()
    })
  }

  stop(): void {
    this.#cancel()
  }

  heard(from: NodeId, all: readonly Consumer[]): void {
    this.#heard.set(from, { atMs: this.#options.clock.monotonicMs(), all })
  }

  /** The names of those who read one of the paths, as far as this node knows; in their order. */
  of(paths: readonly string[]): readonly string[] {
    const since = this.#options.clock.monotonicMs() - countsForMs
    const others = [...this.#heard.values()].flatMap(({ atMs, all }) => (atMs < since ? [] : all))
    const reading = [...this.#options.watching(), ...others].filter(({ prefix }) =>
      paths.some((path) => covers(prefix, path)),
    )
    return [...new Set(reading.map(({ name }) => name))].sort()
  }

  #report(): void {
    const { leads, leader } = this.#options.leadership()
    if (leads || leader === null) return
    const all = this.#options.watching().slice(0, consumersMax)
    if (all.length > 0) this.#options.peers.sendConsumers(leader, all)
  }
}

/** Of previews at once; for more there is no word on their risk. */
const previewsMax = 2

interface RiskReportsOptions {
  readonly machine: Pick<Machine, 'reads'>
  readonly read: NodePort['read']
  readonly clock: Pick<Clock, 'wallMs'>
  readonly consumers: Pick<Consumers, 'of'>
  readonly turns: Turns
  /** What is found in a change. */
  readonly assess: (subject: Subject) => Promise<RiskReport>
}

/** Reports on changes that name who reads what is changed: only the node knows who follows the configuration. */
export class RiskReports {
  readonly #options: RiskReportsOptions
  #previews = 0

  constructor(options: RiskReportsOptions) {
    this.#options = options
  }

  readonly assess = (subject: Subject): Promise<RiskReport> => {
    const consumers = this.#options.consumers.of(subject.edits.map(({ path }) => path))
    return this.#options.assess({ ...subject, consumers })
  }

  /** As {@link NodePort.previewRisk}. */
  readonly preview = async (command: Command): Promise<Json | null> => {
    const { machine, read, clock, turns } = this.#options
    // Reports wait in the same queue, and a preview can be asked for again and again.
    if (this.#previews >= previewsMax) return null
    this.#previews += 1
    try {
      const steps = await read('linearizable', () => machine.reads.proposedSubject(command))
      const subject = await turns.run(steps.value)
      if (subject === undefined) return null
      // Log time stands still while nothing happens; the proposal would move it on.
      const now = Math.max(subject.now, clock.wallMs())
      return (await this.assess({ ...subject, now })) as unknown as Json
    } finally {
      this.#previews -= 1
    }
  }
}
