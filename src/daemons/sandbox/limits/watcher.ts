/** Tells at which limit a sandbox must be ended, and for how long it has waited for a core. */
import { statfsSync, writeFileSync } from 'node:fs'
import { attempt } from '../../host-files.js'
import type { Bubblewrap } from '../bubblewrap.js'
import type { Limit } from '../types.js'
import { freeMemoryBytes, type SandboxAllowance } from './allowance.js'
import { delegatedCgroup, enterCgroup, hasRunOutOfMemory, removeEndedCgroups } from './cgroups.js'
import { listProcesses, proportionalBytesOf, wantsToRun, type TrialProcess } from './processes.js'

const intervalMs = 40
/** A look at many processes is costly, so it is taken less often. */
const intervalMsPerThread = 0.3

export interface Watcher {
  readonly starvedMs: () => number
  readonly check: () => void
  readonly stop: () => void
}

/** It must be called after the files are written, and before the driver starts. */
export function watch(
  box: Bubblewrap,
  allowance: SandboxAllowance,
  onExceeded: (limit: Limit) => void,
): Watcher {
  const parent = delegatedCgroup()
  const cgroup = parent && enterCgroup(parent, box.pid, { ...allowance, memoryBytes: roomBytes() })
  const lowered = new Set<number>()
  let last = { atMs: performance.now(), cpuMs: 0 }
  let starvedMs = 0
  let timer = setTimeout(look, intervalMs)

  /** The memory that the files leave to the processes. */
  function roomBytes(disk = statfsSync(box.files)): number {
    return allowance.memoryBytes - (disk.blocks - disk.bfree) * disk.bsize
  }

  function exceededBy(processes: readonly TrialProcess[]): Limit | undefined {
    if (cgroup !== undefined && hasRunOutOfMemory(cgroup)) return 'memory'
    if (sum(processes, (one) => one.threads) > allowance.threads) return 'processes'
    const disk = attempt(() => statfsSync(box.files))
    if (disk === undefined) return undefined
    if (disk.bfree === 0 || disk.ffree === 0) return 'disk'
    // Without a cgroup, the kernel can limit only what each process reserves. Java, Node and Go reserve far more than they use.
    const isOver =
      cgroup === undefined &&
      sum(processes, (one) => one.bytes) > roomBytes(disk) &&
      sum(processes, proportionalBytesOf) > roomBytes(disk)
    return isOver || freeMemoryBytes() < allowance.reserveBytes ? 'memory' : undefined
  }

  function check(processes = listProcesses(box.proc)): void {
    const limit = exceededBy(processes)
    if (limit !== undefined) onExceeded(limit)
  }

  /** With autogroups, `nice` holds only within a session. The kernel allows ten of these writes a second. */
  function lowerSession({ session, folder }: TrialProcess): void {
    // Session 0 began outside, and holds the shell that ends the others.
    if (session === 0 || lowered.has(session)) return
    attempt(() => {
      writeFileSync(`${folder}/autogroup`, allowance.isIdle ? '10' : '5')
      lowered.add(session)
    })
  }

  function look(): void {
    const processes = listProcesses(box.proc)
    const threads = sum(processes, (one) => one.threads)
    timer = setTimeout(look, Math.max(intervalMs, intervalMsPerThread * threads))
    check(processes)
    processes.forEach(lowerSession)
    const now = { atMs: performance.now(), cpuMs: sum(processes, (one) => one.cpuMs) }
    const usedMs = Math.max(0, now.cpuMs - last.cpuMs)
    if (processes.some(wantsToRun)) starvedMs += Math.max(0, now.atMs - last.atMs - usedMs)
    last = now
  }

  function stop(): void {
    clearTimeout(timer)
    if (parent !== undefined)
      void box.ended.then(() => {
        removeEndedCgroups(parent)
      })
  }

  return { starvedMs: () => starvedMs, check, stop }
}

const sum = (processes: readonly TrialProcess[], amountOf: (one: TrialProcess) => number): number =>
  processes.reduce((total, one) => total + amountOf(one), 0)
