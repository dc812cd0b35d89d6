/**
 * Finds the snapshots in a folder, which are named `<index>.snapshot` or `<index>.increment`. Files with other names are
 * from interrupted writes, and are removed.
 *
 * A large file is not fully verified, unless the marker file `damaged` says that an earlier read failed.
 */
import { dirname, join } from 'node:path'
import { openFailure } from '../failure.js'
import type { Files } from '../files.js'
import { blocksOf, infoAtEnds, SnapshotScan } from './snapshot-file.js'
import type { SnapshotHead, SnapshotInfo } from './snapshot-store.js'

const snapshotName = /^\d{16}\.(snapshot|increment)$/
export const damagedName = 'damaged'

export interface SnapshotDamage {
  readonly file: string
  readonly problem: string
}

export interface SnapshotFolder {
  readonly files: Files
  readonly directory: string
  readonly clusterId: string
  /** On opening, only the first and last block of a larger snapshot are checked. The default is no limit. */
  readonly checkedBytesMax?: number
  /** A monotonic clock. */
  readonly nowMs?: () => number
}

export async function surveySnapshots(folder: SnapshotFolder): Promise<{
  readonly found: readonly SnapshotInfo[]
  readonly damages: readonly SnapshotDamage[]
  readonly isUnchecked: boolean
}> {
  const { files, directory } = folder
  const damages: SnapshotDamage[] = []
  const found: SnapshotInfo[] = []
  let isUnchecked = false
  try {
    const names = await files.list(directory)
    // Older data directories lack this folder. Its name must be durable before the log is compacted.
    if (names.length === 0) {
      await files.makeDirectory(directory)
      await files.syncDirectory(dirname(directory))
    }
    const isSuspect = names.includes(damagedName)
    for (const name of names) {
      if (name === damagedName) continue
      const file = join(directory, name)
      const isJoined =
        name.endsWith('.increment') && names.includes(name.replace('.increment', '.snapshot'))
      if (isJoined || !snapshotName.test(name)) {
        await files.remove(file)
        continue
      }
      const unchecked = isSuspect ? null : await infoOfLarge(folder, file)
      if (unchecked !== null) isUnchecked = true
      const verified = unchecked ?? (await verifySnapshot(folder, file))
      if (typeof verified === 'string') damages.push({ file, problem: verified })
      else if (name !== nameOfSnapshot(verified))
        damages.push({ file, problem: 'has another index' })
      else if (hasBase(verified, found)) found.push(verified)
      else damages.push({ file, problem: 'builds on a snapshot that is missing or damaged' })
    }
    if (isSuspect && damages.length === 0) await files.remove(join(directory, damagedName))
  } catch (thrown) {
    throw openFailure(directory, thrown)
  }
  return { found, damages, isUnchecked }
}

const hasBase = ({ follows }: SnapshotHead, found: readonly SnapshotHead[]): boolean =>
  follows === undefined ||
  found.some(
    ({ index, stateDigest }) => index === follows.index && stateDigest === follows.stateDigest,
  )

/**
 * Reads only the ends of a large snapshot. Returns null if it needs a full check, because it is small or looks damaged.
 */
async function infoOfLarge(
  { files, clusterId, checkedBytesMax }: SnapshotFolder,
  path: string,
): Promise<SnapshotInfo | null> {
  if (checkedBytesMax === undefined) return null
  const file = await files.open(path, 'read')
  try {
    const size = await file.size()
    const info = size > checkedBytesMax ? await infoAtEnds(file, size).catch(() => null) : null
    return info?.clusterId === clusterId ? info : null
  } finally {
    await file.close()
  }
}

/** Reads the whole file, and returns its info or a description of the damage. */
export async function verifySnapshot(
  { files, clusterId }: SnapshotFolder,
  path: string,
): Promise<SnapshotInfo | string> {
  const file = await files.open(path, 'read')
  try {
    const scan = new SnapshotScan()
    for await (const block of blocksOf(file, scan)) if ('why' in block) return block.why
    const { info } = scan
    if (info === null) return 'ends too early'
    if ((await file.size()) !== info.size) return 'has extra data after its end'
    return info.clusterId === clusterId ? info : 'belongs to another cluster'
  } catch (thrown) {
    const failure = openFailure(path, thrown)
    if (failure.code !== 'STORE_DAMAGED') throw failure
    return 'cannot be read'
  } finally {
    await file.close()
  }
}

export function nameOfSnapshot({ index, follows }: SnapshotHead): string {
  return `${String(index).padStart(16, '0')}.${follows === undefined ? 'snapshot' : 'increment'}`
}
