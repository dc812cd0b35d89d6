/**
 * Fetches a peer's snapshot into the local store when Raft asks for it. One fetch runs at a time, and a newer request
 * replaces an older one. An interrupted fetch is resumed. A failure is not reported to Raft, because the leader offers
 * the snapshot again.
 *
 * In the Raft paper the leader pushes a snapshot. Here the receiver pulls it, because the repair of a damaged log has
 * no leader, the receiver's disk sets the pace, and only the receiver knows where to resume.
 *
 * A peer whose snapshot is refused is avoided for a while. Any other peer may have one that is as recent, and every
 * snapshot holds only committed state.
 */
import { CountersignError } from '../../../base/errors.js'
import type { NodeId, SnapshotMeta } from '../../../core/raft/index.js'
import type { SnapshotInfo, SnapshotReceiver, SnapshotStore } from '../../storage/index.js'
import type { FetchAnswer } from '../../../wire/index.js'
import type { Clock, FetchProgress, Peers } from '../ports/index.js'
import { AvoidedPeers, type SnapshotTrust } from './snapshot-trust.js'
import type { FaultPoint } from '../engine/rare-sites.js'

export interface SnapshotRequest {
  readonly from: NodeId
  readonly snapshot: SnapshotMeta
}

interface Source extends SnapshotRequest {
  /** Index of the snapshot to request; 0 for the newest. */
  readonly wanted: number
}

interface Transfer {
  readonly info: SnapshotInfo
  readonly receiver: SnapshotReceiver
  readonly answers: AsyncIterator<FetchAnswer>
}

interface SnapshotFetcherPorts {
  readonly store: SnapshotStore
  readonly peers: Pick<Peers, 'fetch' | 'links'>
  readonly trust: SnapshotTrust
  readonly clock: Clock
  readonly clusterId: string
  readonly rare?: FaultPoint
  /** Called when the snapshot is synced and verified. */
  readonly fetched: (info: SnapshotInfo) => void
  readonly gaveUp: (request: SnapshotRequest, why: CountersignError) => void
  /** Called when the local disk fails, which stops the node. */
  readonly failed: (thrown: unknown) => void
}

export class SnapshotFetcher {
  readonly #ports: SnapshotFetcherPorts
  readonly #avoided: AvoidedPeers
  #request: SnapshotRequest | null = null
  #progress: FetchProgress | null = null
  #run: Promise<void> | null = null
  #stopped = false

  constructor(ports: SnapshotFetcherPorts) {
    this.#ports = ports
    this.#avoided = new AvoidedPeers(ports.clock)
  }

  /** Null if no fetch is running. */
  get progress(): FetchProgress | null {
    return this.#progress
  }

  fetch(request: SnapshotRequest): void {
    if (this.#stopped) return
    const isUnderWay =
      this.#request?.from === request.from &&
      this.#request.snapshot.index === request.snapshot.index
    if (isUnderWay) return
    this.#request = request
    this.#run ??= this.#fetchAll()
  }

  async stop(): Promise<void> {
    this.#stopped = true
    this.#request = null
    this.#ports.trust.stop()
    await this.#run
  }

  async #fetchAll(): Promise<void> {
    let request = this.#request
    while (request !== null) {
      await this.#fetchOne(request)
      if (this.#request === request) this.#request = null
      request = this.#request
    }
    this.#run = null
  }

  async #fetchOne(request: SnapshotRequest): Promise<void> {
    const { store, fetched } = this.#ports
    for (const source of this.#sourcesOf(request)) {
      try {
        const stored = store.info(request.snapshot.index)
        const info = stored ?? (await this.#receive(request, source))
        if (info !== null) fetched(info)
        return
      } catch (thrown) {
        if (!this.#goesOn(source, CountersignError.from(thrown))) return
      } finally {
        this.#progress = null
      }
    }
  }

  /** Yields the offering peer first. The others are tried only if its snapshot is refused, damaged or gone. */
  *#sourcesOf({ from, snapshot }: SnapshotRequest): Generator<Source> {
    const { index } = snapshot
    if (!this.#avoided.has(from)) yield { from, snapshot, wanted: index }
    for (const { id, connected } of this.#ports.peers.links()) {
      if (connected && id !== from && !this.#avoided.has(id))
        yield { from: id, snapshot, wanted: 0 }
    }
  }

  /** Reports the error, and returns true if another source is worth trying. */
  #goesOn(source: Source, error: CountersignError): boolean {
    const { gaveUp, failed } = this.#ports
    if (isOfThisDisk(error)) {
      failed(error)
      return false
    }
    gaveUp(source, error)
    if (error.code === 'SNAPSHOT_REFUSED') this.#avoided.avoid(source.from)
    return isOfThatSnapshot(error) || source.wanted === 0
  }

  /** Returns null if a newer request has replaced this one. */
  async #receive(request: SnapshotRequest, source: Source): Promise<SnapshotInfo | null> {
    const { store, clusterId } = this.#ports
    const first = this.#ask(source, 0)
    const info = checked(await nextAnswer(first), source, clusterId)
    const receiver = await store.receive(info)
    let answers = first
    if (receiver.storedBytes > 0) {
      await first.return?.()
      const rest = { ...source, wanted: info.index }
      answers = this.#ask(rest, receiver.storedBytes)
      checked(await nextAnswer(answers), rest, clusterId)
    }
    return this.#store(request, source.from, { info, receiver, answers })
  }

  async #store(
    request: SnapshotRequest,
    from: NodeId,
    { info, receiver, answers }: Transfer,
  ): Promise<SnapshotInfo | null> {
    let { storedBytes } = receiver
    for (;;) {
      this.#progress = { from, index: info.index, storedBytes, size: info.size }
      if (storedBytes >= info.size) break
      const answer = await nextAnswer(answers)
      if (this.#request !== request) {
        await answers.return?.()
        return null
      }
      if (answer?.kind !== 'part') throw cutShort(from)
      await receiver.write(answer.part)
      storedBytes += answer.part.byteLength
      if (this.#ports.rare?.('snapshot-fetcher: a fetch is given up after a part') === true) {
        await answers.return?.()
        throw cutShort(from)
      }
    }
    await answers.return?.()
    try {
      return await receiver.finish(this.#ports.trust.checkOf(from, () => this.#request === request))
    } catch (thrown) {
      await receiver.abort()
      throw thrown
    }
  }

  #ask({ from, wanted: index, snapshot }: Source, offset: number): AsyncIterator<FetchAnswer> {
    // A peer whose snapshot is older than the offered one then saves another.
    const recent = index === 0 && { minIndex: snapshot.index }
    const answers = this.#ports.peers.fetch(from, { kind: 'snapshot', index, offset, ...recent })
    return answers[Symbol.asyncIterator]()
  }
}

async function nextAnswer(answers: AsyncIterator<FetchAnswer>): Promise<FetchAnswer | null> {
  const next = await answers.next()
  return next.done === true ? null : next.value
}

/** The offering peer must send exactly the offered snapshot, and any other peer one at least as recent. */
function checked(answer: FetchAnswer | null, source: Source, clusterId: string): SnapshotInfo {
  const { from, wanted, snapshot: offered } = source
  if (answer?.kind !== 'snapshot') throw cutShort(from)
  const { snapshot } = answer
  if (wanted !== offered.index && snapshot.clusterId === clusterId) {
    if (snapshot.index >= offered.index) return snapshot
    throw new CountersignError('FETCH_GONE', `${from} has no snapshot that is recent enough.`)
  }
  const isTheOffered =
    snapshot.clusterId === clusterId &&
    snapshot.index === offered.index &&
    snapshot.term === offered.term &&
    snapshot.configurationIndex === offered.configurationIndex
  if (isTheOffered) return snapshot
  throw new CountersignError(
    'MALFORMED_REQUEST',
    `${from} sent a different snapshot from the one offered.`,
  )
}

function cutShort(from: NodeId): CountersignError {
  return new CountersignError('UNREACHABLE', `${from} stopped in the middle of a snapshot.`)
}

/** Asking the same peer again would not help. */
function isOfThatSnapshot({ code }: CountersignError): boolean {
  return code === 'SNAPSHOT_REFUSED' || code === 'FETCHED_DAMAGED' || code === 'FETCH_GONE'
}

function isOfThisDisk({ code }: CountersignError): boolean {
  return code === 'STORE_FAILED' || code === 'DISK_FULL' || code === 'INTERNAL'
}
