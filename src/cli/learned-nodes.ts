/**
 * The nodes of a cluster as this user last learned them (docs/reference/cli.md#when-nodes-change). They are kept beside the user's
 * list of clusters, because a cluster folder may be read-only, shared or committed.
 */
import {
  accessSync,
  constants,
  existsSync,
  mkdirSync,
  readFileSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import path from 'node:path'
import { textOf } from '../base/unknown-json.js'
import {
  areSameNodes,
  baseOf,
  digestOf,
  keepNodes,
  readNodes,
  type NamedMember,
} from '../client/api/follow/kept-nodes.js'
import type { ClusterDirectory, ClusterNode } from '../client/api/index.js'
import type { CliEnvironment } from './environment.js'
import { listFolder } from './known-clusters.js'

/** A difference that could not be settled, such as a member behind a firewall, is looked into this often. */
const againMs = 3_600_000

export class LearnedNodes {
  readonly #environment: CliEnvironment
  /** As its folder has it. */
  readonly #cluster: ClusterDirectory
  /** Where to keep what is learned. Undefined if nothing is kept. */
  readonly file: string | undefined
  #nodes: readonly ClusterNode[]
  #leader: string | undefined
  #tried = { digest: '', atMs: 0 }

  constructor(environment: CliEnvironment, cluster: ClusterDirectory, isDryRun = false) {
    const list = listFolder(environment)
    this.#environment = environment
    this.#cluster = cluster
    const file = list && path.join(list, '.nodes', `${digestOf(cluster.directory)}.json`)
    this.file = isDryRun ? undefined : file
    const stored = file === undefined ? undefined : readNodes(file, baseOf(cluster))
    this.#nodes = stored?.nodes ?? cluster.nodes
    if (stored === undefined) return
    this.#tried = { digest: textOf(stored['digest']), atMs: Number(stored['atMs']) }
  }

  /** The cluster with the learned nodes. Its `genesis` stays lazy. */
  get cluster(): ClusterDirectory {
    const nodes = { value: this.#nodes, enumerable: true }
    const fields = { ...Object.getOwnPropertyDescriptors(this.#cluster), nodes }
    return Object.defineProperties({}, fields) as ClusterDirectory
  }

  /** The address that led during the last command. The client uses it only if it is that of a known node. */
  get leader(): string {
    try {
      return (this.#leader ??= readFileSync(this.#leaderFile, 'utf8'))
    } catch {
      return ''
    }
  }

  /** An empty address makes the next command begin with the first node. */
  keepLeader(address: string): void {
    if (address === this.leader) return
    try {
      mkdirSync(path.dirname(this.#leaderFile), { recursive: true, mode: 0o700 })
      writeFileSync(this.#leaderFile, address)
    } catch {
      // The next command looks for the leader again.
    }
  }

  /** The leader changes often, and a command that notes it must not overwrite the nodes that another has learned. */
  get #leaderFile(): string {
    return this.file?.replace(/\.json$/, '.leader') ?? ''
  }

  /** False if the next command would not know what this one learns. */
  get canKeep(): boolean {
    if (this.file === undefined) return false
    let folder = path.dirname(this.file)
    while (!existsSync(folder) && folder !== path.dirname(folder)) folder = path.dirname(folder)
    try {
      accessSync(folder, constants.W_OK)
      return statSync(folder).isDirectory()
    } catch {
      return false
    }
  }

  /** Returns true if these members differ from the known nodes, and were not looked into within the hour. */
  isNews(members: readonly NamedMember[]): boolean {
    if (members.length === 0 || areSameNodes(members, this.#nodes)) return false
    const digest = digestOf(members)
    const atMs = this.#environment.wallMs()
    if (digest === this.#tried.digest && Math.abs(atMs - this.#tried.atMs) < againMs) return false
    this.#tried = { digest, atMs }
    this.keep(this.#nodes)
    return true
  }

  /** If the file cannot be written, the nodes hold for this command only. */
  keep(nodes: readonly ClusterNode[]): void {
    this.#nodes = nodes
    if (this.file === undefined) return
    const cluster = this.#cluster
    keepNodes(this.file, {
      folder: cluster.directory,
      base: baseOf(cluster),
      nodes,
      ...this.#tried,
    })
  }
}
