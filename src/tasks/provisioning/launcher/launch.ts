/**
 * Runs the nodes of one cluster folder as local processes, for `countersign up`, `npm start`, the demos and the tests.
 */
import { existsSync, rmSync, writeFileSync } from 'node:fs'
import { mkdir, rename } from 'node:fs/promises'
import net from 'node:net'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { ignoring } from '../../../base/failures.js'
import { connect } from '../../../client/api/index.js'
import { loadNodeConfig } from '../../../server/node/config/index.js'
import { splitAddress } from '../../../base/address.js'
import { CountersignError, messageOf } from '../../../base/errors.js'
import { onSignals, stopSignals } from '../../../base/process-signals.js'
import { lockHolder } from '../../../server/storage/lock-holder.js'
import { readClusterFile, type LauncherFile, type LaunchedNode } from './cluster-file.js'
import { NodeProcess } from './node-process.js'

export interface LaunchOptions {
  readonly directory: string
  /** The ids of the nodes to start. The default is all. */
  readonly nodes?: readonly string[]
  readonly environment?: Readonly<Record<string, string>>
  /** The time for each node to become ready. The default is that of {@link NodeProcess.ready}. */
  readonly readyWithinMs?: number
  /** Another build's `src/cli/main.js`. */
  readonly program?: string
  /** Aborting during the start stops the nodes and rejects with CANCELLED. */
  readonly signal?: AbortSignal
}

export interface RunningCluster {
  readonly file: LauncherFile
  readonly nodes: readonly NodeProcess[]
  node(id: string): NodeProcess
  leader(): Promise<string | undefined>
  stop(): Promise<void>
}

const logFileOf = (directory: string, id: string) => path.join(directory, 'logs', `${id}.log`)

/** Keeps the previous run's log as `<file>.1`. */
async function setAsideLog(file: string): Promise<void> {
  await rename(file, `${file}.1`).catch(ignoring('ENOENT'))
}

/** The time to wait for a taken address. Nodes whose launcher was killed need a moment to stop by themselves. */
const leaveWithinMs = 5_000

/** Fails if the address is in use, because the other program would be mistaken for the node. */
async function refuseTaken({ id, config }: LaunchedNode, address: string): Promise<void> {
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

/** Returns the pid of the process that has this node's data open, or null if there is none or it is unknown. */
async function holderOf(file: string): Promise<number | null> {
  // The node itself reports an unreadable configuration.
  const config = await loadNodeConfig({ file, environment: process.env }).catch(() => null)
  return config && lockHolder(path.join(config.dataDirectory, 'raft'))
}

/**
 * Starts the nodes and waits until each is ready, which requires a leader. If one fails, all are stopped and the error
 * includes the end of its log.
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
      // An added node's folder may be on another machine.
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
    // Do not wait for added nodes: they become ready only after their membership is approved.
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
  // After an abort, `work` rejects because the nodes were stopped. That error is not needed.
  work.catch(() => undefined)
  await Promise.race([work, aborted])
}

async function askForLeader(
  file: LauncherFile,
  nodes: readonly NodeProcess[],
): Promise<string | undefined> {
  const client = connect({ addresses: file.nodes.map((node) => node.client), ca: file.ca })
  try {
    for (const { id, client: address } of file.nodes) {
      if (!nodes.some((node) => node.id === id && node.isRunning)) continue
      // Skip a node that does not answer, for example because it is stopping.
      const status = await client.status(address, { deadlineMs: 5000 }).catch(() => undefined)
      if (status?.role === 'leader') return id
    }
    return undefined
  } finally {
    client.close()
  }
}

export interface LaunchRunOptions extends LaunchOptions {
  /** Lines to print once the cluster is ready. */
  readonly next: readonly string[]
  readonly print: (line: string) => void
  /** Called once when the cluster is ready, and awaited before its addresses are printed. It must not reject. */
  readonly serving?: (file: LauncherFile, leader: string | undefined) => void | Promise<void>
  /** Awaited before the nodes are stopped. It must not reject. */
  readonly stopping?: () => Promise<void>
}

/**
 * Runs the cluster in the foreground until a stop signal or SIGHUP, or until its last node has exited. If a single
 * node exits, that is reported and the others keep running. Returns the exit code.
 */
export async function runCluster(options: LaunchRunOptions): Promise<number> {
  const { print } = options
  const controller = new AbortController()
  const stopAsked = new Promise<'asked'>((resolve) => {
    // The listeners stay registered, so that a second Ctrl-C does not interrupt the nodes' clean shutdown.
    onSignals([...stopSignals, 'SIGHUP'], (signal) => {
      controller.abort(signal)
      resolve('asked')
    })
  })
  print('Starting the nodes ...')
  const cluster = await launch({ ...options, signal: controller.signal })
  for (const node of cluster.nodes) {
    keepPidFile(node, path.join(cluster.file.directory, 'logs', `${node.id}.pid`), print)
  }
  // Cheaper than `leader()`, which needs TLS.
  const roles = await Promise.all(cluster.nodes.map((node) => node.readyAs()))
  const leader = cluster.nodes[roles.indexOf('leader')]?.id
  await options.serving?.(cluster.file, leader)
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
  await options.stopping?.()
  await cluster.stop()
  print('All nodes have stopped; their data stays.')
  return why === 'asked' ? 0 : 1
}

function printAddresses(
  file: LauncherFile,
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

/** Keeps the node's process id in `file` until it exits. A failure is only printed, because no node needs the file. */
function keepPidFile(node: NodeProcess, file: string, print: (line: string) => void): void {
  const update = (): void => {
    try {
      if (node.pid === undefined) rmSync(file, { force: true })
      else writeFileSync(file, `${node.pid}\n`)
    } catch (error) {
      print(`${file} is not up to date: ${messageOf(error)}`)
    }
  }
  update()
  void node.exited().then(update, update)
}
