/**
 * Fetches the audit log leaves that this node skipped by installing a snapshot. Any peer can send them, in order. A
 * portion is stored only with a consistency proof from its end to the tree after the gap. So no peer has to be trusted,
 * and a restart resumes where the last run stopped. For pruned leaves the peer sends only hashes, plus the few leaves
 * that receipts need.
 *
 * This is background work. It pauses between portions to leave the disk to other work.
 */
import type { Logger } from 'pino'
import {
  appendLeaf,
  makeFrontier,
  hashBytes,
  hashIn,
  isConsistent,
  leafHash,
  partsInLeaf,
  computeRoot,
  tileWidthMax,
  type Frontier,
} from '../../../core/audit/index.js'
import { isSameBytes } from '../../../base/bytes.js'
import { CountersignError } from '../../../base/errors.js'
import { invariant } from '../../../base/invariant.js'
import type { Machine } from '../../../domain/queries/index.js'
import type { NodeId } from '../../../core/raft/index.js'
import { detachedDigest } from '../../../core/signing/index.js'
import type { AuditLogStore, TreePoint } from '../../storage/index.js'
import { messageBytesMax, type FetchedLeaf } from '../../../wire/index.js'
import { bytesOf } from '../recovery/peer-answers.js'
import { AvoidedPeers } from '../snapshots/snapshot-trust.js'
import { unprovenBytesMax } from '../limits.js'
import { Pause } from '../clock.js'
import type { Clock, Peers } from '../ports/index.js'

/** Pause after each portion. */
const pauseMs = 20
/** Delay after a pass in which no peer could help. */
const retryMs = 1000
/** A call ends after this many portions, because a peer serves only a few calls at a time. */
const portionsOfOneCall = 256

interface BackfillPorts {
  readonly auditLog: AuditLogStore
  readonly machine: Pick<Machine, 'retention'>
  readonly peers: Pick<Peers, 'fetch' | 'links'>
  readonly clock: Clock
  readonly log: Pick<Logger, 'info' | 'warn' | 'debug'>
}

export class Backfill {
  readonly #ports: BackfillPorts
  readonly #avoided: AvoidedPeers
  readonly #pause: Pause
  #isRunning = false
  #run: Promise<void> = Promise.resolve()
  #stopped = false

  constructor(ports: BackfillPorts) {
    this.#ports = ports
    this.#avoided = new AvoidedPeers(ports.clock)
    this.#pause = new Pause(ports.clock)
  }

  start(): void {
    if (this.#isRunning || this.#stopped || this.#ports.auditLog.gap === null) return
    this.#isRunning = true
    this.#run = this.#fillAll()
  }

  async stop(): Promise<void> {
    this.#stopped = true
    this.#pause.end()
    await this.#run
  }

  async #fillAll(): Promise<void> {
    const { auditLog, log } = this.#ports
    const { gap } = auditLog
    log.info({ from: gap?.from, to: gap?.to.size }, 'fetching missing leaves of the audit log')
    while (this.#hasWork) {
      let hasHelped = false
      for (const peer of this.#connectedPeers()) {
        if (await this.#fillFrom(peer)) hasHelped = true
      }
      if (!hasHelped) await this.#pause.for(retryMs)
    }
    this.#isRunning = false
    if (!this.#stopped) log.info({ size: auditLog.size }, 'the audit log is complete again')
  }

  get #hasWork(): boolean {
    return !this.#stopped && this.#ports.auditLog.gap !== null
  }

  #connectedPeers(): readonly NodeId[] {
    const connected = this.#ports.peers.links().filter((link) => link.connected)
    return connected.map(({ id }) => id).filter((id) => !this.#avoided.has(id))
  }

  /** Returns true if the gap has shrunk. */
  async #fillFrom(peer: NodeId): Promise<boolean> {
    const { auditLog, log } = this.#ports
    const before = auditLog.gap?.from
    try {
      await this.#fetchFrom(peer)
    } catch (thrown) {
      const { code, message } = CountersignError.from(thrown)
      if (code === 'FETCHED_DAMAGED' || code === 'MALFORMED_REQUEST') {
        this.#avoided.avoid(peer)
        log.warn({ peer, code, reason: message }, 'a peer sent wrong leaves; trying other peers')
      } else {
        log.debug({ peer, code, reason: message }, 'a peer cannot send leaves now')
      }
    }
    return auditLog.gap?.from !== before
  }

  async #fetchFrom(peer: NodeId): Promise<void> {
    const { auditLog, machine, peers } = this.#ports
    const { gap } = auditLog
    if (gap === null || !this.#hasWork) return
    const portion = new LeafBuffer(await treeBefore(auditLog, gap.from), gap.to)
    let portions = 0
    const { from } = gap
    for await (const answer of peers.fetch(peer, {
      kind: 'leaves',
      from,
      size: gap.to.size,
      withKept: true,
    })) {
      if (answer.kind === 'leaf') {
        portion.add(answer.leaf)
        continue
      }
      if (answer.kind === 'leafHashes') {
        portion.addHashes(answer.hashes)
        if (portion.bundleEnd <= machine.retention().from) continue
        // The peer may have applied a retention change that this node has not applied yet.
        const message = `${peer} no longer has leaf ${portion.start}, which this node must keep.`
        throw new CountersignError('FETCH_GONE', message)
      }
      if (answer.kind !== 'leavesProof') throw wrong('it sent an unexpected answer')
      const start = portion.start
      if (!(await this.#keep(start, portion.prove(answer.path)))) return
      portions += 1
      // A newly installed snapshot changes the gap.
      if (auditLog.gap?.to.size !== gap.to.size || portions === portionsOfOneCall) return
      await this.#pause.for(pauseMs)
      if (this.#stopped) return
    }
  }

  /** Returns false if the local store failed. The store has reported the error, and the node is stopping. */
  async #keep(from: number, { leaves, hashes }: VerifiedPortion): Promise<boolean> {
    const { auditLog } = this.#ports
    try {
      if (hashes.length > 0) await auditLog.fillHashes(from, hashes, leaves)
      else await auditLog.fill(from, leaves)
      return true
    } catch {
      this.#stopped = true
      return false
    }
  }
}

async function treeBefore(auditLog: AuditLogStore, size: number): Promise<Frontier> {
  const hashes = await auditLog.frontierAt(size)
  const frontier = hashes && makeFrontier(BigInt(size), hashes)
  invariant(frontier !== null, 'The leaves before a gap are stored.', { size })
  return frontier
}

/** A verified portion. If `hashes` is not empty, the portion is pruned and `leaves` are the few that are kept. */
interface VerifiedPortion {
  readonly leaves: readonly FetchedLeaf[]
  readonly hashes: readonly Uint8Array[]
}

/** Buffers received leaves until their proof arrives. */
class LeafBuffer {
  readonly #goal: { readonly size: bigint; readonly root: Uint8Array }
  /** The tree including the buffered leaves. */
  #tree: Frontier
  #leaves: FetchedLeaf[] = []
  #hashes: readonly Uint8Array[] = []
  #bytes = 0

  constructor(before: Frontier, goal: TreePoint) {
    this.#tree = before
    const frontier = makeFrontier(BigInt(goal.size), goal.frontier)
    invariant(frontier !== null, 'The tree after a gap is valid.', { size: goal.size })
    this.#goal = { size: frontier.size, root: computeRoot(frontier) }
  }

  /** Index of the first buffered leaf. */
  get start(): number {
    return Number(this.#tree.size) - (this.#hashes.length || this.#leaves.length)
  }

  /** End of the bundle (a file of 256 leaves) that holds the last buffered leaf. */
  get bundleEnd(): number {
    return Math.ceil(Number(this.#tree.size) / tileWidthMax) * tileWidthMax
  }

  add(leaf: FetchedLeaf): void {
    const hash = leafHash(leaf.bytes)
    const isKept = this.#hashes.length > 0
    if (isKept && !this.#hashes.some((each) => isSameBytes(each, hash))) {
      throw wrong('it sent a leaf that is not of its bundle')
    }
    const isTooMuch =
      this.#leaves.length === tileWidthMax ||
      (!isKept &&
        (this.#tree.size >= this.#goal.size || this.#bytes > unprovenBytesMax + messageBytesMax))
    if (isTooMuch) throw wrong('it sent too many leaves without a proof')
    const named = partsInLeaf(leaf.bytes)
    const parts = leaf.parts.map(detachedDigest)
    if (named.length !== parts.length || named.some((digest, at) => digest !== parts[at])) {
      throw wrong(`leaf ${this.#tree.size} does not have the parts that it names`)
    }
    this.#leaves.push(leaf)
    this.#bytes += bytesOf(leaf)
    if (!isKept) this.#tree = appendLeaf(this.#tree, hash)
  }

  /** Adds the hashes of pruned leaves, at most to the end of a bundle. */
  addHashes(tile: Uint8Array): void {
    const count = tile.length / hashBytes
    const { size } = this.#tree
    const countMax = Math.min(
      tileWidthMax - (Number(size) % tileWidthMax),
      Number(this.#goal.size - size),
    )
    if (this.#leaves.length + this.#hashes.length > 0 || count > countMax) {
      throw wrong('it sent too many leaves without a proof')
    }
    this.#hashes = Array.from({ length: count }, (_, at) => hashIn(tile, at))
    for (const hash of this.#hashes) this.#tree = appendLeaf(this.#tree, hash)
  }

  /** Verifies the consistency proof, and returns and clears the buffer. */
  prove(path: readonly Uint8Array[]): VerifiedPortion {
    const { size: second, root: secondRoot } = this.#goal
    const { size: first } = this.#tree
    if (this.#leaves.length + this.#hashes.length === 0)
      throw wrong('it sent a proof without leaves')
    if (!isConsistent({ first, second, firstRoot: computeRoot(this.#tree), secondRoot, path })) {
      throw wrong(`the leaves up to ${first} do not match the tree of this cluster`)
    }
    const proved = { leaves: this.#leaves, hashes: this.#hashes }
    this.#leaves = []
    this.#hashes = []
    this.#bytes = 0
    return proved
  }
}

function wrong(why: string): CountersignError {
  return new CountersignError('FETCHED_DAMAGED', `The audit log of the peer was refused: ${why}.`)
}
