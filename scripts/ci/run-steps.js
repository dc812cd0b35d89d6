/** Turns steps into jobs, adds the installations that they wait for, and runs all of them. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import os from 'node:os'
import path from 'node:path'
import { backgroundPriority, runJobs } from '../test/scheduler.js'
import { runInGroup } from './process-group.js'
import { outcomeName } from './report.js'
import { installerName, isInstalled, planInstallation } from './tools.js'

const installation = { isInstallation: true, usesRegistry: true, cores: 0.5 }
const build = {
  ...installation,
  name: 'npm ci and build',
  command: ['node', 'scripts/run.js'],
  cores: 1,
}

/** The limit only ends a step that hangs. It leaves room for a background step to wait on a slow machine. */
const limitSeconds = 3600

function toJob(step, cores) {
  return {
    ...step,
    command: (step.command ?? `npm --silent ${step.npm}`).split(' '),
    cores: Math.min(step.cores, cores),
    after: [build.name, ...(step.tools ?? []).map(installerName)],
  }
}

/** Returns a result for each job. After a failed step the others still run. */
export async function runSteps(steps, { root, cores, signal, onResult }) {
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
    // Without its tool, a step would skip tests and pass.
    const lacking = results.find((one) => one.code !== 0 && job.after?.includes(one.job.name))
    if (lacking !== undefined && !job.isInstallation) {
      const output = `It did not run, because "${lacking.job.name}" has failed.`
      results.push({ job, code: 1, output, wall: 0, processor: 0 })
      return
    }
    console.log(`== ${process.uptime().toFixed(0)} s, begun: ${job.name}`)
    const log = path.join(folder, `${jobs.indexOf(job)}.log`)
    const env = { ...process.env, ...variables, TEST_CORES: String(job.cores) }
    // The extra certificates double the start-up time of Node.
    if (!job.usesRegistry) delete env['NODE_EXTRA_CA_CERTS']
    const priority = job.isBackground ? backgroundPriority : 0
    const how = { cwd: root, env, log, priority, limitSeconds, signal }
    const ended = await runInGroup(job.command, how)
    const output = readFileSync(log, 'utf8')
    const result = { job, ...ended, isInterrupted: signal.aborted, output }
    results.push(result)
    onResult?.(result)
    console.log(`\n== ${job.name} ${outcomeName(result)} (${ended.wall.toFixed(0)} s)\n${output}`)
  }

  try {
    await runJobs(jobs, cores, run)
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
  return results
}
