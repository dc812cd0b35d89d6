/**
 * Tracks which services read which paths, for risk reports. A watcher may name itself and may connect to any node, but
 * only the leader analyses changes. So each follower periodically sends its named watchers to the leader.
 */
import { covers } from '../../../base/prefixes.js'
import type { TimeSlices } from '../../../base/time-slices.js'
import { isReadMode } from '../../../core/approval/index.js'
import type { NodeId } from '../../../core/raft/index.js'
import type { RiskReport, Subject } from '../../../domain/risk/index.js'
import { asJson, type Json } from '../../../core/signing/index.js'
import type { Machine } from '../../../domain/queries/index.js'
import type { Command } from '../../../core/state-machine/index.js'
import type { LeadershipTracker } from '../engine/leadership.js'
import { watchModesMax } from '../engine/watch-hub.js'
import type { Clock, Consumer, NodePort, Peers, WatchMode } from '../ports/index.js'
import type { ServiceReview } from './services/service-review.js'

const reportEveryMs = 5_000
/** A follower's list stays valid long enough to survive two lost messages. */
const countsForMs = 3 * reportEveryMs
/** The most watchers that one node reports. Hundreds of names make a risk report no more useful than fifty. */
export const consumersMax = 500

interface ConsumersOptions {
  readonly peers: Pick<Peers, 'sendFrame'>
  readonly clock: Pick<Clock, 'monotonicMs' | 'after'>
  readonly leadership: () => Pick<LeadershipTracker, 'leads' | 'leader'>
  readonly watching: () => readonly Consumer[]
  readonly modes: () => readonly WatchMode[]
}

export class Consumers {
  readonly #options: ConsumersOptions
  readonly #reported = new Map<
    NodeId,
    {
      readonly atMs: number
      readonly all: readonly Consumer[]
      readonly modes: readonly WatchMode[]
    }
  >()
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

  received(from: NodeId, all: readonly Consumer[], modes: readonly WatchMode[] = []): void {
    this.#reported.set(from, {
      atMs: this.#options.clock.monotonicMs(),
      all,
      modes: modes
        .slice(0, watchModesMax)
        .filter(({ mode }) => mode !== undefined && isReadMode(mode)),
    })
  }

  /** Returns how the watchers that send no reports say that they read. */
  modes(): readonly WatchMode[] {
    const since = this.#options.clock.monotonicMs() - countsForMs
    const others = [...this.#reported.values()].flatMap(({ atMs, modes }) =>
      atMs < since ? [] : modes,
    )
    return [...this.#options.modes(), ...others]
  }

  /** Returns the sorted names of the known consumers of any of the paths. */
  of(paths: readonly string[]): readonly string[] {
    const since = this.#options.clock.monotonicMs() - countsForMs
    const others = [...this.#reported.values()].flatMap(({ atMs, all }) =>
      atMs < since ? [] : all,
    )
    const reading = [...this.#options.watching(), ...others].filter(({ prefix }) =>
      paths.some((path) => covers(prefix, path)),
    )
    return [...new Set(reading.map(({ name }) => name))].sort()
  }

  #report(): void {
    const { leads, leader } = this.#options.leadership()
    if (leads || leader === null) return
    const all = this.#options.watching().slice(0, consumersMax)
    const modes = this.#options.modes()
    if (all.length + modes.length === 0) return
    this.#options.peers.sendFrame(leader, {
      kind: 'consumers',
      consumers: all,
      ...(modes.length > 0 && { modes }),
    })
  }
}

/** The most previews analysed at a time. Further ones get no risk report. */
const previewsMax = 2

interface RiskReportsOptions {
  readonly machine: Pick<Machine, 'reads'>
  readonly read: NodePort['read']
  readonly clock: Pick<Clock, 'wallMs'>
  readonly consumers: Pick<Consumers, 'of'>
  readonly services: Pick<ServiceReview, 'findings'>
  readonly timeSlices: TimeSlices
  readonly assess: (subject: Subject) => Promise<RiskReport>
}

/** Makes risk reports that include the consumers of the changed paths, which only the node knows. */
export class RiskReports {
  readonly #options: RiskReportsOptions
  #previews = 0

  constructor(options: RiskReportsOptions) {
    this.#options = options
  }

  readonly assess = (subject: Subject): Promise<RiskReport> => {
    const written = subject.choices?.tried.flat() ?? subject.edits
    const consumers = this.#options.consumers.of(written.map(({ path }) => path))
    return this.#options.assess({ ...subject, consumers })
  }

  readonly preview = async (command: Command): Promise<Json | null> => {
    const { machine, read, clock, timeSlices, services } = this.#options
    // Previews share a queue with real reports, and clients can request any number of them.
    if (this.#previews >= previewsMax) return null
    this.#previews += 1
    try {
      const undeliverable = await services.findings(command)
      const steps = await read('linearizable', () =>
        machine.reads.proposedSubject(command, undeliverable),
      )
      const subject = await timeSlices.run(steps.value)
      if (subject === undefined) return null
      // Log time, the cluster's agreed time, stands still in an idle cluster. The real proposal would advance it.
      const now = Math.max(subject.now, clock.wallMs())
      return asJson(await this.assess({ ...subject, now }))
    } finally {
      this.#previews -= 1
    }
  }
}
