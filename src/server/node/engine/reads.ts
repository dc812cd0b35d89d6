import { CountersignError } from '../../../base/errors.js'
import type { Event, ReadOutcome } from '../../../core/raft/index.js'
import type { MachineReads } from '../../../domain/queries/index.js'
import type { ClusterNodeOptions } from '../cluster-node-options.js'
import type { Removal } from '../membership/removal.js'
import type {
  ConfigReads,
  Consistency,
  NodePort,
  PresentState,
  WatchRequest,
} from '../ports/index.js'
import { noQuorum, nodeStopping, type LeaderHint, type LeaderWait } from './leadership.js'
import type { WatchHub } from './watch-hub.js'

interface ReadsParts {
  readonly options: Pick<ClusterNodeOptions, 'machine' | 'identity'>
  readonly watches: WatchHub
  readonly leaderWait: LeaderWait
  readonly removal: Removal
  readonly hint: LeaderHint
  readonly appliedIndex: () => number
  readonly isStopping: () => boolean
  readonly push: (event: Event) => void
}

/** Linearizable reads that share one ReadIndex round of the core (dissertation 6.4). */
class Round {
  readonly id: number
  readers = 0
  /** Resolves when the applied state is at least as new as the start of the round. */
  readonly ended: Promise<void>
  end: (error?: CountersignError) => void = () => undefined

  constructor(id: number) {
    this.id = id
    this.ended = new Promise((resolve, reject) => {
      this.end = (error) => (error === undefined ? resolve() : reject(error))
    })
  }
}

export class Reads {
  readonly present: PresentState
  readonly #parts: ReadsParts
  /** The round that the core has started. A read that arrives later cannot join it. */
  #current: Round | null = null
  /** Collects reads until the current round ends and the core starts this one. */
  #next: Round | null = null
  #lastId = 0

  constructor(parts: ReadsParts) {
    this.#parts = parts
    const { identity, machine } = parts.options
    const { reads } = machine
    this.present = {
      clusterId: () => identity.clusterId,
      revision: () => machine.status().appliedIndex,
      get: (path, viewer) => reads.get(path, viewer),
      list: (prefix, page, viewer) => reads.list(prefix, page, viewer),
      filterFor: (person, login) => reads.filterFor(person, login),
    }
  }

  readonly read = async <T>(
    consistency: Consistency,
    query: (reads: ConfigReads) => T,
  ): Promise<{ readonly value: T; readonly revision: number }> => {
    const { options, leaderWait, appliedIndex, isStopping } = this.#parts
    if (consistency === 'linearizable') {
      await leaderWait.untilKnown()
      await this.#untilCurrent()
    } else if (isStopping()) {
      throw nodeStopping()
    }
    return { value: query(options.machine.reads), revision: appliedIndex() }
  }

  readonly watch: NodePort['watch'] = (request, next) => {
    const { options, watches, isStopping } = this.#parts
    if (isStopping()) throw nodeStopping()
    refuseLost(options.machine.reads.lost(), request)
    return watches.watch(request, next)
  }

  readonly refuseClients: NodePort['refuseClients'] = (read) => {
    const { options, hint, removal } = this.#parts
    if (removal.signal.aborted) return removal.refuse(read)
    if (options.machine.reads.isolated().includes(options.identity.nodeId)) throw hint.isolated()
  }

  /** The number of unanswered linearizable reads. */
  get waiting(): number {
    return (this.#current?.readers ?? 0) + (this.#next?.readers ?? 0)
  }

  /** Called when the core has been given the `read` event. */
  roundBegan(): void {
    this.#current = this.#next
    this.#next = null
  }

  /** Ends the current ReadIndex round, and starts the next one if reads are waiting. */
  outcome(outcome: ReadOutcome): void {
    const round = this.#current
    if (round?.id !== outcome.id) return
    this.#current = null
    if (outcome.kind === 'ready') round.end()
    else round.end(outcome.leader === null ? noQuorum() : this.#parts.hint.notLeader())
    if (this.#next !== null) this.#parts.push({ kind: 'read', id: this.#next.id })
  }

  close(): void {
    this.#current?.end(nodeStopping())
    this.#next?.end(nodeStopping())
    this.#current = null
    this.#next = null
  }

  /** Resolves when the applied state of this node is at least as new as the call. */
  #untilCurrent(): Promise<void> {
    if (this.#next === null) {
      this.#lastId += 1
      this.#next = new Round(this.#lastId)
      if (this.#current === null) this.#parts.push({ kind: 'read', id: this.#lastId })
    }
    this.#next.readers += 1
    return this.#next.ended
  }
}

/**
 * Throws COMPACTED if the client must read everything again after a disaster restore. That is the case if it saw a
 * revision that was lost, or if it wants proofs from before the restore, whose audit log has ended.
 */
export function refuseLost(
  lost: ReturnType<MachineReads['lost']>,
  { afterRevision, isProven = false }: WatchRequest,
): void {
  if (lost === null || afterRevision === undefined || afterRevision >= lost.before - 1) return
  if (afterRevision <= lost.after && !isProven) return
  throw new CountersignError(
    'COMPACTED',
    `The cluster was restored. Changes after index ${lost.after} are lost. Of earlier changes, only the values that are still current can be verified.`,
    { details: { lostAfter: lost.after, goesOnAt: lost.before } },
  )
}
