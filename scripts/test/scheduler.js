/**
 * Runs jobs side by side, and never more than the cores can serve. `npm test` and `.ci/run` share it.
 *
 * A job has:
 * - `name`
 * - `cores`: how many it keeps busy. A job that mostly waits has less than one.
 * - `seconds` (optional): the processor time that it is expected to take. Without it, jobs keep their order.
 * - `isBackground` (optional): nothing in it depends on real time, so it can run at a low priority.
 * - `after` (optional): the names of the jobs that must have ended before it starts.
 */
import os from 'node:os'

/** `.ci/run` sets the variable to a step's share of the machine. */
export const availableCores = Number(process.env['TEST_CORES'] ?? os.availableParallelism())

/** The caller starts a background job with this priority. */
export const backgroundPriority = os.constants.priority.PRIORITY_BELOW_NORMAL

/** The sum is rounded, because 0.7 + 0.6 + 0.7 must fit on two cores. */
const load = (jobs) => Math.round(jobs.reduce((sum, job) => sum + job.cores, 0) * 100) / 100

function fits(job, running, cores) {
  const foreground = running.filter((other) => !other.isBackground)
  // Background jobs give way, so they do not count here. A job that is wider than the machine runs alone.
  if (!job.isBackground) return foreground.length === 0 || load([...foreground, job]) <= cores
  // One background job always runs, and takes the time that the others leave while they wait.
  return foreground.length === running.length || load(running) < cores
}

/**
 * Jobs that others wait for come first, then those that need the whole machine. Background jobs come last, because they
 * fill any gap. Within each class the longest come first, so that none runs alone at the end.
 */
function inOrder(jobs, cores) {
  const awaited = new Set(jobs.flatMap((job) => job.after ?? []))
  const rank = (job) => {
    if (awaited.has(job.name)) return 0
    if (job.isBackground) return 3
    return job.cores >= cores ? 1 : 2
  }
  const duration = (job) => (job.seconds ?? 0) / job.cores
  return jobs.toSorted((a, b) => rank(a) - rank(b) || duration(b) - duration(a))
}

/** Calls `run` once for each job, and resolves when all have ended. */
export async function runJobs(jobs, cores, run) {
  const waiting = new Set(inOrder(jobs, cores))
  const running = new Map()
  const hasEnded = (name) => ![...waiting, ...running.keys()].some((job) => job.name === name)
  while (waiting.size + running.size > 0) {
    // A job that needs the whole machine would never start if smaller ones kept taking the free cores.
    let isReserved = false
    for (const job of waiting) {
      if (!(job.after ?? []).every(hasEnded) || (isReserved && !job.isBackground)) continue
      if (fits(job, [...running.keys()], cores)) {
        const ended = run(job).then(() => job)
        waiting.delete(job)
        running.set(job, ended)
      } else if (job.cores >= cores) isReserved = true
    }
    if (running.size === 0) throw new Error('The jobs that are left wait for each other.')
    running.delete(await Promise.race(running.values()))
  }
}
