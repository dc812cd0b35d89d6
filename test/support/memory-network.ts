/** `Peers` in memory. Each direction is FIFO, and a node that is cut refuses every connection. */
import type {
  KnownMembers,
  PeerEvents,
  PeerHello,
  PeerLink,
  Peers,
} from '../../src/server/node/ports/index.js'
import { featureLevelMax } from '../../src/core/approval/index.js'
import type { FetchAnswer, FetchQuery } from '../../src/wire/index.js'
import { CountersignError } from '../../src/base/errors.js'

interface Member {
  readonly hello: PeerHello
  readonly events: PeerEvents
  known: KnownMembers
}

export class MemoryNetwork {
  readonly #members = new Map<string, Member>()
  /** The blocked directions, as `from>to`. */
  readonly #blocked = new Set<string>()

  /** Every call of {@link Peers.fetch}. */
  readonly fetches: { readonly by: string; readonly from: string; readonly wanted: FetchQuery }[] =
    []

  /** The highest feature level of nodes that act like another build. */
  readonly builds = new Map<string, number>()

  /** Functions that falsify a node's answers to fetches, by node. */
  readonly lies = new Map<string, (answer: FetchAnswer) => FetchAnswer>()

  peers(nodeId: string, clusterId: string): Peers {
    let known: KnownMembers = {
      members: [],
      removed: [],
      anyone: false,
      joins: false,
      ownAddress: null,
    }
    const others = (): readonly string[] =>
      known.members.map(({ id }) => id).filter((id) => id !== nodeId)
    const hello: PeerHello = {
      clusterId,
      nodeId,
      incarnation: '00'.repeat(16),
      protocolMin: 1,
      protocolMax: 2,
      featureLevelMax,
      clientAddress: `${nodeId}:7200`,
      peerAddress: `${nodeId}:7100`,
    }
    return {
      start: (events) => {
        this.#members.set(nodeId, { hello, events, known })
        for (const id of others()) this.#meet(nodeId, id)
        return Promise.resolve()
      },
      setMembers: (next) => {
        const before = others()
        known = next
        const member = this.#members.get(nodeId)
        if (member === undefined) return
        member.known = next
        for (const id of others()) if (!before.includes(id)) this.#meet(nodeId, id)
      },
      fetch: (from, wanted) => {
        this.fetches.push({ by: nodeId, from, wanted })
        return this.#fetch(nodeId, from, wanted)
      },
      send: (to, messages) => {
        this.#deliver(nodeId, to, ({ events }) => {
          events.frame(nodeId, { kind: 'messages', messages })
        })
      },
      sendFrame: (to, frame) => {
        this.#deliver(nodeId, to, ({ events }) => {
          events.frame(nodeId, frame)
        })
        return this.#link(to).connected
      },
      leave: () => undefined,
      sendReports: (to, passed) => {
        this.#deliver(nodeId, to, ({ events }) => {
          events.frame(nodeId, { kind: 'reports', ...passed })
        })
        return true
      },
      links: () => others().map((id) => this.#link(id)),
      stop: () => {
        this.cut(nodeId)
        return Promise.resolve()
      },
    }
  }

  /** Simulates the end of a process: all streams to it break, and new connections are refused. */
  cut(id: string): void {
    if (!this.#members.delete(id)) return
    const why = new CountersignError('UNREACHABLE', `${id} is gone.`)
    for (const { events } of this.#members.values()) {
      setImmediate(() => {
        events.disconnected(id, why)
        events.refused(id)
      })
    }
  }

  /** Silently drops all traffic between this node and the others. */
  isolate(id: string): void {
    for (const other of this.#members.keys()) {
      this.#blocked.add(`${id}>${other}`).add(`${other}>${id}`)
    }
  }

  /** Silently drops all traffic between these two nodes. */
  separate(one: string, other: string): void {
    this.#blocked.add(`${one}>${other}`).add(`${other}>${one}`)
  }

  isIsolated(id: string): boolean {
    const others = [...this.#members.keys()].filter((other) => other !== id)
    return others.length > 0 && others.every((other) => this.#blocked.has(`${id}>${other}`))
  }

  /** Reconnects this node with all others, which starts new replication sessions. */
  reconnect(id: string): void {
    for (const other of this.#members.keys()) if (other !== id) this.#meet(id, other)
  }

  /** Has `peer` refuse the node as removed, whether that is true or not. */
  sayRemoved(peer: string, id: string): void {
    this.#members.get(id)?.events.removedBy(peer)
  }

  heal(): void {
    this.#blocked.clear()
  }

  async *#fetch(by: string, from: string, wanted: FetchQuery): AsyncGenerator<FetchAnswer> {
    const owner = this.#members.get(from)
    const answers = owner?.events.fetched(by, wanted) ?? []
    for await (const answer of answers) {
      if (this.#members.get(from) !== owner || this.#blocked.has(`${from}>${by}`)) break
      yield this.lies.get(from)?.(answer) ?? answer
    }
    if (this.#members.get(from) === owner && owner !== undefined) return
    throw new CountersignError('UNREACHABLE', `${from} is gone.`)
  }

  /** Connects two nodes if each knows the other. A joining node accepts every peer. */
  #meet(a: string, b: string): void {
    const first = this.#members.get(a)
    const second = this.#members.get(b)
    if (first === undefined || second === undefined) return
    if (!knows(first.known, b) || !knows(second.known, a)) return
    first.events.connected(b, second.hello)
    second.events.connected(a, first.hello)
  }

  #deliver(from: string, to: string, call: (member: Member) => void): void {
    const member = this.#members.get(to)
    if (member === undefined || !this.#members.has(from)) return
    if (this.#blocked.has(`${from}>${to}`)) return
    setImmediate(() => {
      if (this.#members.get(to) === member) call(member)
    })
  }

  #link(id: string): PeerLink {
    const said = this.#members.get(id)?.hello ?? null
    const level = this.builds.get(id) ?? featureLevelMax
    const hello = said && { ...said, featureLevelMax: level }
    return { id, address: `${id}:7100`, connected: hello !== null, hello, lastError: null }
  }
}

function knows({ members, anyone }: KnownMembers, id: string): boolean {
  return anyone || members.some((member) => member.id === id)
}
