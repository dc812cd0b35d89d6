/**
 * Checks membership changes (feature level 2). A node id is never reused, and its incarnation is bound to one data
 * directory. A node that lost its disk therefore cannot rejoin under the id with which it voted (Raft dissertation,
 * 3.8). The remaining voters must be able to continue until the new ones have caught up.
 */
import { definedFields } from '../../../base/defined-fields.js'
import { refusal, type Refusal } from '../../../base/errors.js'
import { approvalText } from '../../../base/refusals/approval-texts.js'
import { compareCodeUnits } from '../../signing/json.js'
import { decodePublicKey } from '../../signing/verify.js'
import { invalid } from '../forms/shape.js'
import type { Governed } from '../governed.js'
import { limits } from '../limits.js'
import type { GenesisNode } from './types.js'
import type { Hex16, Id, Revision } from '../types.js'
import { nodeKeyFields } from './node.js'
import type { GovernedDocument } from './registry.js'

/** A node id that has been assigned, to a current or a removed node. */
export interface UsedNode {
  readonly id: Id
  readonly incarnation: Hex16
  /** SPKI DER in base64. */
  readonly keys: readonly string[]
  readonly admittedIndex: Revision
  /** Absent while the node is a member. */
  readonly removedIndex?: Revision
}

interface MembershipInput {
  readonly before: Governed
  /** The state with all documents of the change applied. */
  readonly after: Governed
  readonly documents: readonly GovernedDocument[]
  /** Returns the used ids in any order. */
  readonly used: () => Iterable<UsedNode>
}

/** Fails with NODE_ID_USED, NODE_IDENTITY, NODE_KEY_USED, VOTERS_UNSAFE, or BODY_INVALID for an address. */
export function checkMembership(input: MembershipInput): Refusal | null {
  const changed = input.documents.filter((document) => document.kind === 'node')
  if (changed.length === 0) return null
  for (const { value: node } of changed) {
    if (node === 'deleted') continue
    const fault =
      checkIdentity(node, input) ?? checkKeys(node, input) ?? checkAddress(node, input.after)
    if (fault !== null) return fault
  }
  return checkVoters(input)
}

/** Refusals go into the audit log, so they must not depend on iteration order, which differs after a restart. */
function byId<Node extends { readonly id: Id }>(nodes: Iterable<Node>): readonly Node[] {
  return [...nodes].sort((a, b) => compareCodeUnits(a.id, b.id))
}

function checkIdentity(node: GenesisNode, { before, used }: MembershipInput): Refusal | null {
  const { id } = node
  const present = before.node(id)
  if (present !== undefined) {
    const field = (['incarnation', ...nodeKeyFields] as const).find(
      (name) => present[name] !== node[name],
    )
    if (field === undefined) return null
    return refusal(
      'NODE_IDENTITY',
      `${field} of the node ${id} never changes; replace the node by one with a new id.`,
      { node: id, field },
    )
  }
  for (const one of byId(used())) {
    if (one.id === id) {
      return refusal('NODE_ID_USED', approvalText.nodeIdUsed({ node: id }), {
        node: id,
        admitted: one.admittedIndex,
        ...definedFields({ removed: one.removedIndex }),
      })
    }
    if (one.incarnation === node.incarnation) {
      return refusal('NODE_IDENTITY', `The incarnation of ${id} was that of ${one.id}.`, {
        node: id,
        field: 'incarnation',
      })
    }
  }
  return null
}

function checkKeys(node: GenesisNode, { after, used }: MembershipInput): Refusal | null {
  const others = new Map<string, Id>()
  for (const one of byId(used())) {
    if (one.id !== node.id) for (const key of one.keys) others.set(key, one.id)
  }
  for (const one of byId(after.nodes())) {
    if (one.id !== node.id) for (const field of nodeKeyFields) others.set(one[field], one.id)
  }
  for (const field of nodeKeyFields) {
    const other = others.get(node[field])
    const decoded = decodePublicKey(node[field])
    const owner = decoded.kind === 'ok' ? after.key(decoded.keyId)?.person : undefined
    const holder = other ?? owner
    if (holder === undefined) continue
    return refusal('NODE_KEY_USED', `${field} of the node ${node.id} is a key of ${holder}.`, {
      node: node.id,
      field,
      holder,
    })
  }
  return null
}

function checkAddress(node: GenesisNode, after: Governed): Refusal | null {
  for (const { id, address } of byId(after.nodes())) {
    if (id === node.id || address !== node.address) continue
    return invalid(`/sys/nodes/${node.id}.address`, `is the address of ${id}`)
  }
  return null
}

/** Log time needs clock readings from a majority, so existing members must form one in case new voters never start. */
function checkVoters({ before, after }: MembershipInput): Refusal | null {
  const voters = [...after.nodes()].filter(({ role }) => role === 'voter')
  const most = limits.votersMax
  const unsafe = (message: string): Refusal =>
    refusal('VOTERS_UNSAFE', message, { voters: voters.length, most })
  if (voters.length === 0) return unsafe('After this change no node would be a voter.')
  if (voters.length > most) {
    return unsafe(approvalText.tooManyVoters({ count: voters.length, most }))
  }
  const known = voters.filter(({ id }) => before.node(id) !== undefined).length
  if (2 * known > voters.length) return null
  return unsafe(approvalText.tooFewKnownVoters({ known, count: voters.length }))
}
