/** What the system says about processes. Only Linux has /proc, and a process may end while it is read. */
import { spawnSync } from 'node:child_process'
import { existsSync, readdirSync, readFileSync, readlinkSync } from 'node:fs'

export const hasProc = (): boolean => existsSync('/proc/self/stat')

function orEmpty(read: () => string): string {
  try {
    return read()
  } catch {
    return ''
  }
}

/** Node reads UTF-8 in one native call, which matters on a host with many processes. */
export const readProc = (file: string): string =>
  orEmpty(() => readFileSync(`/proc/${file}`, 'utf8'))

/** What one of our descriptors is open on, such as a path or `pipe:[7]`. */
export const targetOf = (descriptor: number): string =>
  orEmpty(() => readlinkSync(`/proc/self/fd/${descriptor}`))

export const isWriteOnly = (descriptor: number): boolean =>
  /^flags:\s+\d*1$/m.test(readProc(`self/fdinfo/${descriptor}`))

/** The fields of proc(5) that follow the name in brackets. */
export function readStat(pid: string): readonly string[] {
  const stat = readProc(`${pid}/stat`)
  return stat.slice(stat.lastIndexOf(')') + 2).split(' ')
}

/** Returns the parent of each process that still runs. It may omit those that are older than this one. */
export function readParents(): ReadonlyMap<number, number> {
  const parents = new Map<number, number>()
  if (!hasProc()) {
    const { stdout, error } = spawnSync('ps', ['-A', '-o', 'pid,ppid,stat'], { encoding: 'utf8' })
    const rows = error ? [] : stdout.matchAll(/^ *(\d+) +(\d+) +[^Z ]/gm)
    for (const [, pid, parent] of rows) parents.set(Number(pid), Number(parent))
    return parents
  }
  // The /proc of another namespace has ids that mean other processes here.
  if (Number.parseInt(readProc('self/stat')) !== process.pid) return parents
  const { 19: ownStart } = readStat('self')
  for (const pid of readdirSync('/proc').filter(Number)) {
    const { 0: state, 1: parent, 17: threads, 19: start } = readStat(pid)
    if (Number(start) < Number(ownStart)) continue
    // A zombie holds its ports until its last thread has ended.
    const hasEnded = parent === undefined || (state === 'Z' && threads === '1')
    if (!hasEnded) parents.set(Number(pid), Number(parent))
  }
  return parents
}
