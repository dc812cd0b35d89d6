/** Turns steps into jobs, adds the installations that they wait for, and runs all of them. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import os from 'node:os'
import path from 'node:path'
import { backgroundPriority, runJobs } from '../test/scheduler.js'
import { runInGroup } from './process-group.js'
import { outcomeName } from './report.js'
import { installerName, isInstalled, planInstallation } from './tools.js'

const installation = { isInstallation: true, usesRegistry: true, cores: 0.5, seconds: 20 }
const build = {
  ...installation,
  name: 'npm ci and build',
  command: ['node', 'scripts/run.js'],
  cores: 1,
}

/**
 * The limit only ends a step that hangs, so it leaves room for a busy machine. A background step may also have to wait
 * for all others.
 */
function limitSeconds({ seconds, cores, isBackground }) {
  return (isBackground ? 3600 : 900) + (5 * seconds) / cores
}

function toJob(step, cores) {
  return {
    ...step,
    command: ['npm', '--silent', ...step.npm.split(' ')],
    cores: Math.min(step.cores, cores),
    after: [build.name, ...(step.tools ?? []).map(installerName)],
  }
}

/** Returns a result for each job. After a failed step the others still run. */
export async function runSteps(steps, { root, cores, signal }) {
  const folder = mkdtempSync(path.join(os.tmpdir(), 'countersign-ci-'))
  const needed = [...new Set(steps.flatMap((step) => step.tools ?? []))]
  const missing = needed.filter((name) => !isInstalled(name))
  const { jobs: installers, variables } = planInstallation(missing, folder)
  const jobs = [
    build,
    ...installers.map((job) => ({ ...installation, ...job })),
    ...steps.map((step) => toJob(step, cores)),
  ]
  const results = []

  async function run(job) {
    if (signal.aborted) {
      results.push({ job, isInterrupted: true, output: '', wall: 0, processor: 0 })
      return
    }
    console.log(`== ${process.uptime().toFixed(0)} s, begun: ${job.name}`)
    const log = path.join(folder, `${jobs.indexOf(job)}.log`)
    const env = { ...process.env, ...variables, TEST_CORES: String(job.cores) }
    // The extra certificates double the start-up time of Node.
    if (!job.usesRegistry) delete env['NODE_EXTRA_CA_CERTS']
    const priority = job.isBackground ? backgroundPriority : 0
    const how = { cwd: root, env, log, priority, limitSeconds: limitSeconds(job), signal }
    const ended = await runInGroup(job.command, how)
    const output = readFileSync(log, 'utf8')
    const result = { job, ...ended, isInterrupted: signal.aborted, output }
    results.push(result)
    console.log(`\n== ${job.name} ${outcomeName(result)} (${ended.wall.toFixed(0)} s)\n${output}`)
  }

  try {
    await runJobs(jobs, cores, run)
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
  return results
}
