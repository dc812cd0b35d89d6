/** Measures what a reader costs each unit of a service, beside an empty Node process: its start, memory and delay. */
import { execFile } from 'node:child_process'
import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import { promisify } from 'node:util'
import { programPath, withoutOwnClusters } from '../../../cluster/testing/harness/program.js'
import { startBenchCluster, type BenchCluster } from '../bench-cluster.js'
import { median } from '../cost.js'
import { rulesInForce, timed, writerOf } from '../load.js'
import { approval, proposal } from '../messages.js'
import type { Measured, Measurements } from './measures.js'
import {
  measureMemory,
  shownVariable,
  supervisedProgram,
  timeRestarts,
  timeStart,
  type Supervisor,
} from './supervisor.js'

interface Size {
  readonly prefix: string
  readonly changes: number
  readonly valuesEach: number
  readonly rounds: number
}

const usual: Size = { prefix: '/prod/bench/usual/', changes: 20, valuesEach: 10, rounds: 7 }
const large: Size = { prefix: '/prod/bench/large/', changes: 100, valuesEach: 100, rounds: 3 }

/** Only PATH is passed on. NODE_EXTRA_CA_CERTS would slow down bare Node, which flatters every ratio. */
const environment = { PATH: process.env['PATH'], ...withoutOwnClusters }
/**
 * With this code a Node process stands in for a supervisor, so that its memory is read in the same way. It avoids
 * `console`, which would load more of Node.
 */
const stay =
  "{ process.getBuiltinModule('fs').writeSync(1, 'value 0\\n'); setInterval(() => {}, 60_000) }"

const node = (parameters: readonly string[]): Supervisor => ({
  program: process.execPath,
  parameters,
  environment,
})

const execOf = ({ directory }: BenchCluster, { prefix }: Size): Supervisor =>
  node([
    programPath,
    'exec',
    prefix,
    '--dir',
    directory,
    '--timeout',
    '60s',
    '--',
    ...supervisedProgram,
  ])

export async function measureReaderCost(): Promise<Measurements> {
  const cluster = await startBenchCluster()
  try {
    const few = await measure(cluster, usual)
    const execRestart = { value: await timeExecRestarts(cluster, usual) }
    const many = await measure(cluster, large)
    return {
      ...few,
      execRestart,
      execOfMany: many.exec,
      libraryOfMany: many.library,
      execMemoryOfMany: many.execMemory,
      libraryMemoryOfMany: many.libraryMemory,
    }
  } finally {
    await cluster.remove()
  }
}

async function measure(cluster: BenchCluster, size: Size) {
  const { directory } = cluster
  const { prefix, rounds } = size
  await fill(cluster, size)
  const service = await writeService(directory, prefix)
  const exec = execOf(cluster, size)
  const get = [programPath, 'get', prefix + shownVariable, '--dir', directory]
  const starts = {
    get: await timeStarts(() => timeNode(get), rounds),
    exec: await timeStarts(() => timeStart(exec), rounds),
    library: await timeStarts(() => timeNode([service]), rounds),
  }
  const [bare, ofExec, ofLibrary] = await Promise.all([
    measureMemory(node(['-e', stay])),
    measureMemory(exec),
    measureMemory(node([service, 'stay'])),
  ])
  return {
    ...starts,
    execMemory: { value: ofExec.residentMiB, beside: bare.residentMiB },
    execAnonymousMemory: { value: ofExec.anonymousMiB, beside: bare.anonymousMiB },
    libraryMemory: { value: ofLibrary.residentMiB, beside: bare.residentMiB },
  }
}

async function timeExecRestarts(cluster: BenchCluster, size: Size): Promise<number> {
  const client = cluster.connect()
  try {
    const { value: entry } = await client.get(size.prefix + shownVariable)
    const write = await writerOf(cluster, client, entry.path, entry.modRevision)
    return await timeRestarts(execOf(cluster, size), size.rounds, write)
  } finally {
    client.close()
  }
}

async function fill(cluster: BenchCluster, { prefix, changes, valuesEach }: Size): Promise<void> {
  const client = cluster.connect()
  try {
    const rules = await rulesInForce(cluster, client)
    for (let change = 0; change < changes; change += 1) {
      const put = (n: number) => ({ path: `${prefix}V_${change}_${n}`, modRevision: 0, value: n })
      const others = Array.from({ length: valuesEach - 1 }, (_, n) => put(n + 1))
      const proposed = proposal(cluster, put(0), ...others)
      await client.propose(proposed.message)
      await client.decide(approval(cluster, 'bob', proposed, rules))
      await client.decide(approval(cluster, 'carol', proposed, rules))
    }
  } finally {
    client.close()
  }
}

async function writeService(cluster: string, prefix: string): Promise<string> {
  const file = path.join(cluster, 'service.mjs')
  const text = `import { openConfig } from ${JSON.stringify(import.meta.resolve('countersign'))}
const config = await openConfig(${JSON.stringify({ cluster, prefix, service: 'bench', startWithinMs: 60_000 })})
if (process.argv[2] === 'stay') ${stay}
else process.exit(config.get('V_0_1') === 1 ? 0 : 1)
`
  await writeFile(file, text)
  return file
}

async function timeStarts(time: () => Promise<number>, rounds: number): Promise<Measured> {
  // The first run fills the code cache.
  await time()
  const ours: number[] = []
  const bare: number[] = []
  while (ours.length < rounds) {
    ours.push(await time())
    bare.push(await timeNode(['-e', '0']))
  }
  return { value: median(ours), beside: median(bare) }
}

function timeNode(parameters: readonly string[]): Promise<number> {
  return timed(() => promisify(execFile)(process.execPath, parameters, { env: environment }))
}
