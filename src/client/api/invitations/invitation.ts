/** What an invitation holds (docs/guides/people.md#invite-a-person). Digests and key ids are lower-case hex. */
import type { KeyUse, Person } from '../../../core/approval/index.js'
import type { ClusterNode } from '../cluster-directory.js'

export type Invitation = FoundingInvitation | MemberInvitation | ReaderInvitation

/** Invites to a cluster that does not exist yet. */
export interface FoundingInvitation {
  readonly kind: 'founding'
  /** host:port of the founder's temporary TLS listener, or the URL of the chart's relay. */
  readonly address: string
  /** SHA-256 of the listener's public key, as SPKI DER. */
  readonly pin: string
  readonly secret: Uint8Array
}

/** Where a running cluster is, and how to tell its files from others. */
export interface ClusterPins {
  readonly nodes: readonly Omit<ClusterNode, 'joined'>[]
  /** SHA-256 of each CA certificate that the inviter trusts. There are two while the CA is replaced. */
  readonly caPins: readonly string[]
  /** The restores that the inviter trusts. */
  readonly restores: readonly string[]
}

/** Names the public files, for a machine that only reads. It has no secret, and allows nothing. */
export interface ReaderInvitation extends ClusterPins {
  readonly kind: 'reader'
  readonly clusterId: string
}

/** Invites to a running cluster. It lets its holder hand in a request, and nothing else. */
export interface MemberInvitation extends ClusterPins {
  readonly kind: 'member'
  readonly terms: InvitationTerms
  /** The inviter's signature over the terms and the public key of `secret`. */
  readonly signature: Uint8Array
  /** The seed of an Ed25519 key that signs the request. Nodes never see it, so they cannot make a request. */
  readonly secret: Uint8Array
  /** The same service in other environments. Each has an invitation of its own, with the same secret. */
  readonly others?: readonly Pick<MemberInvitation, 'terms' | 'signature'>[]
}

/** What the inviter signs. */
export interface InvitationTerms {
  /** The fingerprint of genesis. */
  readonly clusterId: string
  /** The inviter's key. */
  readonly keyId: string
  /** A new person, another key of an existing person, a new node, or a service's key for sealed values. */
  readonly adds: 'person' | 'key' | 'node' | 'recipient'
  /** The id of that person, node or service. */
  readonly id: string
  /** Empty unless it adds a person. */
  readonly groups: readonly string[]
  /** Milliseconds since 1970. */
  readonly notAfter: number
  /** Set if the person, or the owner of the key, is not a human. */
  readonly program?: InvitedProgram
  /** The recipient that the service had when it was invited. The invitation is used up once it has another. */
  readonly replaces?: string
}

/** A pipeline, an AI agent or a service, with the fields of `person add`. The scope of a new service has its own prefix first. */
export interface InvitedProgram extends Pick<Person, 'sponsor' | 'scope' | 'quota'> {
  readonly kind: 'agent' | 'service'
  readonly uses: readonly KeyUse[]
}

/** Plain HTTP would show the invitation to the network, so it is only for a forwarded port. */
export function isRelayUrl(address: string): boolean {
  return /^http(s:\/\/[a-z0-9.-]{1,253}|:\/\/(localhost|127(\.\d{1,3}){3}))(:\d{1,5})?\/$/.test(
    address,
  )
}
