/** Reads the processor time and resident memory of processes from /proc. */
import { execFileSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'

export const cores = availableParallelism()

const ticksPerSecond = Number(execFileSync('getconf', ['CLK_TCK'], { encoding: 'utf8' }))

/** User and system time of a process so far, in seconds (proc(5), fields 14 and 15). */
export const cpuSeconds = (pid: number): number => secondsInStat(pid, 14)

/** User and system time of this process's children that have exited, in seconds (fields 16 and 17). */
export const cpuSecondsOfChildren = (): number => secondsInStat(process.pid, 16)

function secondsInStat(pid: number, userField: number): number {
  const text = readFileSync(`/proc/${pid}/stat`, 'utf8')
  // The second field is a name, which may hold spaces.
  const fields = text.slice(text.lastIndexOf(')') + 2).split(' ')
  return (Number(fields[userField - 3]) + Number(fields[userField - 2])) / ticksPerSecond
}

/** Like `cpuSeconds`, but exact to the nanosecond instead of 10 ms. It leaves out threads that have ended. */
export function exactCpuMs(pid: number): number {
  const threads = `/proc/${pid}/task`
  return readdirSync(threads).reduce((sum, thread) => {
    try {
      return sum + Number.parseInt(readFileSync(`${threads}/${thread}/schedstat`, 'utf8')) / 1e6
    } catch {
      // The thread has just ended.
      return sum
    }
  }, 0)
}

/** Returns the resident memory, including the pages of mapped files such as the program and its database. */
export const residentMiB = (pid: number): number => statusMiB(pid, 'VmRSS')

/** Returns the resident memory without mapped files, which the kernel can share or drop. */
export const anonymousMiB = (pid: number): number => statusMiB(pid, 'RssAnon')

function statusMiB(pid: number, field: string): number {
  const status = readFileSync(`/proc/${pid}/status`, 'utf8')
  return Number(new RegExp(`^${field}:\\s+(\\d+) kB$`, 'm').exec(status)?.[1] ?? 0) / 1024
}

export function percentile(sorted: readonly number[], share: number): number {
  return sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * share))] ?? Number.NaN
}

export function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b)
  const upper = Math.floor(sorted.length / 2)
  const middle = sorted.length % 2 === 1 ? [sorted[upper]] : sorted.slice(upper - 1, upper + 1)
  return middle.reduce((sum: number, value = Number.NaN) => sum + value, 0) / middle.length
}
