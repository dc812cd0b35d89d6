/** Measures a node that has a history of some length: a command, its memory, a restart, and a new node's catching up. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { runProgram } from '../../../cluster/testing/harness/program.js'
import { connect } from '../../../src/client/api/index.js'
import { readClusterFile } from '../../../src/tasks/provisioning/launcher/cluster-file.js'
import { launch } from '../../../src/tasks/provisioning/launcher/launch.js'
import { NodeProcess } from '../../../src/tasks/provisioning/launcher/node-process.js'
import { liftedLimits, loopbackNodes } from '../bench-cluster.js'
import { progress } from '../command-line.js'
import { cpuSeconds, median, residentMiB } from '../cost.js'
import { readPeople } from '../people.js'
import { growHistory } from './grow-history.js'
import { commit } from './window.js'

export interface HistoryCosts {
  readonly commandMs: number
  readonly commandCpuMs: number
  readonly memoryMiB: number
  readonly restartMs: number
  readonly restartCpuMs: number
  /** For each 10,000 entries, because a new node has to fetch the whole state. */
  readonly catchUpMs: number
  /** Of the new node, also for each 10,000 entries. */
  readonly catchUpCpuMs: number
}

interface Duration {
  readonly ms: number
  readonly cpuMs: number
}

/** The window has two snapshots. After the warm-up, a restart finds the log half-way between two. */
const commands = { warmUp: 5000, window: 20_000 }
/** A person of the example cluster may have 100 open changes. */
const lanes = 96
const readyWithinMs = 30 * 60_000

export async function costsOfHistory(entries: number): Promise<HistoryCosts> {
  const folder = await mkdtemp(path.join(tmpdir(), 'countersign-bench-'))
  const directory = path.join(folder, 'cluster')
  try {
    await countersign(directory, 'init', '--example', ...loopbackNodes(1))
    await growHistory(directory, (grown) => {
      progress(`${grown} of ${entries} entries`)
      return grown >= entries
    })
    return await costsOfGrown(directory, entries)
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
}

/** Measures a stopped cluster that `growHistory` has extended. It adds entries and a node, so it works once for a folder. */
export async function costsOfGrown(directory: string, entries: number): Promise<HistoryCosts> {
  const running = await launch({ directory, environment: liftedLimits, readyWithinMs })
  const { file } = running
  const node = running.node('node-1')
  const pid = node.pid ?? 0
  const client = connect({ addresses: file.nodes.map((one) => one.client), ca: file.ca })
  try {
    const people = await readPeople(directory, file.clusterId)
    await commit(people, client, commands.warmUp, lanes)
    // A node checks its large files once after a start, which is no cost of a command.
    await untilLogged(node, 'state files verified')
    const window = await timed(node, () => commit(people, client, commands.window, lanes))
    const memoryMiB = residentMiB(pid)
    const restarts: Duration[] = []
    while (restarts.length < 5) {
      await node.stop()
      restarts.push(await timed(node, () => start(node)))
    }
    const caughtUp = await catchUp(directory)
    const share = 10_000 / (entries + commands.warmUp + commands.window)
    return {
      commandMs: window.ms / commands.window,
      commandCpuMs: window.cpuMs / commands.window,
      memoryMiB,
      restartMs: median(restarts.map(({ ms }) => ms)),
      restartCpuMs: median(restarts.map(({ cpuMs }) => cpuMs)),
      catchUpMs: caughtUp.ms * share,
      catchUpCpuMs: caughtUp.cpuMs * share,
    }
  } finally {
    client.close()
    await running.stop()
  }
}

async function untilLogged(node: NodeProcess, message: string): Promise<void> {
  const deadline = performance.now() + readyWithinMs
  while (!node.log().includes(message)) {
    if (!node.isRunning || performance.now() > deadline)
      throw new Error(`${node.id} has not logged "${message}":\n${node.logTail()}`)
    await delay(100)
  }
}

async function timed(node: NodeProcess, work: () => Promise<void>): Promise<Duration> {
  const spentMs = () => (node.pid === undefined ? 0 : cpuSeconds(node.pid) * 1000)
  const begin = performance.now()
  const before = spentMs()
  await work()
  return { ms: performance.now() - begin, cpuMs: spentMs() - before }
}

function start(node: NodeProcess): Promise<void> {
  node.start()
  return node.ready(readyWithinMs)
}

async function catchUp(directory: string): Promise<Duration> {
  const id = 'node-2'
  const peer = `${loopbackNodes(1)[1]?.split('=')[1] ?? ''}:7100`
  const added = await countersign(
    directory,
    'node',
    'add',
    id,
    '--learner',
    '--peer',
    peer,
    '--as',
    'alice',
    '--yes',
  )
  const { changeId } = (JSON.parse(added) as { result: { changeId: string } }).result
  for (const person of ['bob', 'carol'])
    await countersign(directory, 'approve', changeId, '--as', person, '--yes')
  const listed = (await readClusterFile(directory))?.nodes.find((one) => one.id === id)
  if (listed === undefined) throw new Error(`${id} is not in the cluster's file`)
  const node = new NodeProcess({ ...listed, logFile: path.join(directory, 'logs', `${id}.log`) })
  try {
    return await timed(node, async () => {
      await start(node)
      await untilLogged(node, 'snapshot installed')
      await node.ready(readyWithinMs)
    })
  } finally {
    await node.stop()
  }
}

async function countersign(directory: string, ...words: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await runProgram([...words, '--dir', directory, '--json'])
  if (code !== 0) throw new Error(`${words.join(' ')} failed:\n${stdout}${stderr}`)
  return stdout
}
