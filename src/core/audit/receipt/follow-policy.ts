/**
 * Moves a trust policy along with the cluster's nodes (docs/reference/receipts.md#when-nodes-change). Only its keys of
 * nodes are replaced, so it demands the same external witnesses as before.
 */
import { isSameBytes } from '../../../base/bytes.js'
import type { GenesisNode } from '../../approval/documents/types.js'
import type { VerifierKey } from '../../signing/note.js'
import { checkCheckpoint, checkProof, type ProofReport } from '../checkpoint/check-proof.js'
import type { TrustPolicy } from '../checkpoint/trust-policy.js'
import { hashOfLeaf } from '../frozen/activation-leaf.js'
import { policyOfNodes } from '../frozen/nodes-policy.js'
import { isNode } from './check-cluster.js'
import type { ProvenActivation } from './receipt.js'

/** A proven change of the nodes. A majority of the voters in `before` has cosigned the checkpoint of `proof`. */
export interface PolicyHandover extends Pick<ProvenActivation, 'leaf' | 'proof'> {
  readonly before: readonly GenesisNode[]
  readonly after: readonly GenesisNode[]
}

/** A node that has just joined may lead and sign as the log. Only the cosignatures need the previous nodes. */
export function checkHandover(
  { leaf, proof, before, after }: PolicyHandover,
  origin: string,
): ProofReport {
  const mayLead = [...new Map([...before, ...after].map((one) => [one.logKey, one])).values()]
  const { logs } = policyOfNodes(origin, mayLead)
  return checkProof(proof, { ...policyOfNodes(origin, before), logs }, hashOfLeaf(leaf))
}

/**
 * Returns the policy with the nodes after the last handover, if the nodes that it lists have handed over. Any other
 * policy is somebody's own choice of signers, and is returned as it is. Earlier nodes cannot move it, whatever they sign.
 */
export function followPolicy(
  policy: TrustPolicy,
  origin: string,
  handovers: readonly PolicyHandover[],
): TrustPolicy {
  const last = handovers.at(-1)
  const own = [...policy.witnesses].filter(([, { key }]) => isNode(key.name, origin))
  const ownNames = own.map(([name]) => name)
  const ownKeys = own.map(([, { key }]) => key)
  const group = [...policy.groups].find(([, { members }]) => isSameSet(members, ownNames))
  const logKeys = policy.logs.map(({ key }) => key)

  const isFromListed = ({ before, proof }: PolicyHandover): boolean => {
    const voters = policyOfNodes(
      origin,
      before.filter(({ role }) => role === 'voter'),
    )
    const cosigners = [...voters.witnesses.values()].map(({ key }) => key)
    const isTheirMajority =
      group?.[1].threshold === majorityOf(cosigners) && isSameSet(ownKeys, cosigners, isSameKey)
    return (
      (own.length === 0 || isTheirMajority) &&
      voters.logs.every(({ key }) => logKeys.some((listed) => isSameKey(listed, key))) &&
      // Without cosigners, only this signature ties the handover to the policy.
      checkCheckpoint(proof, { ...policy, quorum: null }).verdict === 'valid'
    )
  }
  if (last === undefined || !handovers.some(isFromListed)) return policy

  const now = policyOfNodes(origin, last.after)
  const logs = [...policy.logs.filter(({ key }) => key.name !== origin), ...now.logs]
  if (group === undefined) return { ...policy, logs }
  const external = new Map([...policy.witnesses].filter(([name]) => !ownNames.includes(name)))
  // A node must not count as the witness or group whose name it has. No name in a file has a space.
  const voters = [...now.witnesses].map(
    ([id, voter]) =>
      [external.has(id) || policy.groups.has(id) ? `node ${id}` : id, voter] as const,
  )
  const members = voters.map(([name]) => name)
  return {
    ...policy,
    logs,
    witnesses: new Map([...voters, ...external]),
    groups: new Map(policy.groups).set(group[0], { threshold: majorityOf(members), members }),
  }
}

function majorityOf(voters: readonly unknown[]): number {
  return Math.floor(voters.length / 2) + 1
}

function isSameKey(one: VerifierKey, other: VerifierKey): boolean {
  return (
    one.name === other.name &&
    one.type === other.type &&
    isSameBytes(one.publicKey, other.publicKey)
  )
}

/** Neither list may have an item twice. */
function isSameSet<Item>(
  some: readonly Item[],
  others: readonly Item[],
  isSame: (one: Item, other: Item) => boolean = Object.is,
): boolean {
  return (
    some.length === others.length && some.every((one) => others.some((other) => isSame(one, other)))
  )
}
