/**
 * `npm run bench -- --commands`: measures the commands that people and services run. With `--dir`, it measures another
 * built checkout in the same run, and prints the ratios. `--private` so compares a private cluster with an open one.
 */
import { mkdtemp, rm } from 'node:fs/promises'
import { loadavg, tmpdir } from 'node:os'
import path from 'node:path'
import { programOf } from '../../../cluster/testing/chaos/builds.js'
import { programPath } from '../../../cluster/testing/harness/program.js'
import { progress, type BenchFlags } from '../command-line.js'
import { cores, median } from '../cost.js'
import { markdownTable } from '../markdown-table.js'
import { Contender, type Cost, type Setup } from './contender.js'
import { takeTurns } from './take-turns.js'
import { tasksOf, warmUp, type Task } from './tasks.js'

/** The costs of a step: those of this build first, then those of the other build, if any. */
interface Row {
  readonly what: string
  readonly costs: readonly Cost[]
}

/** Resolves to the exit status: 2 for a usage error, else 0. */
export async function runCommands(flags: BenchFlags): Promise<number> {
  const rounds = Number(flags.rounds ?? (flags.quick === true ? 1 : 3))
  const only = (flags.only ?? (flags.private ? 'change,exec,agent' : undefined))?.split(',')
  const roundTripMs = Number(flags['round-trip-ms'] ?? 0)
  const tasks = tasksOf(rounds).filter(({ name }) => only?.includes(name) ?? true)
  if (!Number.isSafeInteger(rounds) || rounds < 1 || !(roundTripMs >= 0) || tasks.length === 0) {
    const names = tasksOf(1).map(({ name }) => name)
    console.error(
      `Usage: npm run bench -- --commands [--rounds N] [--only ${names.join(',')}] [--round-trip-ms N] [--dir CHECKOUT] [--quick] [--json]`,
    )
    return 2
  }
  const own = { program: programPath, roundTripMs }
  const setups = new Map<string, Setup>([['this build', own]])
  if (flags.private) {
    setups.set('this build', { ...own, access: 'private' })
    setups.set('an open cluster', { ...own, access: 'open' })
  } else if (flags.dir !== undefined) {
    setups.set(flags.dir, { ...own, program: programOf(path.join(flags.dir, 'dist')) })
  }
  const builds = [...setups.keys()]
  const rows = await measure([...setups.values()], tasks)
  progress('')
  const [load = 0] = loadavg()
  if (flags.json === true) {
    console.log(JSON.stringify({ cores, node: process.version, load, builds, rows }))
    return 0
  }
  console.log(`${cores} cores, load ${load.toFixed(1)}, Node ${process.version}; three nodes each`)
  if (builds.length > 1) console.log(`In brackets: ${builds.join(' divided by ')}.`)
  console.log(['', ...tableOf(rows)].join('\n'))
  return 0
}

async function measure(setups: readonly Setup[], tasks: readonly Task[]): Promise<Row[]> {
  const folder = await mkdtemp(path.join(tmpdir(), 'countersign-commands-'))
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
    const [own = Number.NaN, other] = costs.map((cost) => cost[field])
    if (Number.isNaN(own)) return ''
    const time = `${Math.round(own).toLocaleString('en')} ms`
    return other === undefined ? time : `${time} (${(own / other).toFixed(2)})`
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
