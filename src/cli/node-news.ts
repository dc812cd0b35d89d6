/** Decides when a command learns which nodes have joined, moved or left. */
import type { Upstreams } from '../client/api/follow/index.js'
import type { ClusterDirectory, ConnectOptions, CountersignClient } from '../client/api/index.js'
import type { CliEnvironment } from './environment.js'
import { LearnedNodes } from './learned-nodes.js'
import type { Output } from './output.js'
import type { CommandRoute } from './route.js'
import type { SharedOptions } from './shared-options.js'
import { escapeLine } from './terminal-text.js'

/**
 * `first`: the command asks every node, so it needs the whole list. `meanwhile`: it runs for long, and learns as
 * every reader does. `afterwards`: it learns for the next command, if it has called a node at all.
 */
export type LearnTime = 'first' | 'meanwhile' | 'afterwards'

/** The limits of the question after a command and of each other call. */
const learningMs = { afterwards: 500, callMax: 10_000 }
/** A command that has run for longer asks again, and then the round trip is hardly noticed. */
const answerLastsMs = 3_000

type Members = Awaited<ReturnType<CountersignClient['mailbox']['members']>>

interface Context {
  readonly environment: CliEnvironment
  readonly output: Output
  readonly options: SharedOptions
  readonly isDryRun: boolean
  readonly route: Pick<CommandRoute, 'via'>
  readonly eachNodeMs: number
  readonly readAsIfPrivate: ConnectOptions['readAsIfPrivate']
}

export class NodeNews {
  /** The cluster as its folder has it, and the file with what this user has learned about it. */
  readonly source: {
    readonly folder: ClusterDirectory
    readonly files: readonly string[]
    readonly via: string | undefined
  }
  readonly #session: Context
  readonly #known: LearnedNodes
  /** Undefined with --address, which names the only nodes to call. */
  readonly #time: LearnTime | undefined
  readonly #closing = new AbortController()
  #upstreams: Upstreams | undefined
  #early: { readonly said: Members; readonly atMs: number } | undefined

  constructor(session: Context, cluster: ClusterDirectory, time: LearnTime) {
    this.#session = session
    this.#known = new LearnedNodes(session.environment, cluster, session.isDryRun)
    this.source = {
      folder: cluster,
      via: session.route.via,
      files: this.#known.file === undefined ? [] : [this.#known.file],
    }
    this.#time = session.options.address === undefined ? time : undefined
  }

  /** Returns the cluster with the nodes that this command uses. */
  async begin(): Promise<ClusterDirectory> {
    if (this.#time === 'first') this.#tell(await this.#learn())
    return this.#known.cluster
  }

  async upstreams(file: string | undefined): Promise<Upstreams> {
    const { Upstreams } = await import('../client/api/follow/index.js')
    const { folder, files, via } = this.source
    const { address: addresses } = this.#session.options
    const learning = addresses
      ? { addresses, isPinned: true }
      : { files: file === undefined ? files : [file, ...files] }
    return (this.#upstreams ??= new Upstreams({ folder, ca: folder.caNow, via, ...learning }))
  }

  /** The leader of the last command. With it, most commands need one connection and no redirect. */
  get leader(): string | undefined {
    return this.#time === 'afterwards' ? this.#known.leader : undefined
  }

  /** Asks for the members beside the command's own first call, so that `finish` need not wait for a round trip. */
  ask(client: CountersignClient): void {
    if (this.#time !== 'afterwards' || !this.#known.canKeep) return
    void askMembers(client, learningMs.callMax).then((said) => {
      if (said !== undefined) this.#early = { said, atMs: performance.now() }
    })
  }

  async finish(opened: Promise<CountersignClient> | undefined): Promise<void> {
    await this.#upstreams?.settled()
    if (this.#time !== 'afterwards' || !this.#known.canKeep) return
    const client = await opened?.catch(() => undefined)
    if (client === undefined) return
    const early = this.#early
    const isRecent = early !== undefined && performance.now() - early.atMs < answerLastsMs
    // The answer only decides whether to ask the others.
    const said = isRecent ? early.said : await askMembers(client, learningMs.afterwards)
    this.#known.keepLeader(client.leader ?? '')
    if (said !== undefined && this.#known.isNews(said.members)) this.#tell(await this.#learn())
  }

  close(): void {
    this.#closing.abort()
    this.#upstreams?.stop()
  }

  /** Returns true if the nodes have changed. */
  async #learn(): Promise<boolean> {
    const { environment, eachNodeMs, readAsIfPrivate } = this.#session
    const { cluster } = this.#known
    const { learnNodes } = await import('../client/api/follow/index.js')
    const nodes = await learnNodes(cluster.nodes, {
      ca: cluster.caNow,
      trust: { genesis: cluster.genesisBytes, restores: cluster.restores },
      readAsIfPrivate,
      connect: (how) => environment.connect(how),
      deadlineMs: Math.min(eachNodeMs, learningMs.callMax),
      signal: this.#closing.signal,
    })
    if (nodes === cluster.nodes) return false
    this.#known.keep(nodes)
    return true
  }

  #tell(haveChanged: boolean): void {
    if (!haveChanged) return
    const ids = escapeLine(this.#known.cluster.nodes.map(({ id }) => id).join(', '))
    this.#session.output.note(`The nodes or their addresses have changed. They are now: ${ids}`)
  }
}

async function askMembers(
  { mailbox }: CountersignClient,
  deadlineMs: number,
): Promise<Members | undefined> {
  try {
    return await mailbox.members(undefined, { deadlineMs })
  } catch {
    return undefined
  }
}
