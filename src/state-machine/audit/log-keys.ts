/**
 * The keys of the nodes for the audit log, each with the sizes of the tree for which it counts: from
 * the leaf after the node's admission to the one before its removal. So a key that is stolen later
 * signs nothing that counts.
 */
import { originOf, type GenesisNode, type Id } from '../../approval/index.js'
import { invariant } from '../../base/invariant.js'
import { decodePublicKey, fromBase64, rawPublicKey } from '../../signing/index.js'
import type { ClusterConstants } from '../apply-context.js'
import { votersOf } from '../membership.js'
import type { LogKeyRow } from '../state/records.js'
import type { State } from '../state/state.js'

/** The node is admitted by the entry at hand, whose leaves begin at the size of the tree. */
export function openKeys(state: State, node: GenesisNode): void {
  const { id, logKey, cosignerKey } = node
  // Feature level 1 founded clusters with any text for a key: such a node never signs.
  if ([logKey, cosignerKey].some((key) => decodePublicKey(key).kind === 'refused')) return
  state.logKeys.put(id, { node: id, logKey, cosignerKey, fromSize: state.tree.size })
}

export function closeKeys(state: State, id: Id): void {
  const row = state.logKeys.get(id)
  if (row !== undefined) state.logKeys.put(id, { ...row, toSize: state.tree.size })
}

/** Keys that count for a checkpoint of this size, by node id. */
export function keysAt(state: State, size: number): readonly LogKeyRow[] {
  const rows = [...state.logKeys.entries()].map(([, row]) => row)
  return rows
    .filter(({ fromSize, toSize }) => size > fromSize && (toSize === undefined || size <= toSize))
    .sort((a, b) => (a.node < b.node ? -1 : 1))
}

/** Of a row, whose keys were checked when it was made: to check a point again costs as much as a signature. */
export function rawKeyOf(spkiBase64: string): Uint8Array {
  const spki = fromBase64(spkiBase64)
  const publicKey = spki === null ? null : rawPublicKey(spki)
  invariant(publicKey !== null, 'A key of a node document cannot be decoded.')
  return publicKey
}

/** Nodes that must cosign a checkpoint: a majority of the voters, or more where people said so. */
export function cosignQuorumOf(state: State): number {
  const voters = votersOf(state.governance.nodes()).length
  const majority = Math.floor(voters / 2) + 1
  const asked = Number(state.valueAt('/sys/cluster/cosignQuorum') ?? 0)
  return Math.min(voters, Math.max(majority, asked))
}

/** The name of the cluster's audit log as it stands. */
export function logOriginOf({ genesis, clusterId }: ClusterConstants, state: State): string {
  return originOf(genesis, clusterId, state.epoch)
}
