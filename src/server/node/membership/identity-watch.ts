/**
 * Checks that each node is one process on one disk that never goes back in time. Nodes report their disk's state to
 * each other, which reveals copied nodes and disks that were "set back": restored from an older image. A lock or marker
 * file cannot do that, because it would be copied with the rest.
 *
 * A node that was set back keeps running, and is reported until it is replaced. Stopping it would be an outage if a
 * majority was restored from images. It votes for no node that lacks the entries it lost, as long as some member has
 * them. Otherwise two of three nodes on old disks could elect each other and lose what the third still has.
 */
import type { Logger } from 'pino'
import {
  logIndex,
  type AppendReply,
  type LogIndex,
  type Message,
  type NodeId,
  type Term,
} from '../../../core/raft/index.js'
import type { PeerDiskRecord, WrittenLog } from '../../storage/index.js'
import type { SetBackReport, DiskReport } from '../../../wire/index.js'
import { inRounds } from '../clock.js'
import type { Clock, CopySeen, NodeCopy, Peers } from '../ports/index.js'
import { PeerDisks } from './peer-disks.js'

const everyMs = 1_000
/** An unchanged report is resent after this many rounds, in case it was dropped. */
const resendAfterRounds = 10
/** The peers' reports are saved at most once in this many rounds. */
const roundsUnsavedMin = 5
/** Interval and number of checks while a node that stops over a conflicting history waits for its peers. */
const partingPollMs = 250
const partingPollsMax = 12

interface IdentityWatchOptions {
  readonly nodeId: NodeId
  readonly peers: Pick<Peers, 'sendFrame' | 'links'>
  /** Returns null if the log store does not count its writes. */
  readonly written: () => WrittenLog | null
  readonly members: () => readonly { readonly id: NodeId; readonly incarnation: string }[]
  readonly voters: () => readonly NodeId[]
  /**
   * Called once, when this node has exchanged disk reports with every other voter. Until then an election should not be
   * hurried, because a missing voter may know that this node was set back.
   */
  readonly votersPresent: () => void
  readonly clock: Clock
  readonly log: Logger
  readonly setBackBefore?: readonly SetBackReport[]
  readonly keepSetBack?: (members: readonly SetBackReport[]) => void
  readonly peerDisksBefore?: readonly PeerDiskRecord[]
  readonly keepPeerDisks?: (disks: readonly PeerDiskRecord[]) => void
}

export class IdentityWatch {
  readonly #options: IdentityWatchOptions
  readonly #setBack: SetBackMembers
  readonly #copies: IdentityCopies
  readonly #ends = new Map<NodeId, PeerLogEnd>()
  #cancel: () => void = () => undefined
  readonly #disks: PeerDisks
  readonly #start: NonNullable<DiskReport['start']>
  #roundsUnsaved = roundsUnsavedMin
  #isWarned = false
  #awaitsVoters = true
  #sent = { writes: -1, roundsAgo: 0 }
  /** An entry above this index triggers a report at once. Infinite if one already did in this round. */
  #reportedIndex = Number.POSITIVE_INFINITY

  constructor(options: IdentityWatchOptions) {
    this.#options = options
    this.#disks = new PeerDisks(options.peerDisksBefore)
    this.#start = {
      atMs: Math.floor(options.clock.wallMs()),
      writes: options.written()?.writes ?? 0,
    }
    this.#setBack = new SetBackMembers(
      { ...options, wallMs: () => options.clock.wallMs() },
      this.#disks,
    )
    this.#copies = new IdentityCopies(options)
  }

  start(): void {
    this.#cancel = inRounds(this.#options.clock, everyMs, () => {
      this.#round()
    })
    this.#countVoters()
  }

  stop(): void {
    this.#cancel()
    this.#saveDisks()
  }

  /**
   * Called before this node stops over a conflicting history. It may be the only node that knows which members were set
   * back, so it waits briefly for the other voters and sends them its report.
   */
  async part(): Promise<void> {
    const { clock, written } = this.#options
    if (written() === null) return
    const pause = (): Promise<void> => new Promise((resolve) => clock.after(partingPollMs, resolve))
    for (let polls = 0; polls < partingPollsMax && this.#awaitsVoters; polls += 1) await pause()
    this.#reportToAll()
    await pause()
  }

  /** Returns the end of the log that a peer has lost, if this process observed the loss itself. */
  lostBy(peer: NodeId): PeerLogEnd | null {
    return this.#setBack.lostBy(peer)
  }

  get setBack(): readonly SetBackReport[] {
    return this.#setBack.all
  }

  get copies(): readonly NodeCopy[] {
    return this.#copies.all
  }

  /** Sends this node's disk state and the members known to be set back. Also called as soon as a peer connects. */
  sendDiskReport(peer: NodeId): void {
    const written = this.#options.written()
    if (written === null) return
    const report = { ...written, start: this.#start, setBack: this.#setBack.all }
    this.#options.peers.sendFrame(peer, { kind: 'diskReport', report })
    this.#reportedIndex = written.lastIndex
    this.#countVoters()
  }

  /**
   * Reports the first entry after a report without waiting for the next round. Otherwise a disk copied while the
   * cluster was idle would look current until then, and two such disks could elect each other.
   */
  applied(index: number): void {
    if (index <= this.#reportedIndex) return
    this.#reportToAll()
    this.#reportedIndex = Number.POSITIVE_INFINITY
  }

  diskReportReceived(from: NodeId, report: DiskReport): void {
    const known = this.#setBack.all.length
    this.#ends.set(from, report)
    this.#setBack.diskReportReceived(from, report)
    // A node that was set back must learn of it before it votes.
    if (this.#setBack.all.length > known) this.sendDiskReport(from)
    this.#countVoters()
    const own = this.#own
    if (own === undefined || this.#isWarned) return
    this.#isWarned = true
    const facts = { code: 'MEMBER_SET_BACK', acknowledged: own.lastIndex }
    this.#options.log.error(
      facts,
      'this node runs on an older copy of its disk: see `countersign status`',
    )
  }

  copySeen(copy: CopySeen): void {
    this.#copies.seen(copy)
  }

  /** Records acknowledgements, and returns the messages that may reach Raft. */
  received(messages: readonly Message[]): readonly Message[] {
    for (const message of messages) {
      if (message.kind === 'appendReply') this.#setBack.answered(message)
    }
    const had = this.#own ?? null
    const own = had && this.#options.written()
    if (own === null) return messages
    const { peers } = this.#options
    const others = peers
      .links()
      .flatMap(({ id, connected }) => (connected && this.#ends.get(id)) || [])
    return messages.filter((message) => mayReachRaft(message, { had, own, others }))
  }

  #saveDisks(): void {
    const changed = this.#disks.takeChanges(this.#options.members())
    if (changed === null) return
    this.#roundsUnsaved = 0
    this.#options.keepPeerDisks?.(changed)
  }

  #round(): void {
    this.#roundsUnsaved += 1
    if (this.#roundsUnsaved >= roundsUnsavedMin) this.#saveDisks()
    const written = this.#options.written()
    const writes = written?.writes ?? -1
    this.#reportedIndex = written?.lastIndex ?? Number.POSITIVE_INFINITY
    this.#sent.roundsAgo += 1
    const hasChanged = writes !== this.#sent.writes || this.#setBack.all.length > 0
    if (!hasChanged && this.#sent.roundsAgo < resendAfterRounds) return
    this.#sent = { writes, roundsAgo: 0 }
    this.#reportToAll()
  }

  #reportToAll(): void {
    const links = this.#options.peers.links()
    for (const { id, connected } of links) if (connected) this.sendDiskReport(id)
  }

  #countVoters(): void {
    if (!this.#awaitsVoters) return
    const { nodeId, voters, peers, votersPresent } = this.#options
    const present = peers.links().filter(({ id, connected }) => connected && this.#ends.has(id))
    if (!voters().every((id) => id === nodeId || present.some((link) => link.id === id))) return
    this.#awaitsVoters = false
    votersPresent()
  }

  get #own(): SetBackReport | undefined {
    return this.#setBack.all.find(({ node }) => node === this.#options.nodeId)
  }
}

interface Acknowledged {
  readonly term: Term
  readonly session: number
  readonly index: LogIndex
  /** The index acknowledged on earlier streams. A disk cannot go back while a stream stays open. */
  readonly earlier: LogIndex
}

interface SetBackPorts {
  readonly log: Pick<Logger, 'error'>
  readonly wallMs: () => number
  readonly members: () => readonly { readonly id: NodeId; readonly incarnation: string }[]
  /** The reports saved before this start. */
  readonly setBackBefore?: readonly SetBackReport[]
  readonly keepSetBack?: (members: readonly SetBackReport[]) => void
}

/**
 * Tracks members that run on an older copy of their disk. Such a node has lost entries that it acknowledged, and may
 * have forgotten its vote. All its own records went back with the disk, so only its peers can notice. Each peer
 * remembers the disk's write count, and the leader remembers what was acknowledged, which cannot shrink within a term.
 * Nodes share their findings, so these survive restarts and leader changes until the member is replaced.
 */
export class SetBackMembers {
  readonly #ports: SetBackPorts
  readonly #acknowledged = new Map<NodeId, Acknowledged>()
  readonly #disks: PeerDisks
  /** Losses that this process observed itself. Reports from peers are not verified. */
  readonly #lost = new Map<NodeId, PeerLogEnd>()
  readonly #known = new Map<NodeId, SetBackReport>()

  constructor(ports: SetBackPorts, disks = new PeerDisks()) {
    this.#ports = ports
    this.#disks = disks
    for (const each of ports.setBackBefore ?? []) this.#known.set(each.node, each)
  }

  /** The reports on current members. Those on replaced nodes are dropped. */
  get all(): readonly SetBackReport[] {
    if (this.#known.size === 0) return []
    const members = this.#ports.members()
    for (const [id, { incarnation }] of this.#known) {
      const isMember = members.some((each) => each.id === id && each.incarnation === incarnation)
      if (!isMember) this.#known.delete(id)
    }
    return [...this.#known.values()]
  }

  lostBy(node: NodeId): PeerLogEnd | null {
    return this.#lost.get(node) ?? null
  }

  answered({ from, term, session, result }: AppendReply): void {
    const known = this.#acknowledged.get(from)
    const isSameTerm = known?.term === term
    // A reply from an earlier stream may arrive late.
    if (isSameTerm && session < known.session) return
    const acknowledged = isSameTerm ? known.index : logIndex(0)
    const earlier = isSameTerm && session === known.session ? known.earlier : acknowledged
    if (result.kind === 'matched') {
      const index = logIndex(Math.max(acknowledged, result.matchIndex))
      this.#acknowledged.set(from, { term, session, index, earlier })
      return
    }
    const holds = result.hintIndex
    if (holds >= earlier) return
    this.#acknowledged.set(from, { term, session, index: holds, earlier: holds })
    this.#found(from, { lastTerm: term, lastIndex: acknowledged }, holds)
  }

  /** Handles a member's report on its own disk and on other members. */
  diskReportReceived(from: NodeId, { setBack, ...report }: DiskReport): void {
    const incarnation = this.#ports.members().find(({ id }) => id === from)?.incarnation ?? ''
    const before = this.#disks.received(from, incarnation, report)
    if (before !== null) this.#found(from, before, report.lastIndex)
    for (const each of setBack) this.#learn(each)
  }

  #found(
    node: NodeId,
    had: { readonly lastTerm: number; readonly lastIndex: number },
    holds: number,
  ): void {
    const { log, wallMs, members } = this.#ports
    const facts = { peer: node, code: 'MEMBER_SET_BACK', acknowledged: had.lastIndex, holds }
    log.error(facts, 'a member has lost entries that it had acknowledged')
    const incarnation = members().find(({ id }) => id === node)?.incarnation
    if (incarnation === undefined) return
    const { lastTerm, lastIndex } = had
    this.#lost.set(node, { lastTerm, lastIndex })
    this.#learn({ node, incarnation, lastTerm, lastIndex, noticedMs: wallMs() })
  }

  #learn(received: SetBackReport): void {
    const members = this.#ports.members()
    const { node, incarnation } = received
    if (!members.some((each) => each.id === node && each.incarnation === incarnation)) return
    const known = this.#known.get(node)
    const isKnown = known?.incarnation === incarnation && !isBehind(known, received)
    if (isKnown && known.noticedMs <= received.noticedMs) return
    const { lastTerm, lastIndex } = isKnown ? known : received
    const noticedMs = Math.min(known?.noticedMs ?? received.noticedMs, received.noticedMs)
    this.#known.set(node, { node, incarnation, lastTerm, lastIndex, noticedMs })
    this.#ports.keepSetBack?.(this.all)
  }
}

export interface PeerLogEnd {
  readonly lastTerm: number
  readonly lastIndex: number
}

/** True if the log `one` is less up to date than `other`, by Raft's rule for votes. */
function isBehind(one: PeerLogEnd, other: PeerLogEnd): boolean {
  if (one.lastTerm !== other.lastTerm) return one.lastTerm < other.lastTerm
  return one.lastIndex < other.lastIndex
}

interface ForgottenEntries {
  /** The end of this node's log before it was set back, as its peers remember it; null if it was not set back. */
  readonly had: PeerLogEnd | null
  readonly own: PeerLogEnd
  /** The log ends of the connected members. */
  readonly others: readonly PeerLogEnd[]
}

/**
 * Returns false for an election message that must not reach Raft on a node that was set back. The entries that the node
 * acknowledged may have been committed because of it. So until it has them again, it helps no candidate that lacks
 * them, including itself.
 *
 * This applies only while a connected member has those entries. If none has, waiting is pointless.
 */
export function mayReachRaft(message: Message, { had, own, others }: ForgottenEntries): boolean {
  if (had === null || !isBehind(own, had)) return true
  if (others.every((other) => isBehind(other, had))) return true
  switch (message.kind) {
    case 'vote':
    case 'preVote':
      return !isBehind(message, had)
    case 'voteReply':
    case 'preVoteReply':
      return !message.granted
    default:
      return true
  }
}

/** How long a copy stays reported. The younger process stops, but its supervisor restarts it. */
const rememberedMs = 5 * 60_000

interface CopiesPorts {
  readonly log: Pick<Logger, 'error'>
  readonly clock: Pick<Clock, 'monotonicMs' | 'wallMs'>
}

/** Tracks nodes that were seen as two processes with one identity, because a folder or machine was copied. */
export class IdentityCopies {
  readonly #ports: CopiesPorts
  readonly #seen = new Map<string, { readonly copy: NodeCopy; readonly atMs: number }>()

  constructor(ports: CopiesPorts) {
    this.#ports = ports
  }

  seen({ node, address }: CopySeen): void {
    const isKnown = this.all.some((copy) => copy.node === node && copy.address === address)
    const { clock, log } = this.#ports
    const copy = { node, address, seenMs: clock.wallMs() }
    this.#seen.set(`${node} ${address}`, { copy, atMs: clock.monotonicMs() })
    if (isKnown) return
    const facts = { code: 'NODE_COPIED', peer: node, address }
    log.error(facts, 'two processes run as one node: its folder or machine was copied')
  }

  get all(): readonly NodeCopy[] {
    const nowMs = this.#ports.clock.monotonicMs()
    for (const [key, { atMs }] of this.#seen) {
      if (nowMs - atMs > rememberedMs) this.#seen.delete(key)
    }
    return [...this.#seen.values()].map(({ copy }) => copy)
  }
}
