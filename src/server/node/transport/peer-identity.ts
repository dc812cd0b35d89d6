/** Authenticates the other end of a connection. Both sides check the first frame before they read anything else. */
import { CountersignError } from '../../../base/errors.js'
import type { NodeId } from '../../../core/raft/index.js'
import type { Hello } from '../../../wire/index.js'
import type { KnownMembers, PeerMember } from '../ports/index.js'
import type { OwnPresence } from './one-identity.js'
import {
  oldestPeer,
  protocol,
  type PeersOptions,
  type CallerIdentity,
  type TransportTiming,
} from './options.js'

/** What all connections of one node share. */
export interface Endpoint {
  readonly options: PeersOptions
  readonly timing: TransportTiming
  readonly memberList: MemberList
  readonly presence: OwnPresence
}

/** Returns the DNS name in a node's certificate, which TLS verifies as the host name. */
export function certificateName(nodeId: string): string {
  return `${nodeId}.node`
}

/** `peerAddress` lets nodes that do not know this one yet dial back. */
export function ownHello(options: Omit<CallerIdentity, 'tls'>, peerAddress = ''): Hello {
  return {
    clusterId: options.clusterId,
    nodeId: options.nodeId,
    incarnation: options.incarnation,
    protocolMin: protocol.min,
    protocolMax: protocol.max,
    featureLevelMax: options.featureLevelMax,
    clientAddress: options.clientAddress,
    peerAddress,
    ...(options.pageUrl !== undefined && { pageUrl: options.pageUrl }),
    ...options.build,
  }
}

interface ClaimedIdentity {
  readonly hello: Hello
  /** The DNS names in the certificate that the connection was made with. */
  readonly certificateNames: readonly string[]
}

export interface IdentityRules {
  readonly clusterId: string
  readonly peers: readonly PeerMember[]
  /** Ids of removed nodes, which are never used again. */
  readonly removed?: readonly NodeId[]
  /** Accepts any certificate of the cluster's CA, as a joining node must. */
  readonly anyone?: boolean
}

type Identified = { readonly kind: 'peer'; readonly peer: PeerMember } | PeerRefused

/**
 * Returns the known peer, or a refusal with the field that differs and both values. `expected` is the peer that was
 * dialled; null on the accepting side, where any known peer may connect. The certificate must prove the name before
 * anything that depends on the name is revealed.
 */
export function identifyPeer(
  rules: IdentityRules,
  expected: PeerMember | null,
  claimed: ClaimedIdentity,
): Identified {
  const { hello, certificateNames } = claimed
  if (hello.clusterId !== rules.clusterId) {
    return refused('clusterId', rules.clusterId, hello.clusterId)
  }
  const known = rules.peers.filter(
    (peer) => expected === null || (peer.id === expected.id && peer.address === expected.address),
  )
  const peer = known.find((candidate) => candidate.id === hello.nodeId)
  const isProven = certificateNames.includes(certificateName(hello.nodeId))
  if (peer === undefined) {
    if (isProven && (rules.removed ?? []).includes(hello.nodeId)) return removed(hello.nodeId)
    if (rules.anyone !== true || expected !== null) {
      return refused('nodeId', known.map((candidate) => candidate.id).join(', '), hello.nodeId)
    }
  }
  if (!isProven) {
    return refused('certificate', certificateName(hello.nodeId), certificateNames.join(', '))
  }
  if (peer !== undefined && hello.incarnation !== peer.incarnation) {
    return refused('incarnation', peer.incarnation, hello.incarnation)
  }
  if (hello.featureLevelMax < oldestPeer.featureLevelMax) return tooOld(hello.nodeId)
  if (hello.protocolMin > protocol.max || hello.protocolMax < protocol.min) {
    const range = (min: number, max: number): string => `${min}-${max}`
    const theirs = range(hello.protocolMin, hello.protocolMax)
    return refused('protocol', range(protocol.min, protocol.max), theirs)
  }
  const { nodeId: id, incarnation } = hello
  return { kind: 'peer', peer: peer ?? { id, address: '', incarnation } }
}

interface PeerRefused {
  readonly kind: 'refused'
  readonly error: CountersignError
}

function removed(nodeId: string): PeerRefused {
  const message = `${quoted(nodeId)} was removed from the cluster. Its id cannot be used again.`
  return {
    kind: 'refused',
    error: new CountersignError('NODE_REMOVED', message, { details: { nodeId } }),
  }
}

function tooOld(nodeId: string): PeerRefused {
  const message = `${quoted(nodeId)} runs a version older than ${oldestPeer.version}, which cannot work with newer nodes. Stop all nodes, upgrade them, and start them again (docs/operating/upgrading.md#older-data).`
  return {
    kind: 'refused',
    error: new CountersignError('PEER_REFUSED', message, { details: { isTooOld: true } }),
  }
}

/** `MemberList` logs this refusal, once for both directions. */
export const isTooOld = ({ details }: CountersignError): boolean => details['isTooOld'] === true

function refused(field: string, ours: string, theirs: string): PeerRefused {
  const message = `The peer was refused: ${field} is ${quoted(theirs)}, expected ${quoted(ours)}.`
  return {
    kind: 'refused',
    error: new CountersignError('PEER_REFUSED', message, { details: { field, ours, theirs } }),
  }
}

/** A peer's text appears in status and logs, so it is truncated and limited to printable ASCII. */
function quoted(text: string): string {
  const printable = text.slice(0, 100).replace(/[^ -~]/gu, '?')
  return `"${printable}"`
}

/**
 * Parses the DNS names from Node's text form, `DNS:a, DNS:b, IP Address:...`. Node quotes a name with unusual
 * characters. The cluster's certificates have none, so a text with quotes yields no names.
 */
export function certificateNames(subjectAltName: string | undefined): readonly string[] {
  if (subjectAltName === undefined || subjectAltName.includes('"')) return []
  return subjectAltName
    .split(', ')
    .filter((name) => name.startsWith('DNS:'))
    .map((name) => name.slice('DNS:'.length))
}

/** The nodes that this one may currently talk to: first from genesis, later from the log. */
export class MemberList {
  readonly #options: PeersOptions
  readonly #loggedAsTooOld = new Set<NodeId>()
  #known: KnownMembers

  constructor(options: PeersOptions) {
    this.#options = options
    this.#known = {
      members: options.peers,
      removed: [],
      joins: false,
      anyone: false,
      ownAddress: null,
    }
  }

  /** Replaces the list. This node itself is filtered out. */
  set(known: KnownMembers): void {
    const members = known.members.filter(({ id }) => id !== this.#options.nodeId)
    this.#known = { ...known, members }
  }

  /** The address announced to peers; empty while unknown. */
  get ownAddress(): string {
    return this.#known.ownAddress ?? ''
  }

  knows(id: string): boolean {
    return this.members.some((member) => member.id === id)
  }

  get members(): readonly PeerMember[] {
    return this.#known.members
  }

  /** True if a peer that was authenticated earlier is still allowed. */
  admits(peer: PeerMember): boolean {
    const { members, anyone } = this.#known
    const member = members.find(({ id }) => id === peer.id)
    return member === undefined
      ? anyone && !this.isRemoved(peer)
      : member.incarnation === peer.incarnation
  }

  isRemoved({ id }: Pick<PeerMember, 'id'>): boolean {
    return this.#known.removed.includes(id)
  }

  /** Authenticates a member or this node, for operator calls. Unlike `identify`, it never accepts an unknown node. */
  identifyMember(claimed: ClaimedIdentity): Identified {
    const { members, removed, joins } = this.#known
    const { nodeId: id, incarnation } = this.#options
    const isMember = !joins && !removed.includes(id)
    const peers = isMember ? [...members, { id, incarnation, address: '' }] : members
    return identifyPeer({ ...this.#options, peers, removed }, null, claimed)
  }

  /** Authenticates this node itself, or a copy of it. */
  identifyOwn(claimed: ClaimedIdentity): Identified {
    const { nodeId: id, incarnation } = this.#options
    const peers = [{ id, incarnation, address: this.ownAddress }]
    return identifyPeer({ ...this.#options, peers }, null, claimed)
  }

  /** `expected` is the peer that was dialled; null on the accepting side. */
  identify(expected: PeerMember | null, claimed: ClaimedIdentity): Identified {
    const { members, removed, anyone } = this.#known
    const rules = { ...this.#options, peers: members, removed, anyone }
    const identified = identifyPeer(rules, expected, claimed)
    const peer = claimed.hello.nodeId
    if (identified.kind === 'peer') this.#loggedAsTooOld.delete(peer)
    else if (isTooOld(identified.error) && !this.#loggedAsTooOld.has(peer)) {
      this.#loggedAsTooOld.add(peer)
      const { code, message } = identified.error
      this.#options.log?.warn({ peer, code }, message)
    }
    return identified
  }
}
