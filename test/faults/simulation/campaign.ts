/** Runs many seeds on worker threads until a deadline, and collects the results. */
import { Worker } from 'node:worker_threads'
import type { JobResult, Job } from './job.js'
import { levels } from './level.js'

export interface Campaign {
  /** The jobs in the order to run them. May be infinite. */
  readonly jobs: Iterator<Job>
  readonly threads: number
  /** The `performance.now()` after which no job starts. */
  readonly endsAtMs: number
  /** The campaign ends early after this many failures. */
  readonly failuresMax: number
  /** The time allowed per seed, including shrinking, by {@link seedClock}. A seed that takes longer counts as hung. */
  readonly seedMsMax?: number
  readonly done: (done: JobResult) => void
}

/** The limit is far above what a seed and its shrinking need. */
const seedMsMaxDefault = 10 * 60_000

/** Resolves when every seed that was started has ended. Rejects when a thread itself fails. */
export async function runCampaign(campaign: Campaign): Promise<void> {
  const seedMsMax = campaign.seedMsMax ?? seedMsMaxDefault
  let failures = 0
  const next = (): Job | null => {
    if (failures >= campaign.failuresMax || performance.now() >= campaign.endsAtMs) return null
    const taken = campaign.jobs.next()
    return taken.done === true ? null : taken.value
  }
  const finish = (done: JobResult): void => {
    if (done.kind === 'failed') failures += 1
    campaign.done(done)
  }
  const thread = async (): Promise<void> => {
    let worker = startWorker()
    try {
      for (let job = next(); job !== null; job = next()) {
        const done = await workOn(worker, job, seedMsMax, seedClock(worker, campaign.threads))
        if (done === null) {
          // An endless loop never handles a message, so the thread has to be terminated.
          await worker.terminate()
          worker = startWorker()
        }
        finish(done ?? hungResult(job, seedMsMax))
      }
    } finally {
      await worker.terminate()
    }
  }
  await Promise.all(Array.from({ length: campaign.threads }, thread))
}

function startWorker(): Worker {
  // Most of a seed's allocations are short-lived, so a large young generation keeps them from being promoted.
  const resourceLimits = { maxYoungGenerationSizeMb: 192 }
  return new Worker(new URL('./worker.js', import.meta.url), { resourceLimits })
}

/**
 * Returns the milliseconds that a thread has spent computing or idle since this call. Waiting for a core does not count,
 * because a busy machine can starve a sound seed for many minutes. Node 20 has no processor time per thread, so the
 * clock takes an equal share of the process's.
 */
function seedClock(worker: Worker, threads: number): () => number {
  const cpuBefore = process.cpuUsage()
  const idleBefore = worker.performance.eventLoopUtilization().idle
  return () => {
    const { user, system } = process.cpuUsage(cpuBefore)
    const idleMs = worker.performance.eventLoopUtilization().idle - idleBefore
    return (user + system) / 1000 / threads + idleMs
  }
}

/** Resolves to null if the seed does not finish in time. */
function workOn(
  worker: Worker,
  job: Job,
  msMax: number,
  spentMs: () => number,
): Promise<JobResult | null> {
  return new Promise((resolve, reject) => {
    const failed = (error: Error): void => {
      const { level, seed } = job
      settle()
      reject(new Error(`${level} seed ${seed}: the thread failed`, { cause: error }))
    }
    const ended = (done: JobResult): void => {
      settle()
      resolve(done)
    }
    const endIfHung = (): void => {
      if (spentMs() < msMax) return
      settle()
      resolve(null)
    }
    const limit = setInterval(endIfHung, Math.min(msMax, 1000))
    const settle = (): void => {
      clearInterval(limit)
      worker.off('message', ended)
      worker.off('error', failed)
    }
    worker.on('message', ended)
    worker.on('error', failed)
    worker.postMessage(job)
  })
}

function hungResult(job: Job, msMax: number): JobResult {
  const kind = 'a seed ends'
  const message = `seed ${job.seed}: ${kind}: this one has not within ${msMax / 1000} s of its own time`
  const options = levels[job.level].options(job.seed, job.change)
  const failure = { message, stack: '', kind, options, shrunk: job.change, shrinkRuns: 0 }
  return { job, kind: 'failed', failure }
}
