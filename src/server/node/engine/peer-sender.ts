/**
 * Sends Raft's messages, batched by peer, and coalesces commit notices.
 *
 * Raft notifies the followers of every commit at once. That costs a message and a reply, and each follower then applies
 * one entry while the next waits for its disk. So commits that follow each other closely are announced together,
 * slightly later. This is safe: Raft allows any message to be late and a commit index to be stale.
 */
import { logIndex, type Append, type Message, type NodeId } from '../../../core/raft/index.js'
import type { Clock, Peers } from '../ports/index.js'

/** The shortest interval between two commit notices that are not urgent. */
export const noticeGapMs = 40
/** Once this many commits are unannounced, the notice goes out, so that followers apply in parallel with the leader. */
export const noticeEntries = 8

interface PeerSenderPorts {
  readonly peers: Pick<Peers, 'send'>
  readonly clock: Pick<Clock, 'monotonicMs' | 'after'>
}

export class PeerSender {
  readonly #ports: PeerSenderPorts
  /** For each peer whose commit notice is delayed, the latest append. */
  readonly #delayed = new Map<NodeId, Append>()
  /** The commit index last announced. Appends carry it until the next notice. */
  #announced = logIndex(0)
  #announcedAtMs = Number.NEGATIVE_INFINITY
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
    if (this.#delayed.size === 0) this.#stopWaiting()
    for (const [peer, queue] of byPeer) this.#ports.peers.send(peer, queue)
  }

  readonly announceCommit = (): void => {
    const delayed = [...this.#delayed.values()]
    this.stop()
    for (const append of delayed) {
      this.#markAnnounced(append)
      this.#ports.peers.send(append.to, [noticeAfter(append)])
    }
  }

  stop(): void {
    this.#delayed.clear()
    this.#stopWaiting()
  }

  /** Returns null for an append that carries only a commit index that can wait. */
  #paced(append: Append): Append | null {
    const { clock } = this.#ports
    const newCommits = append.commit - this.#announced
    const waitMs = this.#announcedAtMs + noticeGapMs - clock.monotonicMs()
    if (newCommits <= 0 || newCommits >= noticeEntries || waitMs <= 0) {
      this.#delayed.delete(append.to)
      this.#markAnnounced(append)
      return append
    }
    this.#delayed.set(append.to, append)
    this.#cancelWait ??= clock.after(Math.ceil(waitMs), this.announceCommit)
    return append.entries.length === 0 ? null : { ...append, commit: this.#announced }
  }

  #markAnnounced({ commit }: Append): void {
    if (commit <= this.#announced) return
    this.#announced = commit
    this.#announcedAtMs = this.#ports.clock.monotonicMs()
  }

  #stopWaiting(): void {
    this.#cancelWait?.()
    this.#cancelWait = null
  }
}

/** Returns the empty append that would follow this one. */
function noticeAfter(append: Append): Append {
  const last = append.entries.at(-1)
  if (last === undefined) return append
  return { ...append, prevIndex: last.index, prevTerm: last.term, entries: [] }
}
