/** A trial gets at most half of what the machine and this process's cgroups have to spare. */
import { randomInt } from 'node:crypto'
import { CountersignError } from '../../../base/errors.js'
import { numberAt, readText } from '../../host-files.js'
import { cgroupsOf } from './cgroups.js'

const threadsMax = 1024
const coresMax = 2
/** With less than this, hardly more than the driver would fit. */
const smallest = { memoryBytes: 32 * 2 ** 20, threads: 24 }

export interface SandboxAllowance {
  /** Processes and files share this. */
  readonly memoryBytes: number
  readonly diskBytes: number
  /** The trial ends if less than this is left for others, even if it did not use the memory itself. */
  readonly reserveBytes: number
  readonly threads: number
  readonly cores: readonly number[]
  /** Processor time, in cores. Only a cgroup can hold a trial to a part of one. */
  readonly cpuShare: number
  /** Only root can leave idle priority again, so on a busy machine a trial gets a low one instead. */
  readonly isIdle: boolean
}

/** `root` is the folder that holds /proc and /sys. */
export function allowanceOf(wantedBytes: number, root = ''): SandboxAllowance {
  const freeBytes = freeMemoryBytes(root)
  const threads = Math.floor(Math.min(threadsMax, freeThreads(root) / 2))
  if (freeBytes / 2 < smallest.memoryBytes || threads < smallest.threads)
    throw new CountersignError(
      'CANCELLED',
      'This replica is too near its limit of memory or processes for a trial. Raise the limit.',
    )
  const memoryBytes = Math.floor(Math.min(wantedBytes, freeBytes / 2))
  const cores = allowedCores(root)
  const cpuShare = Math.min(coresMax, cores.length / 2, cpuQuota(root) / 2)
  const count = Math.max(1, Math.floor(cpuShare))
  const first = randomInt(cores.length - count + 1)
  const [load = 0, , , runnable = 0] = readText(`${root}/proc/loadavg`).split(' ').map(parseFloat)
  return {
    memoryBytes,
    diskBytes: Math.ceil(memoryBytes / 2),
    reserveBytes: freeBytes / 4,
    threads,
    cores: cores.slice(first, first + count),
    cpuShare,
    isIdle: Math.max(load, runnable - 1) < 0.75 * cores.length,
  }
}

const least = (names: readonly string[], amountOf: (name: string) => number): number =>
  names.reduce((most, name) => Math.min(most, amountOf(name)), Infinity)

/** Without a limit, the file is missing or holds "max", -1 or a huge number. */
function limitIn(file: string): number {
  const limit = parseInt(readText(file))
  return limit >= 0 && Number.isSafeInteger(limit) ? limit : Infinity
}

/** The page cache counts as free, because the kernel gives it up. */
export function freeMemoryBytes(root = ''): number {
  const inGroups = least(cgroupsOf('memory', root), (group) => {
    const limit = least(['max', 'high', 'limit_in_bytes'], (name) =>
      limitIn(`${group}/memory.${name}`),
    )
    if (limit === Infinity) return limit
    const used = readText(`${group}/memory.current`) || readText(`${group}/memory.usage_in_bytes`)
    const table = readText(`${group}/memory.stat`)
    const cache = (row: string): number => numberAt(table, `total_${row}`) || numberAt(table, row)
    return limit - Number(used) + cache('inactive_file') + cache('active_file')
  })
  return Math.min(1024 * numberAt(readText(`${root}/proc/meminfo`), 'MemAvailable'), inGroups)
}

const freeThreads = (root: string): number =>
  least(
    cgroupsOf('pids', root),
    (group) => limitIn(`${group}/pids.max`) - Number(readText(`${group}/pids.current`)),
  )

const cpuQuota = (root: string): number =>
  least(cgroupsOf('cpu', root), (group) => {
    const period =
      readText(`${group}/cpu.max`).split(' ')[1] ?? readText(`${group}/cpu.cfs_period_us`)
    return least([`${group}/cpu.max`, `${group}/cpu.cfs_quota_us`], limitIn) / Number(period)
  })

function allowedCores(root: string): number[] {
  const list = /^Cpus_allowed_list:\s*(.+)/m.exec(readText(`${root}/proc/self/status`))?.[1] ?? '0'
  const ranges = list.split(',').map((range) => range.split('-').map(Number))
  const online = readText(`${root}/proc/stat`).match(/(?<=^cpu)\d+/gm) ?? []
  return online
    .map(Number)
    .filter((core) => ranges.some(([first = 0, last = first]) => first <= core && core <= last))
}
