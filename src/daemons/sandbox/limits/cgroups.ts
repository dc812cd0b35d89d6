/** Finds this process's cgroups, of version 1 or 2, and makes one for a trial where that is delegated to it. */
import { existsSync, mkdirSync, rmdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { attempt, isWithin, listFolder, numberAt, readText } from '../../host-files.js'

/** Root could write to any cgroup. By starting us in one of this name, the operator says that its parent is ours. */
const delegatedName = 'countersign-live'

/** The folders of our cgroup and of those above it. `root` is the folder that holds /proc and /sys. */
export function cgroupsOf(controller: 'memory' | 'pids' | 'cpu', root = ''): string[] {
  const rows = [...readText(`${root}/proc/self/cgroup`).matchAll(/^\d+:([^:]*):(.*)/gm)]
  const inVersion1 = rows.find(([, names]) => names?.split(',').includes(controller))
  const own = (inVersion1 ?? rows.find(([, names]) => names === ''))?.[2] ?? '/'
  const top = path.join(root, '/sys/fs/cgroup', inVersion1 ? controller : '')
  const groups: string[] = []
  for (let group = path.resolve(top + own); isWithin(group, top); group = path.dirname(group))
    groups.push(group)
  return groups
}

export function delegatedCgroup(root = ''): string | undefined {
  const [own = '', parent] = cgroupsOf('memory', root)
  return path.basename(own) === delegatedName ? parent : undefined
}

/** No watcher is as fast as a program that allocates, so the kernel must be free to end the trial alone. */
export function whyNotBesideService(root = ''): string | undefined {
  const endsAll = (group: string): boolean => readText(`${group}/memory.oom.group`).trim() === '1'
  return delegatedCgroup(root) === undefined && cgroupsOf('memory', root).some(endsAll)
    ? 'If a trial ran out of memory, the kernel would end this whole unit (memory.oom.group). Run trials in a separate pod or unit, with --check. See docs/reference/trials.md#isolation.'
    : undefined
}

/** Moves the process into a new cgroup, which its later children inherit, and returns the folder. */
export function enterCgroup(
  parent: string,
  pid: string,
  { memoryBytes, cpuShare }: { readonly memoryBytes: number; readonly cpuShare: number },
): string {
  removeEndedCgroups(parent)
  const name = `trial-${pid}`
  const write = (file: string, value: string | number): void => {
    writeFileSync(path.join(parent, file), String(value))
  }
  // Not every kernel accounts for swap, and the processor need not be delegated.
  const offer: typeof write = (file, value) => {
    attempt(() => {
      write(file, value)
    })
  }
  mkdirSync(path.join(parent, name), { recursive: true })
  if (existsSync(`${parent}/cgroup.subtree_control`)) {
    write('cgroup.subtree_control', '+memory')
    write(`${name}/memory.max`, memoryBytes)
    offer(`${name}/memory.swap.max`, 0)
    offer('cgroup.subtree_control', '+cpu')
    offer(`${name}/cpu.weight`, 10)
    offer(`${name}/cpu.max`, `${Math.ceil(cpuShare * 100_000)} 100000`)
  } else {
    write(`${name}/memory.limit_in_bytes`, memoryBytes)
    offer(`${name}/memory.swappiness`, 0)
  }
  write(`${name}/cgroup.procs`, pid)
  return path.join(parent, name)
}

export const hasRunOutOfMemory = (group: string): boolean =>
  numberAt(
    readText(`${group}/memory.events`) || readText(`${group}/memory.oom_control`),
    'oom_kill',
  ) > 0

/** This includes those that a killed worker has left. */
export function removeEndedCgroups(parent: string): void {
  for (const { name } of listFolder(parent)) {
    const pid = /^trial-(\d+)$/.exec(name)?.[1]
    if (pid === undefined || existsSync(`/proc/${pid}`)) continue
    attempt(() => {
      rmdirSync(path.join(parent, name))
    })
  }
}
