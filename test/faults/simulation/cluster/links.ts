/**
 * Implements `Peers` over virtual links. A stream stays open while both processes are alive and the path is open both
 * ways. It breaks when either dies, or some time after the path is cut. Messages may be delayed, lost, duplicated or
 * reordered, which is worse than a real stream but within what Raft must tolerate.
 */
import type { NodeId } from '../../../../src/core/raft/index.js'
import type {
  KnownMembers,
  PeerHello,
  PeerLink,
  PeerMember,
  Peers,
} from '../../../../src/server/node/ports/index.js'
import type { FetchAnswer, FetchQuery } from '../../../../src/wire/index.js'
import type { EventDigest } from '../digest.js'
import type { SeededRandom } from '../../../support/random.js'
import type { Schedule } from '../schedule.js'
import {
  knows,
  unreachable,
  type Endpoint,
  type LinkObserver,
  type LinkOptions,
} from './endpoint.js'
import { handshake, type Refusal } from './handshake.js'
import type { SimProcess } from './process.js'

/** The keep-alive detects a cut path within this time. */
const keepAliveMs = 4_000
const redialMs = 300

export class Links {
  isFaulty = true
  faults = 0
  /** Counts refused streams by the identity field that did not match. */
  readonly refusals = new Map<string, number>()
  private readonly options: LinkOptions
  private readonly observer: LinkObserver
  private readonly schedule: Schedule
  private readonly random: SeededRandom
  private readonly digest: EventDigest
  private readonly endpoints = new Map<NodeId, Endpoint>()
  private readonly cut = new Set<string>()
  private readonly lastAtMs = new Map<string, number>()

  constructor(
    options: LinkOptions,
    schedule: Schedule,
    random: SeededRandom,
    digest: EventDigest,
    observer: LinkObserver,
  ) {
    this.options = options
    this.observer = observer
    this.schedule = schedule
    this.random = random
    this.digest = digest
  }

  /** `members` are the peers that the node knows at its start. */
  peers(process: SimProcess, hello: PeerHello, members: readonly PeerMember[]): Peers {
    const self = hello.nodeId
    let known: KnownMembers = {
      members,
      removed: [],
      anyone: false,
      joins: false,
      ownAddress: null,
    }
    let endpoint: Endpoint | null = null
    return {
      start: (events) => {
        endpoint = { process, hello, events, known: () => known, streams: new Map() }
        this.open(endpoint)
        return Promise.resolve()
      },
      setMembers: (next) => {
        known = next
        for (const { id } of next.members) this.dial(self, id)
      },
      fetch: (from, wanted) => this.fetch(process, self, from, wanted),
      send: (to, messages) => {
        for (const message of messages) this.observer.sent(message)
        this.post(self, to, `${messages.length} ${messages[0]?.kind ?? ''}`, (at) => {
          at.events.frame(self, { kind: 'messages', messages })
        })
      },
      sendFrame: (to, frame) => {
        if (frame.kind === 'delivered') return false
        if (frame.kind === 'cosignature') this.observer.cosigned(self, frame)
        this.post(self, to, frame.kind, (at) => {
          at.events.frame(self, frame)
        })
        return true
      },
      leave: () => undefined,
      sendReports: (to, passed) => {
        this.post(self, to, 'statement', (at) => {
          at.events.frame(self, { kind: 'reports', ...passed })
        })
        return true
      },
      links: () => this.linksOf(self),
      stop: () => {
        if (endpoint !== null) this.close(endpoint)
        return Promise.resolve()
      },
    }
  }

  isCut(from: NodeId, to: NodeId): boolean {
    return this.cut.has(`${from}>${to}`)
  }

  cutLink(from: NodeId, to: NodeId): void {
    this.cut.add(`${from}>${to}`)
    this.schedule.after(this.random.between(500, keepAliveMs), () => {
      if (this.isCut(from, to)) this.breakStreams(from, to)
    })
  }

  /** Reopens every path. Broken streams reconnect at their next redial. */
  heal(): void {
    this.cut.clear()
  }

  private open(endpoint: Endpoint): void {
    const self = endpoint.hello.nodeId
    this.endpoints.set(self, endpoint)
    endpoint.process.onDeath(() => {
      this.close(endpoint)
    })
    for (const other of this.endpoints.keys()) {
      if (other === self) continue
      this.dial(self, other)
      this.dial(other, self)
    }
  }

  private close(endpoint: Endpoint): void {
    const self = endpoint.hello.nodeId
    if (this.endpoints.get(self) === endpoint) this.endpoints.delete(self)
    for (const [id, other] of this.endpoints) {
      if (other.streams.get(self) !== endpoint.process) continue
      other.streams.delete(self)
      if (!this.options.refusedRedials || this.isCut(self, id) || this.isCut(id, self)) continue
      this.schedule.after(this.random.between(1, 12), () => {
        other.process.enter(() => {
          other.events.disconnected(self, unreachable(self))
          if (!this.endpoints.has(self)) other.events.refused(self)
        })
      })
    }
  }

  /** Dials until the stream is established or one of the two processes is gone. */
  private dial(from: NodeId, to: NodeId, waitMs = 0): void {
    const dialling = this.endpoints.get(from)
    if (dialling === undefined) return
    this.schedule.after(waitMs + this.random.between(1, 20), () => {
      const called = this.endpoints.get(to)
      if (this.endpoints.get(from) !== dialling || called === undefined) return
      if (dialling.streams.get(to) === called.process || !knows(dialling, to)) return
      if (this.isCut(from, to) || this.isCut(to, from)) {
        this.dial(from, to, redialMs)
        return
      }
      const refusal = this.options.checksIdentity ? handshake(dialling, called) : null
      if (refusal !== null) {
        this.refused(dialling, to, refusal)
        return
      }
      this.observer.established(dialling.hello, called.hello)
      if (!knows(called, from)) {
        const { nodeId: id, incarnation, peerAddress: address } = dialling.hello
        called.process.enter(() => {
          called.events.introduced({ id, address, incarnation })
        })
      }
      dialling.streams.set(to, called.process)
      this.digest.add(this.schedule.nowMs, 'stream', from, to)
      dialling.process.enter(() => {
        dialling.events.connected(to, called.hello)
      })
    })
  }

  private refused(dialling: Endpoint, to: NodeId, { by, error }: Refusal): void {
    const { code, details } = error
    const field = typeof details['field'] === 'string' ? details['field'] : code
    this.refusals.set(field, (this.refusals.get(field) ?? 0) + 1)
    if (code === 'NODE_REMOVED' && by === 'called') {
      dialling.process.enter(() => {
        dialling.events.removedBy(to)
      })
    } else {
      // Retries, because this peer may learn of the new member later than the others.
      this.dial(dialling.hello.nodeId, to, redialMs)
    }
  }

  private breakStreams(a: NodeId, b: NodeId): void {
    for (const [from, to] of [
      [a, b],
      [b, a],
    ] as const) {
      const endpoint = this.endpoints.get(from)
      if (endpoint?.streams.delete(to) !== true) continue
      endpoint.process.enter(() => {
        endpoint.events.disconnected(to, unreachable(to))
      })
      this.dial(from, to, redialMs)
    }
  }

  private post(from: NodeId, to: NodeId, what: string, deliver: (at: Endpoint) => void): void {
    const { random, options } = this
    const sender = this.endpoints.get(from)
    const receiver = sender?.streams.get(to)
    if (receiver === undefined) return
    if (this.isFaulty && random.chance(options.dropChance)) {
      this.faults += 1
      return
    }
    this.carry(from, to, receiver, what, deliver)
    if (this.isFaulty && random.chance(options.duplicateChance)) {
      this.faults += 1
      this.carry(from, to, receiver, what, deliver)
    }
  }

  private carry(
    from: NodeId,
    to: NodeId,
    receiver: SimProcess,
    what: string,
    deliver: (at: Endpoint) => void,
  ): void {
    const { random, options, schedule } = this
    const link = `${from}>${to}`
    let atMs =
      schedule.nowMs + options.delayMinMs - Math.log(1 - random.next()) * options.delayMeanMs
    if (this.isFaulty && random.chance(options.reorderChance)) {
      this.faults += 1
      atMs += random.between(0, 500)
    } else {
      atMs = Math.max(atMs, this.lastAtMs.get(link) ?? 0)
      this.lastAtMs.set(link, atMs)
    }
    schedule.after(atMs - schedule.nowMs, () => {
      const at = this.endpoints.get(to)
      if (at?.process !== receiver || this.isCut(from, to)) return
      this.digest.add(schedule.nowMs, link, what)
      receiver.enter(() => {
        deliver(at)
      })
    })
  }

  /** Uses a separate connection, which breaks if the path is cut or either process dies. */
  private async *fetch(
    process: SimProcess,
    self: NodeId,
    from: NodeId,
    wanted: FetchQuery,
  ): AsyncGenerator<FetchAnswer> {
    const caller = this.endpoints.get(self)
    const source = this.endpoints.get(from)
    await this.wait(process)
    this.holdOpen(source, self, from)
    const refusal =
      caller !== undefined && this.options.checksIdentity ? handshake(caller, source) : null
    if (refusal !== null) throw refusal.error
    for await (const answer of source.events.fetched(self, wanted)) {
      await this.wait(process)
      this.holdOpen(source, self, from)
      yield answer
    }
  }

  private wait(process: SimProcess): Promise<void> {
    const { delayMinMs, delayMeanMs } = this.options
    const ms = delayMinMs - Math.log(1 - this.random.next()) * delayMeanMs
    return new Promise((resolve) => {
      process.later(ms, resolve)
    })
  }

  private holdOpen(
    source: Endpoint | undefined,
    self: NodeId,
    from: NodeId,
  ): asserts source is Endpoint {
    const isLost = this.isFaulty && this.random.chance(this.options.dropChance)
    const isCut = this.isCut(self, from) || this.isCut(from, self)
    if (source === undefined || this.endpoints.get(from) !== source || isCut || isLost) {
      throw unreachable(from)
    }
  }

  private linksOf(self: NodeId): readonly PeerLink[] {
    const streams = this.endpoints.get(self)?.streams ?? new Map<NodeId, SimProcess>()
    return [...streams.keys()].map((id) => ({
      id,
      address: `${id}:7100`,
      connected: true,
      hello: this.endpoints.get(id)?.hello ?? null,
      lastError: null,
    }))
  }
}
