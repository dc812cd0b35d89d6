/** Mounts a small tmpfs on a folder, and fills it. */
import { spawnSync } from 'node:child_process'
import { open } from 'node:fs/promises'
import type { ClusterPlan } from '../chaos-cluster.js'

const mebibyte = 1024 * 1024

const refused = (program: string, parameters: readonly string[]) => {
  const run = spawnSync(program, parameters, { encoding: 'utf8' })
  return run.status === 0 ? undefined : run.stderr.trim() || (run.error?.message ?? program)
}

/** Mounts the disk until the run ends. Returns the reason if this machine does not allow that. */
export function mountSmallDisk(
  { cleanUps }: ClusterPlan,
  folder: string,
  sizeMiB: number,
): string | undefined {
  const options = `size=${sizeMiB}m,mode=0700`
  const why = refused('mount', ['-t', 'tmpfs', '-o', options, 'tmpfs', folder])
  if (why !== undefined) return `no tmpfs may be mounted here: ${why}`
  cleanUps.push(() => {
    const left = refused('umount', [folder])
    if (left === undefined) return Promise.resolve()
    return Promise.reject(new Error(`${folder} is still mounted: ${left}`))
  })
  return undefined
}

/** Writes until the disk is full, and returns the MiB written. */
export async function fill(file: string): Promise<number> {
  const handle = await open(file, 'w')
  let written = 0
  try {
    for (let size = mebibyte; size >= 512;) {
      try {
        const { bytesWritten } = await handle.write(Buffer.alloc(size, 1))
        written += bytesWritten
        if (bytesWritten < size) size = Math.floor(size / 2)
      } catch (error) {
        if (!(error instanceof Error && 'code' in error && error.code === 'ENOSPC')) throw error
        size = Math.floor(size / 2)
      }
    }
  } finally {
    await handle.close()
  }
  return Math.round(written / mebibyte)
}
