/** Who is at the other end? Both sides ask this of the first frame, before anything else is read. */
import { CountersignError } from '../../base/errors.js'
import type { NodeId } from '../../raft/index.js'
import type { Hello } from '../../wire/index.js'
import type { KnownMembers, PeerMember } from '../ports/index.js'
import { protocol, type KnownPeer, type PeersOptions, type Speaker } from './options.js'

/** The name in the certificate of a node. The ordinary host-name check of TLS is about this name. */
export function certificateName(nodeId: string): string {
  return `${nodeId}.node`
}

/** `peerAddress`: where those find this node who have not heard of it yet. */
export function ownHello(options: Omit<Speaker, 'tls'>, peerAddress = ''): Hello {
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
  }
}

interface ClaimedIdentity {
  readonly hello: Hello
  /** The DNS names in the certificate that the connection was made with. */
  readonly certificateNames: readonly string[]
}

/** Who may be at the other end. */
export interface IdentityRules {
  readonly clusterId: string
  readonly peers: readonly KnownPeer[]
  /** Ids that were used once and are never used again. */
  readonly removed?: readonly NodeId[]
  /** A joining node does not know the members yet: any certificate of the cluster’s CA will do. */
  readonly anyone?: boolean
}

type Identified = { readonly kind: 'peer'; readonly peer: KnownPeer } | PeerRefused

/**
 * The known peer that this is, or why not: which field, ours, theirs. `expected` is the peer that
 * was dialled; null on the accepting side, where any known peer may come. The certificate proves
 * the name before anything that depends on the name is answered.
 */
export function identifyPeer(
  rules: IdentityRules,
  expected: KnownPeer | null,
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

function refused(field: string, ours: string, theirs: string): PeerRefused {
  const message = `The peer was refused: ${field} is ${quoted(theirs)}, expected ${quoted(ours)}.`
  return {
    kind: 'refused',
    error: new CountersignError('PEER_REFUSED', message, { details: { field, ours, theirs } }),
  }
}

/** What a peer says is shown in a status text and in logs: printable ASCII only, and not long. */
function quoted(text: string): string {
  const printable = text.slice(0, 100).replace(/[^ -~]/gu, '?')
  return `"${printable}"`
}

/**
 * DNS names of Node's text form, `DNS:a, DNS:b, IP Address:...`. Node puts a name with unusual
 * characters in double quotes; a certificate of ours has none, so such a text yields no names.
 */
export function certificateNames(subjectAltName: string | undefined): readonly string[] {
  if (subjectAltName === undefined || subjectAltName.includes('"')) return []
  return subjectAltName
    .split(', ')
    .filter((name) => name.startsWith('DNS:'))
    .map((name) => name.slice('DNS:'.length))
}

/** The nodes that this one may talk to, as the cluster stands now: genesis first, then the log. */
export class MemberList {
  readonly #options: PeersOptions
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

  /** This node itself is left out of what it is given. */
  set(known: KnownMembers): void {
    const members = known.members.filter(({ id }) => id !== this.#options.nodeId)
    this.#known = { ...known, members }
  }

  /** As it is told to others; empty while it is not known. */
  get ownAddress(): string {
    return this.#known.ownAddress ?? ''
  }

  knows(id: string): boolean {
    return this.members.some((member) => member.id === id)
  }

  get members(): readonly PeerMember[] {
    return this.#known.members
  }

  /** Is a peer that was identified before still one? */
  admits(peer: KnownPeer): boolean {
    const { members, anyone } = this.#known
    const member = members.find(({ id }) => id === peer.id)
    return member === undefined
      ? anyone && !this.isRemoved(peer)
      : member.incarnation === peer.incarnation
  }

  isRemoved({ id }: Pick<KnownPeer, 'id'>): boolean {
    return this.#known.removed.includes(id)
  }

  /**
   * A present member, this node itself among them: who may ask for what is no member's business of
   * every day. A node that knows no members yet lets nobody in.
   */
  identifyMember(claimed: ClaimedIdentity): Identified {
    const { members, removed, joins } = this.#known
    const { nodeId: id, incarnation } = this.#options
    const isMember = !joins && !removed.includes(id)
    const peers = isMember ? [...members, { id, incarnation, address: '' }] : members
    return identifyPeer({ ...this.#options, peers, removed }, null, claimed)
  }

  /** This node itself, or a copy of it. */
  identifyOwn(claimed: ClaimedIdentity): Identified {
    const { nodeId: id, incarnation } = this.#options
    const peers = [{ id, incarnation, address: this.ownAddress }]
    return identifyPeer({ ...this.#options, peers }, null, claimed)
  }

  /** `expected` is the peer that was dialled; null on the accepting side. */
  identify(expected: KnownPeer | null, claimed: ClaimedIdentity): Identified {
    const { members, removed, anyone } = this.#known
    const rules = { ...this.#options, peers: members, removed, anyone }
    return identifyPeer(rules, expected, claimed)
  }
}
