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
  /** The real time allowed per seed, including shrinking. A seed that takes longer counts as hung. */
  readonly seedMsMax?: number
  readonly done: (done: JobResult) => void
}

/** Far above what a seed and its shrinking need on a busy machine. */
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
        const done = await workOn(worker, job, seedMsMax)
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

/** Resolves to null if the seed does not finish in time. */
function workOn(worker: Worker, job: Job, msMax: number): Promise<JobResult | null> {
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
    const limit = setTimeout(() => {
      settle()
      resolve(null)
    }, msMax)
    const settle = (): void => {
      clearTimeout(limit)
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
  const message = `seed ${job.seed}: ${kind}: this one has not within ${msMax / 1000} s of real time`
  const options = levels[job.level].options(job.seed, job.change)
  const failure = { message, stack: '', kind, options, shrunk: job.change, shrinkRuns: 0 }
  return { job, kind: 'failed', failure }
}
