/** Finds the process that has a store open. This works only on Linux, and not across containers. */
import { readdirSync, readFileSync, readlinkSync, realpathSync, statSync } from 'node:fs'
import { join } from 'node:path'

/** Looks up the holder of the LOCK file, which LevelDB locks while it is open. Returns null if none is found. */
export function lockHolder(store: string): number | null {
  try {
    const file = realpathSync(join(store, 'LOCK'))
    const inode = String(statSync(file).ino)
    // `1: POSIX  ADVISORY  WRITE 4242 08:01:1234 0 EOF`, see proc_locks(5).
    for (const line of readFileSync('/proc/locks', 'utf8').split('\n')) {
      const [, , , , pid, place] = line.split(/\s+/)
      // A file on another file system may have the same inode number.
      if (pid !== undefined && place?.endsWith(`:${inode}`) && holds(pid, file)) return Number(pid)
    }
  } catch {
    // This system does not report locks.
  }
  return null
}

function holds(pid: string, file: string): boolean {
  const folder = `/proc/${pid}/fd`
  try {
    return readdirSync(folder).some((fd) => readlinkSync(join(folder, fd)) === file)
  } catch {
    // The process belongs to another user, or has just exited.
    return false
  }
}
