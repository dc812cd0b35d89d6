/** A temporary cluster of real node processes whose links go through fault proxies. */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import os from 'node:os'
import path from 'node:path'
import {
  launch,
  type NodeProcess,
  type RunningCluster,
} from '../../../src/tasks/provisioning/launcher/index.js'
import { runProgram } from '../harness/program.js'
import type { Journal } from './journal.js'
import { Links, type PeerAddress } from './links.js'
import { AddressPool } from '../harness/address-pool.js'

/** The settings of a cluster that a nemesis may change before the nodes start. */
export interface ClusterPlan {
  readonly directory: string
  /** The ids of the genesis nodes. */
  readonly nodes: readonly string[]
  /** Added to the environment of every node. */
  readonly environment: Record<string, string>
  /** The program that the nodes run. Default: that of this build. */
  program?: string
  /** Called in reverse order after the cluster has stopped. */
  readonly cleanUps: (() => Promise<void>)[]
}

export interface ChaosClusterOptions {
  readonly nodes: number
  /** The first port on 127.0.0.1. If undefined, free ports are reserved. */
  readonly basePort: number | undefined
  readonly journal: Journal
  /** Keeps the cluster's folder after the run. */
  readonly keep: boolean
  readonly prepare: (plan: ClusterPlan) => Promise<void>
  /** The program that runs `init`. Default: that of this build. */
  readonly initProgram: string | undefined
}

/**
 * Short timeouts, so that a run of a few seconds includes elections. The shortest election timeout spans ten
 * heartbeats, as the manual recommends. An isolated leader keeps its role for `electionTicksMax`, which is long enough
 * to overlap with its successor.
 */
const timing = { heartbeatTicks: 5, electionTicksMin: 50, electionTicksMax: 150 }
/** Low thresholds, so that snapshots are written, fetched and resumed within seconds. */
export const raftSettings = { ...timing, snapshotEntries: 300, keptEntries: 100 }
export const electionTimeoutMs = 1000

export const nodeFolder = (directory: string, id: string) => path.join(directory, 'nodes', id)

export class ChaosCluster {
  readonly directory: string
  readonly journal: Journal
  readonly cluster: RunningCluster
  readonly links: Links
  /** Hands out addresses for nodes that join. */
  readonly addressPool: AddressPool
  /** Ids of the nodes that exited unexpectedly. */
  readonly unexpectedExits: string[] = []
  /** The number of processes ended with SIGKILL. */
  kills = 0
  /** Whether the cluster's folder stays after `close`. */
  keep: boolean
  readonly #plan: ClusterPlan
  /** The exit code that is expected of a node, by node id. Null allows any. */
  readonly #allowedExits = new Map<string, number | null>()
  readonly #frozen = new Set<string>()
  #idsGiven = 0

  private constructor(
    plan: ClusterPlan,
    cluster: RunningCluster,
    { links, addressPool }: { readonly links: Links; readonly addressPool: AddressPool },
    options: ChaosClusterOptions,
  ) {
    this.#plan = plan
    this.addressPool = addressPool
    this.directory = plan.directory
    this.cluster = cluster
    this.links = links
    this.journal = options.journal
    this.keep = options.keep
    for (const node of cluster.nodes) this.#reportUnexpectedExit(node)
  }

  static async open(options: ChaosClusterOptions): Promise<ChaosCluster> {
    const folder = await mkdtemp(path.join(os.tmpdir(), 'countersign-chaos-'))
    const directory = path.join(folder, 'cluster')
    const addressPool = new AddressPool(options.basePort)
    const nodes = Array.from({ length: options.nodes }, (_, n) => `node-${n + 1}`)
    const plan: ClusterPlan = { directory, nodes, environment: {}, cleanUps: [] }
    try {
      const addresses = await addressPool.nodeOptions(options.nodes)
      const words = ['init', '--example', '--dir', directory, ...addresses]
      const { initProgram } = options
      const made = await runProgram(
        words,
        initProgram === undefined ? {} : { program: initProgram },
      )
      if (made.code !== 0) throw new Error(`countersign init failed:\n${made.stderr}${made.stdout}`)
      const peers = await Promise.all(nodes.map((id) => peerAddressOf(directory, id)))
      const links = await Links.open(peers, addressPool)
      plan.cleanUps.push(() => links.close())
      for (const id of nodes) {
        await configure(directory, id, { peers: links.peersOf(id), raft: raftSettings })
      }
      await options.prepare(plan)
      const { environment, program } = plan
      const cluster = await launch({ directory, environment, ...(program && { program }) })
      return new ChaosCluster(plan, cluster, { links, addressPool }, options)
    } catch (error) {
      await cleanUp(plan, options.keep)
      throw error
    }
  }

  get nodes(): readonly NodeProcess[] {
    return this.cluster.nodes
  }

  get ids(): readonly string[] {
    return this.nodes.map(({ id }) => id)
  }

  /** Returns an id for a joining node. Ids are never reused. */
  newId(): string {
    this.#idsGiven += 1
    return `node-${this.ids.length + this.#idsGiven}`
  }

  async kill(...ids: readonly string[]): Promise<void> {
    await this.#end('kill', ids)
  }

  /** SIGTERM: the node hands leadership over and closes its stores. */
  async stop(...ids: readonly string[]): Promise<void> {
    await this.#end('stop', ids)
  }

  /** Allows the node to exit with this code until it is next started. Null allows any code. */
  allowExit(id: string, exitCode: number | null = null): void {
    this.#allowedExits.set(id, exitCode)
  }

  /** Undoes `allowExit`. */
  forbidExit(id: string): void {
    this.#allowedExits.delete(id)
  }

  async start(...ids: readonly string[]): Promise<void> {
    for (const id of ids) await this.#start(id)
  }

  /** Starts the node once with another build. */
  async startOther(id: string, program: string): Promise<void> {
    await this.#start(id, program)
  }

  /** Starts the node with a closed pipe as its output. */
  async startWithClosedPipe(id: string): Promise<void> {
    await this.#start(id, undefined, 'a closed pipe')
  }

  freeze(id: string): void {
    this.#frozen.add(id)
    this.cluster.node(id).freeze()
  }

  thaw(id: string): void {
    this.#frozen.delete(id)
    this.cluster.node(id).thaw()
  }

  /** Ends all link and process faults, and waits until all nodes are ready. */
  async heal(): Promise<void> {
    await this.endFaults()
    await this.allReady()
  }

  async endFaults(): Promise<void> {
    await this.links.heal()
    for (const id of this.#frozen) this.thaw(id)
    await this.start(...this.nodes.filter((node) => !node.isRunning).map(({ id }) => id))
  }

  async allReady(): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.ready(60_000)))
  }

  async close(): Promise<void> {
    for (const id of this.#frozen) this.thaw(id)
    for (const { id } of this.nodes) this.#allowedExits.set(id, null)
    await this.cluster.stop()
    await cleanUp(this.#plan, this.keep)
    if (this.keep) this.journal.note('phase', `kept in ${this.directory}`)
  }

  async #start(id: string, program?: string, output?: 'a closed pipe'): Promise<void> {
    await this.links.setDead(id, false)
    this.#allowedExits.delete(id)
    const node = this.cluster.node(id)
    node.start({}, program, output)
    this.#reportUnexpectedExit(node)
  }

  async #end(how: 'kill' | 'stop', ids: readonly string[]): Promise<void> {
    await Promise.all(
      ids.map(async (id) => {
        const node = this.cluster.node(id)
        if (!node.isRunning) return
        this.#allowedExits.set(id, null)
        if (this.#frozen.has(id)) this.thaw(id)
        if (how === 'kill') this.kills += 1
        await (how === 'kill' ? node.kill() : node.stop())
        await this.links.setDead(id, true)
      }),
    )
  }

  /** Records an unexpected exit of the node, which usually means a failed assertion. */
  #reportUnexpectedExit(node: NodeProcess): void {
    void node.exited().then(async ({ code, signal }) => {
      const expected = this.#allowedExits.get(node.id)
      if (expected === null || (expected !== undefined && expected === code)) return
      this.unexpectedExits.push(node.id)
      const how = signal ?? `exit code ${String(code)}`
      this.journal.note('trouble', `ended by itself (${how}): ${node.logTail(1)}`, [node.id])
      await this.links.setDead(node.id, true)
    })
  }
}

async function cleanUp({ cleanUps, directory }: ClusterPlan, keep: boolean): Promise<void> {
  for (const step of [...cleanUps].reverse()) await step()
  if (!keep) await rm(path.dirname(directory), { recursive: true, force: true })
}

const configFile = (directory: string, id: string) =>
  path.join(nodeFolder(directory, id), 'node.json')

export async function peerAddressOf(directory: string, id: string): Promise<PeerAddress> {
  const text = await readFile(configFile(directory, id), 'utf8')
  const { listen } = JSON.parse(text) as { readonly listen: { readonly peer: string } }
  const [host = '', port = ''] = listen.peer.split(':')
  return { id, host, port: Number(port) }
}

/** Merges keys into the sections of a node's configuration file. */
export async function configure(
  directory: string,
  id: string,
  keys: Readonly<Record<string, object>>,
): Promise<void> {
  const file = configFile(directory, id)
  const before = JSON.parse(await readFile(file, 'utf8')) as Record<string, object>
  const sections = Object.entries(keys).map(([name, section]) => [
    name,
    { ...before[name], ...section },
  ])
  const after = { ...before, ...(Object.fromEntries(sections) as object) }
  await writeFile(file, `${JSON.stringify(after, null, 2)}\n`)
}
