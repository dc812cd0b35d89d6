/** What clients read and watch on this node, and when they get nothing. */
import { CountersignError } from '../../base/errors.js'
import type { Event, ReadOutcome } from '../../raft/index.js'
import type { MachineReads } from '../../state-machine/index.js'
import type { ClusterNodeOptions } from '../cluster-node-options.js'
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
  readonly hint: LeaderHint
  readonly appliedIndex: () => number
  readonly isStopping: () => boolean
  readonly push: (event: Event) => void
}

interface Waiting {
  readonly resolve: () => void
  readonly reject: (error: CountersignError) => void
}

export class Reads {
  readonly present: PresentState
  readonly #parts: ReadsParts
  /** Linearizable reads that wait for a ReadIndex round of the core (dissertation 6.4). */
  readonly #waiting = new Map<number, Waiting>()
  #lastId = 0

  constructor(parts: ReadsParts) {
    this.#parts = parts
    const { identity, machine } = parts.options
    const { reads } = machine
    this.present = {
      clusterId: () => identity.clusterId,
      get: (path, viewer) => reads.get(path, viewer),
      list: (prefix, page, viewer) => reads.list(prefix, page, viewer),
      pathsOf: (changeId) => reads.pathsOf(changeId),
    }
  }

  /** As {@link NodePort.read}. */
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

  /** As {@link NodePort.watch}. */
  readonly watch: NodePort['watch'] = (request, next) => {
    const { options, watches, isStopping } = this.#parts
    if (isStopping()) throw nodeStopping()
    refuseLost(options.machine.reads.lost(), request)
    return watches.watch(request, next)
  }

  /** As {@link NodePort.refuseClients}. */
  readonly refuseClients = (): void => {
    const { options, hint } = this.#parts
    if (options.machine.reads.isolated().includes(options.identity.nodeId)) throw hint.isolated()
  }

  /** What came of a ReadIndex round. */
  outcome(outcome: ReadOutcome): void {
    const waiting = this.#waiting.get(outcome.id)
    if (waiting === undefined) return
    this.#waiting.delete(outcome.id)
    if (outcome.kind === 'ready') waiting.resolve()
    else waiting.reject(outcome.leader === null ? noQuorum() : this.#parts.hint.notLeader())
  }

  close(): void {
    const all = [...this.#waiting.values()]
    this.#waiting.clear()
    for (const { reject } of all) reject(nodeStopping())
  }

  /** Resolves when the applied state of this node is at least as new as the call. */
  #untilCurrent(): Promise<void> {
    this.#lastId += 1
    const id = this.#lastId
    return new Promise((resolve, reject) => {
      this.#waiting.set(id, { resolve, reject })
      this.#parts.push({ kind: 'read', id })
    })
  }
}

/**
 * A client that saw a revision undone by a restore must read everything again. So must one that wants
 * proof of what happened before: the log that proves it has ended. Throws COMPACTED.
 */
export function refuseLost(
  lost: ReturnType<MachineReads['lost']>,
  { afterRevision, isProven = false }: WatchRequest,
): void {
  if (lost === null || afterRevision === undefined || afterRevision >= lost.before - 1) return
  if (afterRevision <= lost.after && !isProven) return
  throw new CountersignError(
    'COMPACTED',
    `The cluster was restored. Changes after revision ${String(lost.after)} are lost. Of earlier changes, only the values that are still current can be verified.`,
    { details: { lostAfter: lost.after, goesOnAt: lost.before } },
  )
}
