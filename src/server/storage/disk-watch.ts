/** Measures in the background how full a folder's file system is, so that a disk that hangs delays no caller. */
import { statfs } from 'node:fs/promises'
import { pause } from '../../base/backoff.js'
import type { DiskUsage } from '../../domain/queries/index.js'

const measureEveryMs = 2000

export class DiskWatch {
  /** Undefined while the file system gives no answer. */
  usage: DiskUsage | undefined
  readonly #stop = new AbortController()

  constructor(directory: string) {
    void this.#run(directory)
  }

  stop(): void {
    this.#stop.abort()
  }

  async #run(directory: string): Promise<void> {
    const { signal } = this.#stop
    while (!signal.aborted) {
      this.usage = await measure(directory).catch(() => undefined)
      await pause(measureEveryMs, signal)
    }
  }
}

/** Blocks that are reserved for root count as neither used nor free, as in `df`. */
async function measure(directory: string): Promise<DiskUsage> {
  const { bsize, blocks, bfree, bavail, files, ffree } = await statfs(directory)
  return {
    usedBytes: safe((blocks - bfree) * bsize),
    freeBytes: safe(bavail * bsize),
    usedInodes: safe(files - ffree),
    freeInodes: safe(ffree),
  }
}

/** A network file system may claim exabytes, or more free inodes than it has. */
const safe = (count: number): number => Math.min(Math.max(count, 0), Number.MAX_SAFE_INTEGER)
