/**
 * `npm run bench -- --releases`: measures this build beside earlier releases in one run, and prints the ratios.
 * With `--private`, it measures a private cluster of this build beside an open one.
 */
import { mkdtemp, rm } from 'node:fs/promises'
import { loadavg, tmpdir } from 'node:os'
import path from 'node:path'
import { olderBuild, programOf } from '../../../cluster/testing/chaos/builds.js'
import { programPath } from '../../../cluster/testing/harness/program.js'
import { progress, type BenchFlags } from '../command-line.js'
import { cores, median } from '../cost.js'
import { markdownTable } from '../markdown-table.js'
import { Contender, type Cost, type Setup } from './contender.js'
import { takeTurns } from './take-turns.js'
import { tasksOf, warmUp, type Task } from './tasks.js'

/** These are commits, because release 0.3 reports another version. */
const releases = { '0.3': 'c120373e', '0.5': '08a2e222' }

/** The costs of a step: those of this build first, then those of the other builds. */
interface Row {
  readonly what: string
  readonly costs: readonly Cost[]
}

/** Resolves to the exit status: 2 for a usage error, else 0. */
export async function runReleases(flags: BenchFlags): Promise<number> {
  const rounds = Number(flags.rounds ?? (flags.quick === true ? 1 : 3))
  const only = (flags.only ?? (flags.private ? 'change,exec,agent' : undefined))?.split(',')
  const roundTripMs = Number(flags['round-trip-ms'] ?? 0)
  const tasks = tasksOf(rounds).filter(({ name }) => only?.includes(name) ?? true)
  if (!Number.isSafeInteger(rounds) || rounds < 1 || !(roundTripMs >= 0) || tasks.length === 0) {
    const names = tasksOf(1).map(({ name }) => name)
    console.error(
      `Usage: npm run bench -- --releases [--rounds N] [--only ${names.join(',')}] [--round-trip-ms N] [--dir CHECKOUT] [--quick] [--json]`,
    )
    return 2
  }
  const own = { program: programPath, roundTripMs }
  const others = flags.private
    ? new Map([['an open cluster', programPath]])
    : await otherPrograms(flags.dir)
  const setups: readonly Setup[] = flags.private
    ? [
        { ...own, access: 'private' },
        { ...own, access: 'open' },
      ]
    : [own, ...[...others.values()].map((program) => ({ ...own, program }))]
  const rows = await measure(setups, tasks)
  progress('')
  const [load = 0] = loadavg()
  if (flags.json === true) {
    const builds = ['this build', ...others.keys()]
    console.log(JSON.stringify({ cores, node: process.version, load, builds, rows }))
    return 0
  }
  console.log(`${cores} cores, load ${load.toFixed(1)}, Node ${process.version}; three nodes each`)
  console.log(`In brackets: this build divided by ${[...others.keys()].join(', and by ')}.\n`)
  console.log(tableOf(rows).join('\n'))
  return 0
}

/** Returns the program of each release by its name, and that of another built checkout if one is given. */
async function otherPrograms(checkout: string | undefined): Promise<ReadonlyMap<string, string>> {
  const programs = new Map<string, string>()
  for (const [name, commit] of Object.entries(releases)) {
    progress(`building release ${name}`)
    const build = await olderBuild(commit)
    if (build === undefined) {
      throw new Error(
        `Git has no commit ${commit}. Use a clone with its history (git fetch --unshallow).`,
      )
    }
    programs.set(name, programOf(build))
  }
  if (checkout !== undefined) programs.set(checkout, programOf(path.join(checkout, 'dist')))
  return programs
}

async function measure(setups: readonly Setup[], tasks: readonly Task[]): Promise<Row[]> {
  const folder = await mkdtemp(path.join(tmpdir(), 'countersign-releases-'))
  const builds: Contender[] = []
  const samples = new Map<string, Cost[][]>()
  try {
    for (const [at, setup] of setups.entries()) {
      progress(`starting cluster ${at + 1} of ${setups.length}`)
      builds.push(await Contender.start(setup, path.join(folder, String(at))))
    }
    for (const [done, task] of tasks.entries()) {
      for await (const [at, [what, cost]] of takeTurns(builds.map(task.steps))) {
        progress(`part ${done + 1} of ${tasks.length}: ${what}`)
        if (what === warmUp) continue
        const byBuild = samples.get(what) ?? builds.map((): Cost[] => [])
        byBuild[at]?.push(cost)
        samples.set(what, byBuild)
      }
    }
  } finally {
    await Promise.all(builds.map((build) => build.stop()))
    await rm(folder, { recursive: true, force: true })
  }
  return [...samples].map(([what, byBuild]) => ({ what, costs: byBuild.map(typicalOf) }))
}

/** Processor times are means, because the kernel reports those of a command only in steps of 10 ms. */
function typicalOf(costs: readonly Cost[]): Cost {
  const mean = (field: keyof Cost): number =>
    costs.reduce((sum, cost) => sum + cost[field], 0) / costs.length
  return {
    wallMs: median(costs.map(({ wallMs }) => wallMs)),
    ownCpuMs: mean('ownCpuMs'),
    nodesCpuMs: mean('nodesCpuMs'),
  }
}

function tableOf(rows: readonly Row[]): readonly string[] {
  const cell = ({ costs }: Row, field: keyof Cost): string => {
    const [own = Number.NaN, ...others] = costs.map((cost) => cost[field])
    if (Number.isNaN(own)) return ''
    const ratios = others.map((other) => (own / other).toFixed(2))
    return `${Math.round(own).toLocaleString('en')} ms (${ratios.join(', ')})`
  }
  return markdownTable(
    ['step', 'wall time', 'processor time of the command', 'processor time of the nodes'],
    rows.map((row) => [
      row.what,
      cell(row, 'wallMs'),
      cell(row, 'ownCpuMs'),
      cell(row, 'nodesCpuMs'),
    ]),
  )
}
