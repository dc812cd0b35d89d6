/**
 * Several nodes of one cluster directory as processes on this machine. `npm start`,
 * `countersign up`, the demo and tests start clusters with it.
 */
import { existsSync } from 'node:fs'
import { mkdir, rename } from 'node:fs/promises'
import net from 'node:net'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { connect } from '../../client/index.js'
import { loadNodeConfig } from '../../node/config/index.js'
import { splitAddress } from '../../base/address.js'
import { CountersignError } from '../../base/errors.js'
import { lockHolder } from '../../storage/lock-holder.js'
import { readClusterFile, type ClusterFile, type ClusterNode } from './cluster-file.js'
import { NodeProcess } from './node-process.js'

export interface LaunchOptions {
  /** Where `countersign init` put the cluster. */
  readonly directory: string
  /** Ids of the nodes to start; absent: all. */
  readonly nodes?: readonly string[]
  /** Joined with the environment of every node. */
  readonly environment?: Readonly<Record<string, string>>
  /** Time for each node to become ready; as NodeProcess has it when absent. */
  readonly readyWithinMs?: number
  /** Another build's `src/cli/main.js`. */
  readonly program?: string
  /** Aborting while the nodes start stops them and rejects with the signal's reason. */
  readonly signal?: AbortSignal
}

export interface RunningCluster {
  readonly file: ClusterFile
  readonly nodes: readonly NodeProcess[]
  /** The process of this node. */
  node(id: string): NodeProcess
  /** Asks the nodes who leads; undefined while nobody does. */
  leader(): Promise<string | undefined>
  /** Stops every node that runs and waits for their ends. */
  stop(): Promise<void>
}

const logFileOf = (directory: string, id: string) => path.join(directory, 'logs', `${id}.log`)

/** Keeps the log of the run before beside the new one. */
async function setAsideLog(file: string): Promise<void> {
  await rename(file, `${file}.1`).catch((error: unknown) => {
    if (!(error instanceof Error && 'code' in error && error.code === 'ENOENT')) throw error
  })
}

/** Nodes whose launcher was killed stop by themselves, and take a moment for it. */
const leaveWithinMs = 5_000

/** Another program at one of our addresses would otherwise be taken for the node that we start. */
async function refuseTaken({ id, config }: ClusterNode, address: string): Promise<void> {
  const deadline = performance.now() + leaveWithinMs
  while (await isAnswered(address)) {
    if (performance.now() < deadline) {
      await delay(100)
      continue
    }
    const pid = await holderOf(config)
    const who = pid === null ? 'another program' : `process ${pid}`
    const stop = pid === null ? 'stop what runs there' : `\`kill ${pid}\` stops it`
    throw new CountersignError(
      'CONFIG_INVALID',
      `${id}: ${who} answers at ${address}. Is this cluster running already?`,
      {
        details: {
          node: id,
          address,
          ...(pid !== null && { pid }),
          next: `Check \`countersign status\`; ${stop}, or give the node another address.`,
        },
      },
    )
  }
}

async function isAnswered(address: string): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = net.connect({ ...splitAddress(address) })
    socket.once('connect', () => {
      socket.destroy()
      resolve(true)
    })
    socket.once('error', () => {
      resolve(false)
    })
  })
}

/** The process that has the data of this node open; null when nobody has, or nobody can tell. */
async function holderOf(file: string): Promise<number | null> {
  // A configuration that cannot be read is the business of the node.
  const config = await loadNodeConfig({ file, environment: process.env }).catch(() => null)
  return config && lockHolder(path.join(config.dataDirectory, 'raft'))
}

/**
 * Starts the nodes and waits until each is ready, which means that a leader serves. If one fails,
 * all are stopped and the error carries the end of its log.
 */
export async function launch(options: LaunchOptions): Promise<RunningCluster> {
  const directory = path.resolve(options.directory)
  const file = await readClusterFile(directory)
  if (file === undefined) {
    throw new CountersignError(
      'INPUT_INVALID',
      `There is no cluster in ${directory}. Create one with \`countersign init\`.`,
    )
  }
  await mkdir(path.join(directory, 'logs'), { recursive: true })
  const wanted = file.nodes.filter(
    ({ id, joined, config }) =>
      // The folder of an added node may lie on another machine.
      (options.nodes?.includes(id) ?? true) && (!joined || existsSync(config)),
  )
  const nodes = wanted.map(
    ({ id, config, status }) =>
      new NodeProcess({
        id,
        config,
        status,
        logFile: logFileOf(directory, id),
        ...(options.environment && { environment: options.environment }),
        ...(options.program && { program: options.program }),
      }),
  )
  const stop = async () => {
    await Promise.all(nodes.filter((node) => node.isRunning).map((node) => node.stop()))
  }
  await Promise.all(
    wanted.flatMap((node) =>
      [node.client, node.status].map((address) => refuseTaken(node, address)),
    ),
  )
  for (const { id } of nodes) await setAsideLog(logFileOf(directory, id))
  for (const node of nodes) node.start()
  try {
    // An added node is ready when an approved change takes it in: nobody waits for that.
    const founders = nodes.filter((_, i) => wanted[i]?.joined !== true)
    await orAborted(
      Promise.all(founders.map((node) => node.ready(options.readyWithinMs))),
      options.signal,
    )
  } catch (error) {
    await stop()
    throw error
  }
  return {
    file,
    nodes,
    stop,
    node: (id) => {
      const found = nodes.find((node) => node.id === id)
      if (found === undefined) throw new Error(`${id} is not a node that was launched here`)
      return found
    },
    leader: () => askForLeader(file, nodes),
  }
}

async function orAborted(work: Promise<unknown>, signal: AbortSignal | undefined): Promise<void> {
  if (signal === undefined) {
    await work
    return
  }
  const aborted = new Promise<never>((_, reject) => {
    const stop = () => {
      reject(
        new CountersignError('CANCELLED', 'Stopped before the cluster was ready.', {
          cause: signal.reason,
          details: { next: 'The nodes have stopped; `countersign up` starts them again.' },
        }),
      )
    }
    if (signal.aborted) stop()
    signal.addEventListener('abort', stop, { once: true })
  })
  // Stopped nodes end before they are ready; after an abort nobody waits for that report.
  work.catch(() => undefined)
  await Promise.race([work, aborted])
}

async function askForLeader(
  file: ClusterFile,
  nodes: readonly NodeProcess[],
): Promise<string | undefined> {
  const client = connect({ addresses: file.nodes.map((node) => node.client), ca: file.ca })
  try {
    for (const { id, client: address } of file.nodes) {
      if (!nodes.some((node) => node.id === id && node.isRunning)) continue
      // A node that is just stopping has no answer; the next one has.
      const status = await client.status(address, { deadlineMs: 5000 }).catch(() => undefined)
      if (status?.role === 'leader') return id
    }
    return undefined
  } finally {
    client.close()
  }
}

export interface RunOptions extends LaunchOptions {
  /** Printed when the cluster serves. */
  readonly next: readonly string[]
  readonly print: (line: string) => void
  /** For programs: told once, when the cluster serves. */
  readonly serving?: (file: ClusterFile, leader: string | undefined) => void
}

/**
 * Runs the cluster in the foreground until SIGINT, SIGTERM or SIGHUP, or until its last node has
 * ended by itself. A node that ends alone is reported, and the others go on: a cluster is made for
 * that. Returns the exit code.
 */
export async function runCluster(options: RunOptions): Promise<number> {
  const { print } = options
  const controller = new AbortController()
  const stopAsked = new Promise<'asked'>((resolve) => {
    // Stays registered: a second Ctrl-C must not cut the nodes' own clean stop short.
    for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
      process.on(signal, () => {
        controller.abort(signal)
        resolve('asked')
      })
    }
  })
  print('Starting the nodes ...')
  const cluster = await launch({ ...options, signal: controller.signal })
  // Cheaper than `leader()`, which needs TLS.
  const roles = await Promise.all(cluster.nodes.map((node) => node.readyAs()))
  const leader = cluster.nodes[roles.indexOf('leader')]?.id
  options.serving?.(cluster.file, leader)
  printAddresses(cluster.file, leader, print)
  for (const line of options.next) print(line)
  const allEnded = Promise.all(
    cluster.nodes.map(async (node) => {
      const { signal, code } = await node.exited()
      if (controller.signal.aborted) return
      print(`\n${node.id} exited unexpectedly (${signal ?? `exit code ${String(code)}`}).`)
      if (signal === null) print(`Its last lines:\n${node.logTail()}`)
      print(`Start it again, in another terminal:\n  countersign node --config ${node.config}`)
    }),
  )
  const why = await Promise.race([stopAsked, allEnded])
  if (why === 'asked') print('\nStopping the nodes ...')
  await cluster.stop()
  print('All nodes have stopped; their data stays.')
  return why === 'asked' ? 0 : 1
}

function printAddresses(
  file: ClusterFile,
  leader: string | undefined,
  print: (line: string) => void,
): void {
  print('')
  print(`Cluster ${file.name} (${file.clusterId.slice(0, 16)}) is ready.`)
  for (const { id, client, status } of file.nodes) {
    const role = id === leader ? 'leader' : ''
    print(
      `  ${id.padEnd(8)} clients ${client.padEnd(17)} page http://${status}/  ${role}`.trimEnd(),
    )
  }
  print(`  logs     ${path.relative(process.cwd(), path.join(file.directory, 'logs'))}`)
}
