/**
 * The nodes' keys for the audit log. Each is valid for a range of tree sizes, from the leaf after the node's admission
 * to the one before its removal, so a key that is stolen later cannot sign a valid checkpoint.
 */
import type { GenesisNode } from '../../approval/documents/types.js'
import { logOriginName } from '../../approval/recovery.js'
import type { Id } from '../../approval/types.js'
import { invariant } from '../../../base/invariant.js'
import { fromBase64 } from '../../signing/base64.js'
import { decodePublicKey, rawPublicKey } from '../../signing/verify.js'
import type { ClusterConstants } from '../apply-context.js'
import { votersOf } from '../../approval/documents/node.js'
import type { LogKeyRow } from '../state/records.js'
import type { State } from '../state/state.js'

/** Registers the keys of a node that the current entry admits. The entry's leaves start at the current tree size. */
export function openKeys(state: State, node: GenesisNode): void {
  const { id, logKey, cosignerKey } = node
  // A genesis of feature level 1 could have any text as a key. Such a node never signs.
  if ([logKey, cosignerKey].some((key) => decodePublicKey(key).kind === 'refused')) return
  state.logKeys.put(id, { node: id, logKey, cosignerKey, fromSize: state.tree.size })
}

export function closeKeys(state: State, id: Id): void {
  const row = state.logKeys.get(id)
  if (row !== undefined) state.logKeys.put(id, { ...row, toSize: state.tree.size })
}

/** Returns the keys that are valid for a checkpoint of this size, sorted by node id. */
export function keysAt(state: State, size: number): readonly LogKeyRow[] {
  const rows = [...state.logKeys.entries()].map(([, row]) => row)
  return rows
    .filter(({ fromSize, toSize }) => size > fromSize && (toSize === undefined || size <= toSize))
    .sort((a, b) => (a.node < b.node ? -1 : 1))
}

/** Skips validation, which was done when the row was written and costs as much as a signature. */
export function decodeRawKey(spkiBase64: string): Uint8Array {
  const spki = fromBase64(spkiBase64)
  const publicKey = spki === null ? null : rawPublicKey(spki)
  invariant(publicKey !== null, 'A key of a node document cannot be decoded.')
  return publicKey
}

/** Returns how many nodes must cosign a checkpoint: a majority of the voters, or more if so configured. */
export function requiredCosigners(state: State): number {
  const voters = votersOf(state.governance.nodes()).length
  const majority = Math.floor(voters / 2) + 1
  const asked = Number(state.valueAt('/sys/cluster/cosignQuorum') ?? 0)
  return Math.min(voters, Math.max(majority, asked))
}

export function logOriginOf({ genesis, clusterId }: ClusterConstants, state: State): string {
  return logOriginName(genesis, clusterId, state.epoch)
}
