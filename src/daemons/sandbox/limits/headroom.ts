/** What the machine and this process's cgroups, of version 1 or 2, have to spare. */
import path from 'node:path'
import { isWithin, numberAt, readText } from '../../host-files.js'

/** Processor time that the trial shares with others: the machine's, or a cgroup's quota. */
export interface CpuPool {
  readonly cores: number
  readonly isQuota: boolean
  usedMs(): number
}

/** /proc counts processor time in hundredths of a second. */
export const msPerClockTick = 10

const least = (numbers: readonly number[]): number =>
  numbers.reduce((a, b) => Math.min(a, b), Infinity)

export class Headroom {
  /** The cores that this process may run on. */
  readonly cores: readonly number[]
  readonly cpuPools: readonly CpuPool[]
  readonly #read: (file: string) => string
  readonly #memoryGroups: readonly string[]
  readonly #processGroups: readonly string[]

  constructor(read = readText) {
    this.#read = read
    const ranges = /^Cpus_allowed_list:\s*(.+)/m.exec(read('/proc/self/status'))?.[1] ?? '0'
    const online = new Set(read('/proc/stat').match(/^cpu\d+/gm))
    this.cores = ranges
      .split(',')
      .flatMap((range) => {
        const [first = 0, last = first] = range.split('-').map(Number)
        return Array.from({ length: last - first + 1 }, (_, at) => first + at)
      })
      .filter((core) => online.has(`cpu${core}`))
    this.#memoryGroups = this.#groupsOf('memory').filter(
      (group) => this.#memoryLimit(group) < Infinity,
    )
    this.#processGroups = this.#groupsOf('pids')
    this.cpuPools = [
      { cores: this.cores.length, isQuota: false, usedMs: () => this.#busyMs() },
      ...this.#groupsOf('cpu').flatMap((group) => this.#quotaOf(group) ?? []),
    ]
  }

  /** The page cache counts as free, because the kernel gives it up. */
  memoryBytes(): number {
    const inGroups = this.#memoryGroups.map((group) => {
      const used = Number(
        this.#read(`${group}/memory.current`) || this.#read(`${group}/memory.usage_in_bytes`),
      )
      const table = this.#read(`${group}/memory.stat`)
      const cache = (row: string): number => numberAt(table, `total_${row}`) || numberAt(table, row)
      return this.#memoryLimit(group) - used + cache('inactive_file') + cache('active_file')
    })
    return Math.min(1024 * numberAt(this.#read('/proc/meminfo'), 'MemAvailable'), least(inGroups))
  }

  threads(): number {
    return least(
      this.#processGroups.map(
        (group) => this.#limit(`${group}/pids.max`) - Number(this.#read(`${group}/pids.current`)),
      ),
    )
  }

  /** Whether a process of idle priority would hardly run. */
  isBusy(): boolean {
    const [lastMinute = 0, , , runnable = 0] = this.#read('/proc/loadavg')
      .split(' ')
      .map((word) => parseFloat(word))
    return Math.max(lastMinute, runnable - 1) >= 0.75 * this.cores.length
  }

  /** Without a limit, the file is missing or holds "max", -1 or a huge number. */
  #limit(file: string): number {
    const limit = parseInt(this.#read(file))
    return limit >= 0 && Number.isSafeInteger(limit) ? limit : Infinity
  }

  #memoryLimit(group: string): number {
    return least(
      ['max', 'high', 'limit_in_bytes'].map((name) => this.#limit(`${group}/memory.${name}`)),
    )
  }

  #quotaOf(group: string): CpuPool | undefined {
    const quota = Math.min(
      this.#limit(`${group}/cpu.max`),
      this.#limit(`${group}/cpu.cfs_quota_us`),
    )
    if (quota === Infinity) return undefined
    const period = Number(
      this.#read(`${group}/cpu.max`).split(' ')[1] ?? this.#read(`${group}/cpu.cfs_period_us`),
    )
    const usedMs = (): number =>
      numberAt(this.#read(`${group}/cpu.stat`), 'usage_usec') / 1e3 ||
      Number(this.#read(`${group}/cpuacct.usage`)) / 1e6
    return { cores: quota / period, isQuota: true, usedMs }
  }

  #busyMs(): number {
    let ticks = 0
    for (const [row] of this.#read('/proc/stat').matchAll(/(?<=^cpu)\d.*/gm)) {
      const [core = 0, user = 0, nice = 0, system = 0, , , interrupts = 0, softInterrupts = 0] = row
        .split(' ')
        .map(Number)
      if (this.cores.includes(core)) ticks += user + nice + system + interrupts + softInterrupts
    }
    return ticks * msPerClockTick
  }

  /** The folders of our cgroup and of those above it. A container sees its own cgroup at the top. */
  #groupsOf(controller: string): string[] {
    const groups: string[] = []
    for (const [, names = '', own = ''] of this.#read('/proc/self/cgroup').matchAll(
      /^\d+:([^:]*):(.*)/gm,
    )) {
      if (names !== '' && !names.split(',').includes(controller)) continue
      const top = path.join('/sys/fs/cgroup', names && controller)
      for (let group = path.resolve(top + own); isWithin(group, top); group = path.dirname(group))
        groups.push(group)
    }
    return groups
  }
}
