import type { Logger } from 'pino'
import { CountersignError } from '../../../base/errors.js'
import type { TimeSlices } from '../../../base/time-slices.js'
import { logIndex, type Event, type NodeId, type SnapshotMeta } from '../../../core/raft/index.js'
import type { Machine } from '../../../domain/queries/index.js'
import type {
  AuditLogStore,
  StoredLeafRange,
  LogStore,
  SignedTreeStore,
  SnapshotStore,
  StateStore,
} from '../../storage/index.js'
import type { FetchAnswer, FetchQuery } from '../../../wire/index.js'
import { firstCovering } from '../certification/receipts.js'
import type { StoredBatch } from '../engine/state-writer.js'
import type { FaultPoint } from '../engine/rare-sites.js'
import type { Clock, Peers, SnapshotFacts } from '../ports/index.js'
import { SnapshotFetcher, type SnapshotRequest } from './snapshot-fetcher.js'
import {
  metaOf,
  SnapshotMaker,
  type AppliedSince,
  type SnapshotThresholds,
} from './snapshot-maker.js'
import { SnapshotTrust } from './snapshot-trust.js'

interface SnapshotsOptions {
  readonly clusterId: string
  readonly nodeId: NodeId
  readonly snapshotStore: SnapshotStore
  readonly logStore: LogStore
  readonly stateStore: StateStore
  readonly auditLog: AuditLogStore
  readonly signedTrees: SignedTreeStore
  readonly machine: Pick<Machine, 'audit' | 'logSigners' | 'membership' | 'retention' | 'status'>
  readonly peers: Pick<Peers, 'fetch' | 'links'>
  readonly clock: Clock
  readonly timeSlices: TimeSlices
  readonly thresholds: SnapshotThresholds
  readonly appliedBefore: AppliedSince
  readonly rare?: FaultPoint
  readonly log: Logger
  readonly push: (event: Event) => void
  /** Indexes of the snapshots that peers are fetching. */
  readonly fed: () => readonly number[]
  /** Schedules another call of `stored`, even if no entry arrives. */
  readonly repeatStored: () => void
  readonly failed: (thrown: unknown) => void
}

export class Snapshots {
  readonly #options: SnapshotsOptions
  readonly #maker: SnapshotMaker
  readonly #fetcher: SnapshotFetcher
  #restoringSinceMs: number | null = null
  #lastRestoreMs: number | null = null
  #sentBytes = 0
  /** Fetches that were refused while a file was prepared. They count as progress, so that Raft keeps its offer. */
  #postponed = 0

  constructor(options: SnapshotsOptions) {
    this.#options = options
    const { clusterId, snapshotStore, failed, log, push } = options
    this.#maker = new SnapshotMaker({
      ...options,
      ...options.thresholds,
      saved: (snapshot) => {
        log.info({ index: snapshot.index }, 'snapshot saved')
        push({ kind: 'snapshotSaved', snapshot })
      },
      olderRemoved: (leaves) => removeOldEntries(options, leaves),
    })
    this.#fetcher = new SnapshotFetcher({
      ...options,
      store: snapshotStore,
      trust: new SnapshotTrust({ ...options, relied: (on) => options.signedTrees.rely(on) }),
      clusterId,
      failed,
      fetched: (info) => {
        log.info({ index: info.index, bytes: info.size }, 'snapshot fetched')
        push({ kind: 'snapshotFetched', snapshot: metaOf(info) })
      },
      gaveUp: ({ from, snapshot }, { code, message }) => {
        const facts = { from, index: snapshot.index, code, reason: message }
        log[code === 'BUSY' ? 'info' : 'warn'](
          facts,
          'snapshot fetch failed: the leader will offer it again',
        )
      },
    })
  }

  fetch(request: SnapshotRequest): void {
    this.#fetcher.fetch(request)
  }

  stored(batch: StoredBatch): Promise<void> {
    return this.#maker.stored(batch)
  }

  /** Stops reading the state store, which is about to be emptied. */
  async restoring(): Promise<void> {
    this.#restoringSinceMs = this.#options.clock.monotonicMs()
    await this.#maker.interrupt()
  }

  async restored({ index }: SnapshotMeta): Promise<void> {
    const { clock, snapshotStore, log } = this.#options
    this.#maker.restored()
    const since = this.#restoringSinceMs ?? clock.monotonicMs()
    this.#lastRestoreMs = clock.monotonicMs() - since
    this.#restoringSinceMs = null
    log.info({ index, ms: Math.round(this.#lastRestoreMs) }, 'snapshot installed')
    await snapshotStore.removeBelow(index)
  }

  /** Passes through the answers to a peer's fetch, counts snapshot bytes, and reports the progress to Raft. */
  async *counted(
    peer: NodeId,
    query: FetchQuery,
    answers: AsyncIterable<FetchAnswer>,
  ): AsyncGenerator<FetchAnswer> {
    const minIndex = query.kind === 'snapshot' ? query.minIndex : undefined
    if (minIndex !== undefined && this.#maker.need(minIndex)) this.#options.repeatStored()
    let index = logIndex(query.kind === 'snapshot' ? query.index : 0)
    let bytes = query.kind === 'snapshot' ? query.offset : 0
    const reportProgress = (): void => {
      this.#options.push({ kind: 'snapshotServed', peer, index, bytes: bytes + this.#postponed })
    }
    try {
      for await (const answer of answers) {
        if (answer.kind === 'snapshot') index = logIndex(answer.snapshot.index)
        if (answer.kind === 'part') {
          this.#sentBytes += answer.part.byteLength
          bytes += answer.part.byteLength
          reportProgress()
        }
        yield answer
      }
    } catch (thrown) {
      const { code } = CountersignError.from(thrown)
      if (code === 'BUSY') {
        this.#postponed += 1
        reportProgress()
      }
      throw thrown
    }
  }

  facts(): SnapshotFacts {
    const latest = this.#options.snapshotStore.latest()
    return {
      index: latest?.index ?? 0,
      bytes: latest?.size ?? 0,
      isSaving: this.#maker.isRunning,
      fetching: this.#fetcher.progress,
      sentBytes: this.#sentBytes,
      lastRestoreMs: this.#lastRestoreMs,
    }
  }

  async stop(): Promise<void> {
    await this.#fetcher.stop()
    await this.#maker.stop()
  }
}

interface RetentionPorts {
  readonly machine: Pick<Machine, 'retention'>
  readonly auditLog: AuditLogStore
  readonly log: Pick<Logger, 'info' | 'warn'>
}

/**
 * Prunes old leaves of the audit log after a snapshot, as far as `/sys/cluster/auditFrom` allows. These are kept:
 *
 * - leaves that receipts need, which the store keeps by itself;
 * - the snapshot's last leaf, with which a peer that installs it checks the state;
 * - membership changes, up to the first checkpoint that covers each. Every new receipt includes them, so that a
 *   verifier that knows only genesis can follow the nodes.
 *
 * `leaves` is the size of the audit log at the oldest snapshot that is still served.
 */
export async function removeOldEntries(
  { machine, auditLog, log }: RetentionPorts,
  leaves: number,
): Promise<void> {
  const { from, members } = machine.retention()
  const end = Math.min(from, leaves - 1)
  if (end <= 0 || auditLog.gap !== null) return
  const before = auditLog.entriesFrom
  const kept: StoredLeafRange[] = []
  try {
    for (const first of members) {
      if (first < end) kept.push({ first, last: await lastNeeded(auditLog, first) })
    }
  } catch (thrown) {
    const { code, message } = CountersignError.from(thrown)
    log.warn({ code, reason: message }, 'cannot remove old audit log leaves now')
    return
  }
  await auditLog.removeEntries(end, kept)
  const { entriesFrom } = auditLog
  if (entriesFrom > before) log.info({ entriesFrom }, 'old audit log leaves removed')
}

async function lastNeeded(auditLog: AuditLogStore, leaf: number): Promise<number> {
  try {
    return (await firstCovering(auditLog, leaf)).index
  } catch (thrown) {
    // The leaf was pruned before this node joined.
    if (CountersignError.from(thrown).code === 'UNKNOWN_TILE') return leaf
    throw thrown
  }
}
