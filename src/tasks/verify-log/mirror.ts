import { join } from 'node:path'
import {
  emptyRoot,
  leafHash,
  proveConsistency,
  proveInclusion,
  rangeRoot,
  verifyConsistency,
  verifyConsistencyByShape,
  verifyInclusion,
  verifyInclusionByShape,
  type ConsistencyProof,
  type InclusionProof,
} from '../../core/audit/index.js'
import {
  readMirror,
  tilesDamaged,
  type MirroredCheckpoint,
  type StoredTiles,
} from '../../server/storage/index.js'
import { badInput } from '../../base/failures.js'

export interface AuditMirror extends MirroredCheckpoint {
  readonly directory: string
  readonly tiles: StoredTiles
}

/** Opens a mirror for reading, while another process may be writing it. Throws INPUT_INVALID if there is none. */
export async function openMirror(directory: string, entriesFrom = 0n): Promise<AuditMirror> {
  const stored = await readMirror(directory, undefined, entriesFrom)
  if (stored !== null) return { directory, ...stored }
  throw badInput(
    `${directory} is not a mirror of a log: it has no checkpoint.`,
    'Make a mirror with `countersign audit monitor --once`.',
  )
}

type Source = Pick<AuditMirror, 'directory' | 'tiles' | 'checkpoint'>

/** Returns the root of the tree at `size`, after verifying that it is a prefix of the mirror's tree. */
export async function rootAt(mirror: Source, size: bigint): Promise<Uint8Array> {
  const { tiles, checkpoint } = mirror
  if (size === 0n) return emptyRoot()
  if (size === checkpoint.size) return checkpoint.root
  const firstRoot = await tiles.read(size, (read) => rangeRoot(0n, size, read))
  await consistencyTo(mirror, { first: size, firstRoot }, checkpoint)
  return firstRoot
}

/**
 * Returns a consistency proof. Every proof is verified against the checkpoint first, so a corrupt tile fails here and
 * not at the proof's receiver. Requires 0 < first <= second <= the mirror's size.
 */
export async function consistencyIn(
  mirror: Source,
  first: bigint,
  second: bigint,
): Promise<ConsistencyProof> {
  const older = { first, firstRoot: await rootAt(mirror, first) }
  return consistencyTo(mirror, older, { size: second, root: await rootAt(mirror, second) })
}

/** Returns a verified inclusion proof. Requires index < size <= the mirror's size. */
export async function inclusionIn(
  mirror: Source,
  index: bigint,
  size: bigint,
): Promise<InclusionProof> {
  const { tiles } = mirror
  const root = await rootAt(mirror, size)
  const hash = leafHash(await tiles.entry(index))
  const path = await tiles.read(size, (read) => proveInclusion(index, size, read))
  const proof = { index, size, leafHash: hash, path, root }
  if (verifyInclusion(proof) && verifyInclusionByShape(proof)) return proof
  throw mirrorDamaged(mirror)
}

async function consistencyTo(
  mirror: Source,
  older: Pick<ConsistencyProof, 'first' | 'firstRoot'>,
  { size, root }: { readonly size: bigint; readonly root: Uint8Array },
): Promise<ConsistencyProof> {
  const path = await mirror.tiles.read(size, (read) => proveConsistency(older.first, size, read))
  const proof = { ...older, second: size, secondRoot: root, path }
  if (verifyConsistency(proof) && verifyConsistencyByShape(proof)) return proof
  throw mirrorDamaged(mirror)
}

function mirrorDamaged({ directory }: Source) {
  return tilesDamaged(
    join(directory, 'tile'),
    'does not match the checkpoint; `countersign audit fsck` finds the damaged file',
  )
}
