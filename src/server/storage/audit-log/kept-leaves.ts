/** Keeps the leaves that receipts need after their bundle is removed, so that every change stays provable. */
import {
  hashBytes,
  hashIn,
  isInReceipts,
  leafHash,
  pathOf,
  tileWidthMax,
} from '../../../core/audit/index.js'
import { toHex } from '../../../core/signing/index.js'
import type { AuditLogStore } from './audit-log-store.js'
import type { PartStore } from './detached-parts.js'

const digestOf = (leaf: Uint8Array): string => toHex(leafHash(leaf))

/** Durably stores those of `leaves` that receipts need. */
export function keepLeaves(store: PartStore, leaves: readonly Uint8Array[]): Promise<void> {
  return store.put(leaves.filter(isInReceipts), digestOf)
}

/** Returns null for a leaf that was not kept. Throws TILES_DAMAGED. */
export async function keptLeaf(
  store: PartStore,
  log: Pick<AuditLogStore, 'resource' | 'size'>,
  index: number,
): Promise<Uint8Array | null> {
  const at = index % tileWidthMax
  const width = Math.min(tileWidthMax, log.size - (index - at))
  if (at >= width) return null
  const tile = { level: 0, index: BigInt((index - at) / tileWidthMax), width }
  const hashes = await log.resource(pathOf({ kind: 'hashes', tile }))
  if (hashes === null || hashes.length < width * hashBytes) return null
  return store.get(toHex(hashIn(hashes, at)), digestOf)
}
