/** How much of the machine one sandbox gets. */
import { randomInt } from 'node:crypto'
import { CountersignError } from '../../../base/errors.js'
import type { CpuPool, Headroom } from './headroom.js'

const threadsMax = 1024
const coresMax = 2
/** With less than this, hardly more than the driver would fit. */
const smallest = { memoryBytes: 32 * 2 ** 20, threads: 24 }
/** A trial gets this share of one core however busy the machine is, so that it ends. */
export const guaranteedShare = 0.1
/** Most programs start within this processor time, and so are never paused. */
const burstMs = 1000
/** A quota is refilled every 100 ms, and a longer burst would get the live service throttled. */
const burstMsPerQuotaCore = 20

export interface Allowance {
  /** Processes and files share this. */
  readonly memoryBytes: number
  readonly diskBytes: number
  /** The trial ends if less than this is left for others, even if it did not use the memory itself. */
  readonly reserveBytes: number
  readonly threads: number
  readonly cores: readonly number[]
  /** Only root can leave idle priority again, so on a busy machine a trial gets a low one instead. */
  readonly isIdle: boolean
}

export function allowanceOf(wantedBytes: number, headroom: Headroom): Allowance {
  const freeBytes = headroom.memoryBytes()
  const threads = Math.floor(Math.min(threadsMax, headroom.threads() / 2))
  if (freeBytes / 2 < smallest.memoryBytes || threads < smallest.threads)
    throw new CountersignError(
      'CANCELLED',
      'This unit is too near its limit of memory or processes for a trial. Raise the limit.',
    )
  const memoryBytes = Math.floor(Math.min(wantedBytes, freeBytes / 2))
  const usable = headroom.cpuPools.reduce((most, { cores }) => Math.min(most, cores / 2), coresMax)
  const count = Math.max(1, Math.floor(usable))
  const first = randomInt(headroom.cores.length - count + 1)
  return {
    memoryBytes,
    diskBytes: Math.ceil(memoryBytes / 2),
    reserveBytes: freeBytes / 4,
    threads,
    cores: headroom.cores.slice(first, first + count),
    isIdle: !headroom.isBusy(),
  }
}

/** A token bucket that fills with half of the processor time that others leave. Priorities do not hold across cgroups or under a quota. */
export class CpuBudget {
  /** The trial is paused while this is negative. */
  creditMs: number
  readonly #creditMsMax: number
  readonly #pools: { readonly pool: CpuPool; usedMs: number }[]

  constructor(pools: readonly CpuPool[]) {
    this.#pools = pools.map((pool) => ({ pool, usedMs: pool.usedMs() }))
    this.#creditMsMax = pools
      .filter(({ isQuota }) => isQuota)
      .reduce((most, { cores }) => Math.min(most, cores * burstMsPerQuotaCore), burstMs)
    this.creditMs = this.#creditMsMax
  }

  charge(elapsedMs: number, trialMs: number): void {
    let earnedMs = Infinity
    for (const last of this.#pools) {
      const { cores } = last.pool
      const usedMs = last.pool.usedMs()
      const spareMs = cores * elapsedMs - Math.max(0, usedMs - last.usedMs - trialMs)
      earnedMs = Math.min(
        earnedMs,
        Math.max(spareMs / 2, guaranteedShare * Math.min(1, cores) * elapsedMs),
      )
      last.usedMs = usedMs
    }
    this.creditMs = Math.min(this.#creditMsMax, this.creditMs + earnedMs - trialMs)
  }
}
