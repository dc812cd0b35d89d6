/** Measures what a reader costs each unit of a service, beside an empty Node process: its start and its memory. */
import { execFile } from 'node:child_process'
import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import { promisify } from 'node:util'
import { programPath, withoutOwnClusters } from '../../../cluster/harness/program.js'
import { startBenchCluster, type BenchCluster } from '../bench-cluster.js'
import { median } from '../cost.js'
import { rulesInForce } from '../load.js'
import { approval, proposal } from '../messages.js'
import type { Measured, Measurements } from './measures.js'

interface Size {
  readonly prefix: string
  readonly changes: number
  readonly valuesEach: number
  readonly rounds: number
}

const usual: Size = { prefix: '/prod/bench/usual/', changes: 20, valuesEach: 10, rounds: 7 }
const large: Size = { prefix: '/prod/bench/large/', changes: 100, valuesEach: 100, rounds: 3 }

/** Memory is read this long after the values have come. */
const staySeconds = 2
const printMemory = `setTimeout(() => { console.log(process.memoryUsage.rss() / 1024); process.exit() }, ${staySeconds * 1000})`

export async function measureReaderCost(): Promise<Measurements> {
  const cluster = await startBenchCluster()
  try {
    const few = await measure(cluster, usual)
    const many = await measure(cluster, large)
    return {
      ...few,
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
  const exec = [
    programPath,
    'exec',
    prefix,
    '--dir',
    directory,
    '--timeout',
    '60s',
    '--',
    'sh',
    '-c',
  ]
  const starts = {
    get: await timeStarts([programPath, 'get', `${prefix}V_0_0`, '--dir', directory], rounds),
    exec: await timeStarts([...exec, 'test $V_0_1 = 1'], rounds),
    library: await timeStarts([service], rounds),
  }
  const [beside, ofExec, ofLibrary] = await Promise.all([
    readMiB(['-e', printMemory]),
    readMiB([...exec, `sleep ${staySeconds}; ps -o rss= -p $PPID`]),
    readMiB([service, 'stay']),
  ])
  return {
    ...starts,
    execMemory: { value: ofExec, beside },
    libraryMemory: { value: ofLibrary, beside },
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
if (process.argv[2] === 'stay') ${printMemory}
else process.exit(config.get('V_0_1') === 1 ? 0 : 1)
`
  await writeFile(file, text)
  return file
}

async function timeStarts(parameters: readonly string[], rounds: number): Promise<Measured> {
  // The first run fills the code cache.
  await runNode(parameters)
  const ours: number[] = []
  const bare: number[] = []
  while (ours.length < rounds) {
    ours.push((await runNode(parameters)).ms)
    bare.push((await runNode(['-e', '0'])).ms)
  }
  return { value: median(ours), beside: median(bare) }
}

/** The program prints KiB. */
async function readMiB(parameters: readonly string[]): Promise<number> {
  return Number((await runNode(parameters)).stdout) / 1024
}

/** Only PATH is passed on. NODE_EXTRA_CA_CERTS would slow down bare Node, which flatters every ratio. */
async function runNode(parameters: readonly string[]): Promise<{ stdout: string; ms: number }> {
  const env = { PATH: process.env['PATH'], ...withoutOwnClusters }
  const begin = performance.now()
  const { stdout } = await promisify(execFile)(process.execPath, parameters, { env })
  return { stdout, ms: performance.now() - begin }
}
