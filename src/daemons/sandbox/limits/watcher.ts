/** Holds all processes of a sandbox together to its allowance. The kernel does that only for a cgroup, which few units may create. */
import { statfsSync, writeFileSync } from 'node:fs'
import { CpuBudget, guaranteedShare, type Allowance } from './allowance.js'
import type { Bubblewrap } from '../bubblewrap.js'
import type { Headroom } from './headroom.js'
import { attempt } from '../../host-files.js'
import { listProcesses, proportionalBytesOf, wantsToRun, type TrialProcess } from './processes.js'
import type { Limit } from '../types.js'

const intervalMs = 40
/** A look at many processes is costly, so it is taken less often. */
const intervalMsPerThread = 0.3
/** Processes that use this much processor time while they are paused keep waking each other. */
const evadedMsMax = 3000
/** With autogroups each session has a priority of its own. It is raised only while a starving trial has had less than its share. */
const sessionNice = { idle: 19, starved: 5 }
const patienceMs = 300
/** This processor time is enough to start the driver and a small program. */
const startMs = 300

export class Watcher {
  starvedMs = 0
  readonly #box: Bubblewrap
  readonly #allowance: Allowance
  readonly #headroom: Headroom
  readonly #budget: CpuBudget
  readonly #onExceeded: (limit: Limit) => void
  #niceOfSession = new Map<number, number>()
  #timer: NodeJS.Timeout
  readonly #openedAt = performance.now()
  #lookedAt = this.#openedAt
  #cpuMs = 0
  #evadedMs = 0
  #isPaused = false

  constructor(
    box: Bubblewrap,
    allowance: Allowance,
    headroom: Headroom,
    onExceeded: (limit: Limit) => void,
  ) {
    this.#box = box
    this.#allowance = allowance
    this.#headroom = headroom
    this.#budget = new CpuBudget(headroom.cpuPools)
    this.#onExceeded = onExceeded
    this.#timer = setTimeout(() => this.#look(), intervalMs)
  }

  stop(): void {
    clearTimeout(this.#timer)
  }

  check(processes = listProcesses(this.#box.proc)): void {
    const limit = this.#exceededBy(processes)
    if (limit !== undefined) this.#onExceeded(limit)
  }

  #look(): void {
    const processes = listProcesses(this.#box.proc)
    this.#timer = setTimeout(
      () => this.#look(),
      Math.max(intervalMs, intervalMsPerThread * sum(processes, (one) => one.threads)),
    )
    this.#pace(processes)
    this.#reniceSessions(processes)
    this.check(processes)
  }

  #exceededBy(processes: readonly TrialProcess[]): Limit | undefined {
    const { memoryBytes, reserveBytes, threads } = this.#allowance
    if (sum(processes, (one) => one.threads) > threads || this.#evadedMs > evadedMsMax)
      return 'processes'
    const disk = attempt(() => statfsSync(this.#box.files))
    if (disk === undefined) return undefined
    if (disk.bfree === 0 || disk.ffree === 0) return 'disk'
    const room = memoryBytes - (disk.blocks - disk.bfree) * disk.bsize
    const isOver =
      sum(processes, (one) => one.bytes) > room && sum(processes, proportionalBytesOf) > room
    return isOver || this.#headroom.memoryBytes() < reserveBytes ? 'memory' : undefined
  }

  #pace(processes: readonly TrialProcess[]): void {
    const elapsedMs = performance.now() - this.#lookedAt
    const cpuMs = sum(processes, (one) => one.cpuMs)
    const usedMs = Math.min(
      Math.max(0, cpuMs - this.#cpuMs),
      2 * elapsedMs * this.#allowance.cores.length,
    )
    this.#lookedAt += elapsedMs
    this.#cpuMs = cpuMs
    if (this.#isPaused || processes.some(wantsToRun))
      this.starvedMs += Math.max(0, elapsedMs - usedMs)
    this.#evadedMs = this.#isPaused ? this.#evadedMs + usedMs : 0

    this.#budget.charge(elapsedMs, usedMs)
    const pauses = this.#budget.creditMs < 0
    if (pauses || this.#isPaused)
      this.#box.signal(
        pauses ? 'STOP' : 'CONT',
        processes.map(({ id }) => id),
      )
    this.#isPaused = pauses
  }

  #reniceSessions(processes: readonly TrialProcess[]): void {
    const isPatient = this.#allowance.isIdle && this.starvedMs < patienceMs
    const owedMs = startMs + guaranteedShare * (this.#lookedAt - this.#openedAt)
    const nice = isPatient || this.#cpuMs > owedMs ? sessionNice.idle : sessionNice.starved
    const done = new Map<number, number>()
    for (const { session, folder } of processes) {
      // Session 0 began outside, and holds the shell that pauses the others.
      if (session === 0 || done.has(session)) continue
      // An ordinary user may do this ten times a second. A refused session is tried again at the next look.
      attempt(() => {
        if (this.#niceOfSession.get(session) !== nice)
          writeFileSync(`${folder}/autogroup`, String(nice))
        done.set(session, nice)
      })
    }
    this.#niceOfSession = done
  }
}

const sum = (processes: readonly TrialProcess[], amountOf: (one: TrialProcess) => number): number =>
  processes.reduce((total, one) => total + amountOf(one), 0)
