/** When a disk counts as too full (docs/operating/monitoring.md#disks). */
import type { DiskUsage } from '../queries/index.js'

const notedPercent = 90
const faultPercent = 95
const mebibyte = 1024 * 1024
/** An example shares a laptop's disk, where a few percent are far more than it will ever write. */
const enoughForExample = { bytes: 256 * mebibyte, inodes: 10_000 }

export interface DiskShortage {
  readonly isFault: boolean
  /** Completes a sentence that begins with the disk. */
  readonly state: string
  readonly left: string
}

export function findShortage(
  disk: DiskUsage | undefined,
  isExample = false,
): DiskShortage | undefined {
  if (disk === undefined) return undefined
  const { usedBytes, freeBytes, usedInodes, freeInodes } = disk
  const percentOf = (used: number, free: number, enough: number): number =>
    used === 0 || (isExample && free >= enough) ? 0 : Math.ceil((100 * used) / (used + free))
  const bytes = percentOf(usedBytes, freeBytes, enoughForExample.bytes)
  const inodes = percentOf(usedInodes, freeInodes, enoughForExample.inodes)
  if (Math.max(bytes, inodes) < notedPercent) return undefined
  const isFault = Math.max(bytes, inodes) >= faultPercent
  return bytes >= inodes
    ? {
        isFault,
        state: `is ${bytes} % full`,
        left: `It has ${Math.floor(freeBytes / mebibyte)} MiB left.`,
      }
    : {
        isFault,
        state: `has used ${inodes} % of its inodes`,
        left: `It has room for ${freeInodes} more files.`,
      }
}
