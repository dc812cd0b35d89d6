/**
 * Hands the messages of the core to the peers, those for one peer together.
 *
 * The core tells the followers of each commit at once. That costs a message and an answer, and each follower then
 * applies one entry while the next one waits for its disk. So of commits that follow each other closely they hear
 * together, a little later. This is safe: Raft allows any message to be late, and a commit index to be old.
 */
import { logIndex, type Append, type Message, type NodeId } from '../../raft/index.js'
import type { Clock, Peers } from '../ports/index.js'

/** Between two notices of a commit that nobody waits for. */
export const noticeGapMs = 40
/** Of so many entries the followers hear at once: they apply them while the leader does. */
export const noticeEntries = 8

interface PeerSenderPorts {
  readonly peers: Pick<Peers, 'send'>
  readonly clock: Pick<Clock, 'monotonicMs' | 'after'>
}

export class PeerSender {
  readonly #ports: PeerSenderPorts
  /** The latest append for each peer that has not heard of its commit index. */
  readonly #untold = new Map<NodeId, Append>()
  /** The commit index that appends carry meanwhile. */
  #told = logIndex(0)
  #toldAtMs = Number.NEGATIVE_INFINITY
  #cancelWait: (() => void) | null = null

  constructor(ports: PeerSenderPorts) {
    this.#ports = ports
  }

  send(messages: readonly Message[]): void {
    if (messages.length === 0) return
    const byPeer = new Map<NodeId, Message[]>()
    for (const made of messages) {
      const message = made.kind === 'append' ? this.#paced(made) : made
      if (message === null) continue
      const queue = byPeer.get(message.to)
      if (queue === undefined) byPeer.set(message.to, [message])
      else queue.push(message)
    }
    if (this.#untold.size === 0) this.#stopWaiting()
    for (const [peer, queue] of byPeer) this.#ports.peers.send(peer, queue)
  }

  /** Tells every peer what it has not heard yet. */
  readonly tellCommit = (): void => {
    const untold = [...this.#untold.values()]
    this.stop()
    for (const append of untold) {
      this.#tell(append)
      this.#ports.peers.send(append.to, [noticeAfter(append)])
    }
  }

  /** What is untold stays so. */
  stop(): void {
    this.#untold.clear()
    this.#stopWaiting()
  }

  /** Null: it says nothing but the commit index, and that can wait. */
  #paced(append: Append): Append | null {
    const { clock } = this.#ports
    const news = append.commit - this.#told
    const waitMs = this.#toldAtMs + noticeGapMs - clock.monotonicMs()
    if (news <= 0 || news >= noticeEntries || waitMs <= 0) {
      this.#untold.delete(append.to)
      this.#tell(append)
      return append
    }
    this.#untold.set(append.to, append)
    this.#cancelWait ??= clock.after(Math.ceil(waitMs), this.tellCommit)
    return append.entries.length === 0 ? null : { ...append, commit: this.#told }
  }

  #tell({ commit }: Append): void {
    if (commit <= this.#told) return
    this.#told = commit
    this.#toldAtMs = this.#ports.clock.monotonicMs()
  }

  #stopWaiting(): void {
    this.#cancelWait?.()
    this.#cancelWait = null
  }
}

/** The append without entries that would follow this one. */
function noticeAfter(append: Append): Append {
  const last = append.entries.at(-1)
  if (last === undefined) return append
  return { ...append, prevIndex: last.index, prevTerm: last.term, entries: [] }
}
