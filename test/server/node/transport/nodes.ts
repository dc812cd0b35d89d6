import { EventEmitter, once } from 'node:events'
import type { Test } from 'tap'
import type { CountersignError } from '../../../../src/base/errors.js'
import type { PeerFrame } from '../../../../src/server/node/ports/peers.js'
import {
  authorityPem,
  issueNodeCertificate,
  makeAuthority,
  type CertificateAuthority,
} from '../../../../src/tasks/provisioning/authority.js'
import type {
  CopySeen,
  LeaderInfo,
  PeerEvents,
  PeerHello,
  PeerMember,
  SignedRoot,
  Consumer,
  Statement,
} from '../../../../src/server/node/ports/index.js'
import { logIndex, term, type Message } from '../../../../src/core/raft/index.js'
import type { Envelope } from '../../../../src/core/signing/index.js'
import type {
  FetchAnswer,
  RestoreOutcome,
  RestoreNotice,
  DiskReport,
  VitalsReport,
  FetchQuery,
} from '../../../../src/wire/index.js'
import { createPeers, type GrpcPeers } from '../../../../src/server/node/transport/peers.js'
import type { PeersOptions } from '../../../../src/server/node/transport/options.js'

export const clusterId = 'c1'.repeat(32)

/** Loopback addresses include the process id, so that ports never collide between test processes. */
let lastHost = 0
export function freshHost(): string {
  lastHost += 1
  return `127.${(process.pid >> 8) & 255}.${process.pid & 255}.${lastHost}`
}

export async function newAuthority(name: string): Promise<CertificateAuthority> {
  return makeAuthority(name, { wallMs: Date.now() })
}

export async function tlsOf(
  authority: CertificateAuthority,
  id: string,
): Promise<PeersOptions['tls']> {
  const [ca, pair] = await Promise.all([
    authorityPem(authority),
    issueNodeCertificate(authority, { id, names: [] }),
  ])
  return { ca: ca.certificate, certificate: pair.certificate, key: pair.privateKey }
}

/** Long timeouts, so that a busy machine does not look like a dead peer. */
export const patient = {
  backoffMaxMs: 100,
  keepaliveMs: 30_000,
  helloTimeoutMs: 30_000,
  helloTimeoutMaxMs: 30_000,
  fetchStallMs: 60_000,
}

/** Returns the options of `count` nodes that know each other. */
export async function group(count: number): Promise<PeersOptions[]> {
  const authority = await newAuthority('transport')
  const places = Array.from({ length: count }, (_, number) => ({
    id: `node-${number + 1}`,
    incarnation: String(number + 1).repeat(32),
    address: `${freshHost()}:7100`,
  }))
  return Promise.all(
    places.map(async (place) => ({
      clusterId,
      nodeId: place.id,
      incarnation: place.incarnation,
      featureLevelMax: 18,
      clientAddress: `${place.id}.example:7200`,
      pageUrl: `https://ops.example/${place.id}/`,
      build: { version: '1.2.3', commit: `of-${place.id}` },
      listen: place.address,
      peers: places.filter((other) => other !== place),
      tls: await tlsOf(authority, place.id),
      electionTimeoutMs: 1000,
      random: () => 0.5,
      timing: patient,
    })),
  )
}

/** Records the transport's events in order. */
export class Recorder implements PeerEvents {
  readonly received: Message[] = []
  /** The number of messages in each received frame. */
  readonly drains: number[] = []
  readonly happened: string[] = []
  readonly hellos = new Map<string, PeerHello>()
  readonly reasons: CountersignError[] = []
  readonly consumers: { from: string; consumers: readonly Consumer[] }[] = []
  readonly stampRequests: { from: string; id: number; lastIndex: number }[] = []
  readonly stamps: { from: string; id: number; envelope: Envelope }[] = []
  readonly cosignRequests: { from: string; size: number }[] = []
  readonly cosignatures: ({ from: string } & SignedRoot)[] = []
  readonly vitals: { from: string; told: VitalsReport }[] = []
  readonly delivered: { from: string; keys: readonly string[] }[] = []
  readonly stands: { from: string; stand: DiskReport }[] = []
  readonly reports: { from: string; envelopes: readonly unknown[] }[] = []
  readonly statements: ({ from: string } & Statement)[] = []
  readonly fetches: { from: string; wanted: FetchQuery }[] = []
  /** Answers the fetches of peers. */
  answers: (wanted: FetchQuery) => AsyncIterable<FetchAnswer> = nothing
  /** Answers requests for a leadership transfer. */
  leaderKnown: () => Promise<LeaderInfo> = () =>
    Promise.resolve({ asked: false, leader: null, term: term(0), address: null })
  readonly #changed = new EventEmitter()

  frame(from: string, frame: PeerFrame): void {
    switch (frame.kind) {
      case 'messages':
        this.received.push(...frame.messages)
        this.drains.push(frame.messages.length)
        break
      case 'stampRequest':
        this.stampRequests.push({ from, id: frame.id, lastIndex: frame.lastIndex })
        break
      case 'stamp':
        this.stamps.push({ from, id: frame.id, envelope: frame.envelope })
        break
      case 'cosignRequest':
        this.cosignRequests.push({ from, size: frame.size })
        break
      case 'cosignature': {
        const { size, root, signature, logSignature } = frame
        this.cosignatures.push({ from, size, root, signature, logSignature })
        break
      }
      case 'consumers':
        this.consumers.push({ from, consumers: frame.consumers })
        break
      case 'vitals':
        this.vitals.push({ from, told: frame.report })
        break
      case 'statement':
        this.statements.push({ from, envelope: frame.envelope, detached: frame.detached })
        break
      case 'reports':
        this.reports.push({ from, envelopes: frame.envelopes })
        break
      case 'delivered':
        this.delivered.push({ from, keys: frame.marks.map(({ key }) => key) })
        break
      case 'logouts':
        break
      case 'diskReport':
        this.stands.push({ from, stand: frame.report })
        break
    }
    this.#changed.emit('changed')
  }

  connected(peer: string, hello: PeerHello): void {
    this.hellos.set(peer, hello)
    this.#note(`connected ${peer}`)
  }

  introduced({ id, address, incarnation }: PeerMember): void {
    this.#note(`introduced ${id} at ${address} as ${incarnation}`)
  }

  disconnected(peer: string, why: CountersignError): void {
    this.reasons.push(why)
    this.#note(`disconnected ${peer}`)
  }

  refused(peer: string): void {
    this.#note(`refused ${peer}`)
  }

  restoreNoticeReceived({ restore, asks }: RestoreNotice): RestoreOutcome {
    this.#note(`restore ${JSON.stringify(restore)} ${asks ? 'asked' : 'shown'}`)
    return 'ends'
  }

  fetched(from: string, wanted: FetchQuery): AsyncIterable<FetchAnswer> {
    this.fetches.push({ from, wanted })
    return this.answers(wanted)
  }

  copySeen({ node }: CopySeen): void {
    this.#note(`copy of ${node}`)
  }

  displaced({ code }: CountersignError): void {
    this.#note(`displaced ${code}`)
  }

  removedBy(peer: string): void {
    this.#note(`removed by ${peer}`)
  }

  count(event: string): number {
    return this.happened.filter((one) => one === event).length
  }

  /** Waits until the recorded events make the condition true. Only the test's time limit ends the wait otherwise. */
  async until(isTrue: () => boolean): Promise<void> {
    while (!isTrue()) await once(this.#changed, 'changed')
  }

  transferRequested(to: string | null): Promise<LeaderInfo> {
    this.#note(`transfer to ${to ?? 'anybody'}`)
    return this.leaderKnown()
  }

  #note(event: string): void {
    this.happened.push(event)
    this.#changed.emit('changed')
  }
}

async function* nothing(wanted: FetchQuery): AsyncIterable<FetchAnswer> {
  await Promise.resolve()
  if (wanted.kind === 'holding') yield { kind: 'holding', holding: 'unknown' }
}

export interface Started {
  readonly peers: GrpcPeers
  readonly seen: Recorder
}

/** Starts one node, and stops it when the test ends. */
export async function startPeers(t: Test, options: PeersOptions): Promise<Started> {
  const peers = createPeers(options)
  const seen = new Recorder()
  t.teardown(() => peers.stop())
  await peers.start(seen)
  return { peers, seen }
}

export function at<T>(list: readonly T[], index: number): T {
  const item = list[index]
  if (item === undefined) throw new Error(`nothing at ${index}`)
  return item
}

export function heartbeat(from: string, to: string, readToken: number): Message {
  return { kind: 'heartbeat', from, to, term: term(3), session: 1, commit: logIndex(0), readToken }
}

export function appendOf(from: string, to: string, index: number, payload: Uint8Array): Message {
  return {
    kind: 'append',
    from,
    to,
    term: term(3),
    session: 1,
    prevIndex: logIndex(index - 1),
    prevTerm: term(3),
    entries: [{ index: logIndex(index), term: term(3), kind: 'command', payload }],
    commit: logIndex(0),
  }
}

/** Polls a condition that no recorded event announces. */
export async function eventually(isTrue: () => boolean): Promise<void> {
  while (!isTrue()) await new Promise((resolve) => setTimeout(resolve, 5))
}
