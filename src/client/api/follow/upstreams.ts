/**
 * The nodes or edges that a running reader calls. It starts with what it was given, learns which nodes have joined, moved
 * or left, and rereads its cluster folder.
 */
import { isDrillName } from '../../../core/approval/index.js'
import type { RestoreTrust } from '../../../core/audit/receipt/index.js'
import { Backoff, pause } from '../../../base/backoff.js'
import { CountersignError, messageOf } from '../../../base/errors.js'
import { digestOfMembers } from '../../../wire/index.js'
import { connect } from '../client.js'
import {
  readClusterDirectory,
  type ClusterDirectory,
  type ClusterNode,
} from '../cluster-directory.js'
import type { ConnectOptions, CountersignClient, TrustOptions } from '../types.js'
import {
  areSameNodes,
  baseOf,
  digestOf,
  keepNodes,
  readNodes,
  isNode,
  type NamedMember,
} from './kept-nodes.js'
import { identify, learnNodes, type Learning } from './learn-nodes.js'
import { followAgainMs, learnAgainMsMax, learnCallMs, membersEveryMs } from './limits.js'

export interface UpstreamOptions {
  readonly folder?: ClusterDirectory | undefined
  /** Replace the folder's nodes. Only a node's own address leads to others, so a proxy or an edge stays the only way. */
  readonly addresses?: readonly string[] | undefined
  /** True if nothing but `addresses` may be called. */
  readonly isPinned?: boolean
  /** Without a CA there is no TLS, and so no proof of which node answers: nothing is learned. */
  readonly ca?: ConnectOptions['ca'] | undefined
  readonly via?: string | undefined
  /** Where the learned nodes are kept for the next start. The first usable file counts. */
  readonly files?: readonly string[]
  readonly connect?: Learning['connect']
}

type Place = Pick<ConnectOptions, 'addresses' | 'addressesNow' | 'ca' | 'plaintext' | 'via'>

/** The reader's own client, whose connection is open already, and what it trusts. */
interface Reading extends Pick<Learning, 'readAsIfPrivate'> {
  readonly client: Pick<CountersignClient, 'mailbox'>
  readonly trust: TrustOptions | undefined
}

export class Upstreams {
  /** Why the cluster folder is ignored as it is now. */
  folderFault: string | undefined
  readonly #options: UpstreamOptions
  readonly #stop = new AbortController()
  #folder: ClusterDirectory | undefined
  #nodes: readonly ClusterNode[]
  /** The given addresses that are not known to be those of nodes. */
  #others: readonly string[]
  /** Those of them that know no members. An edge has too many readers to be asked again and again. */
  readonly #edges = new Set<string>()
  /** The upstream of the reader's watch. Null while it is broken, and undefined before the first. */
  #watched: string | null | undefined
  /** The upstream of the watch that broke, until it was asked. */
  #left: string | undefined
  /** The digest of the members, if the watch has brought one since the last round. */
  #heard: string | undefined
  /** True if the last round did without its question. */
  #wasSpared = false
  #next = 0
  #wake = new AbortController()
  #round: Promise<void> = Promise.resolve()
  /** The difference that was last looked into. It may stay, as for a member behind a firewall. */
  #tried = { digest: '', againAtMs: 0 }
  readonly #backoff = new Backoff({
    minMs: followAgainMs,
    maxMs: learnAgainMsMax,
    random: Math.random,
  })

  constructor(options: UpstreamOptions) {
    const { folder, addresses, files = [], isPinned = false } = options
    this.#options = options
    this.#folder = folder
    const [kept] = isPinned ? [] : files.flatMap((file) => readNodes(file, this.#base) ?? [])
    this.#nodes = kept?.nodes ?? (addresses === undefined ? (folder?.nodes ?? []) : [])
    this.#others = addresses ?? []
  }

  get addresses(): readonly string[] {
    return [...new Set([...this.#nodes.map(({ client }) => client), ...this.#others])]
  }

  /** The options of `connect` for a client that calls these upstreams. */
  get place(): Place {
    const { ca, via } = this.#options
    const security = ca === undefined ? { plaintext: true } : { ca }
    return {
      addresses: this.addresses,
      addressesNow: () => this.addresses,
      ...security,
      ...(via !== undefined && { via }),
    }
  }

  /** The folder's genesis, with the restores that it names now or later. */
  get trust(): (TrustOptions & Required<Pick<RestoreTrust, 'accepts'>>) | undefined {
    return (
      this.#folder && {
        genesis: this.#folder.genesisBytes,
        restores: this.#folder.restores,
        accepts: ({ name }) => this.#folder?.restores.includes(name) === true,
      }
    )
  }

  isNode(address: string): boolean {
    return this.#nodes.some(({ client }) => client === address)
  }

  watching(address: string | null): void {
    // A node ends its watches when it is removed, and may be stopped a moment later.
    if (address === null && this.#watched !== null) {
      this.#edges.clear()
      this.#tried = { digest: '', againAtMs: 0 }
      this.#left = this.#watched
      this.#wake.abort()
    }
    // The question after the break may have gone to a node that is gone.
    if (address !== null && this.#watched === null) this.#wake.abort()
    this.#watched = address
    this.#heard = undefined
  }

  /** Takes the watched node's digest of the members. While that names the known nodes, the node is not asked. */
  heard(digest: string | undefined): void {
    const isNews = digest !== undefined && digest !== this.#digest && this.#wasSpared
    this.#heard = digest
    if (isNews) this.#wake.abort()
  }

  start(reading: Reading): void {
    void this.#run(reading)
  }

  /** Resolves when what is being learned is kept. A short job waits for this, for the sake of its next run. */
  settled(): Promise<void> {
    return this.#round
  }

  stop(): void {
    this.#stop.abort()
    this.#wake.abort()
  }

  /** One round of learning. It never rejects. */
  async refresh(reading: Reading): Promise<void> {
    await this.#rereadFolder()
    const { ca, via, isPinned = false } = this.#options
    if (ca === undefined || isPinned) return
    const members = await this.#askForMembers(reading)
    if (!this.#isNews(members)) return
    const learning: Learning = {
      ca,
      trust: reading.trust,
      readAsIfPrivate: reading.readAsIfPrivate,
      connect:
        this.#options.connect ?? ((options) => Promise.resolve(connect({ ...options, via }))),
      deadlineMs: learnCallMs,
      signal: this.#stop.signal,
      dropsRunning: true,
    }
    const unknown = this.#others.filter((address) => !this.isNode(address))
    const found = await Promise.all(unknown.map((address) => identify(learning, address)))
    const known = [...this.#nodes, ...found.flatMap((node) => node ?? [])]
    const nodes = await learnNodes(known, learning)
    this.#others = this.#others.filter((address) => known.every(({ client }) => client !== address))
    if (digestOf(nodes) !== digestOf(this.#nodes)) this.#keep(nodes)
  }

  get #digest(): string {
    return digestOfMembers(this.#nodes)
  }

  get #base(): string {
    const { addresses } = this.#options
    const folder = this.#folder
    return folder && addresses === undefined
      ? baseOf(folder)
      : digestOf([addresses, folder?.restores])
  }

  async #run(reading: Reading): Promise<void> {
    const { signal } = this.#stop
    while (!signal.aborted) {
      this.#wake = new AbortController()
      await (this.#round = this.refresh(reading))
      await pause(followAgainMs, signal)
      if (this.#watched !== null) await pause(membersEveryMs - followAgainMs, this.#wake.signal)
    }
  }

  async #rereadFolder(): Promise<void> {
    const before = this.#folder
    if (before === undefined) return
    const folder = await readAgain(before)
    this.folderFault = typeof folder === 'string' ? folder : undefined
    if (typeof folder === 'string' || baseOf(folder) === baseOf(before)) return
    const isRestored = folder.restores.some((name) => !before.restores.includes(name))
    this.#folder = folder
    const { addresses } = this.#options
    const listed = addresses === undefined ? folder.nodes : []
    // The new file may know less than this reader has learned. After a restore, the old nodes are of no use.
    const isLearned = ({ id, client }: ClusterNode): boolean =>
      [...listed, ...(addresses === undefined ? before.nodes : [])].every(
        (node) => node.id !== id && node.client !== client,
      )
    this.#others = addresses ?? []
    this.#keep([...listed, ...(isRestored ? [] : this.#nodes.filter(isLearned))])
  }

  /** One node's word, which only decides whether to ask the others. */
  async #askForMembers({ client }: Reading): Promise<readonly NamedMember[]> {
    const { addresses } = this
    const address = this.#watched ?? this.#left ?? addresses[this.#next++ % addresses.length] ?? ''
    this.#left = undefined
    this.#wasSpared = this.#heard === this.#digest
    this.#heard = undefined
    if (this.#wasSpared || this.#edges.has(address)) return []
    try {
      // A deadline would close the connection, which the watch shares.
      const signal = AbortSignal.timeout(learnCallMs)
      return (await client.mailbox.members(address, { signal, deadlineMs: 2 * learnCallMs }))
        .members
    } catch (thrown) {
      const isUnsupported = CountersignError.from(thrown).code === 'MALFORMED_REQUEST'
      if (isUnsupported && !this.isNode(address)) this.#edges.add(address)
      return []
    }
  }

  #isNews(members: readonly NamedMember[]): boolean {
    if (members.length === 0 || areSameNodes(members, this.#nodes)) return false
    const isGiven = ({ client }: NamedMember): boolean => this.#others.includes(client)
    if (this.#nodes.length === 0 && !members.some(isGiven)) return false
    const digest = digestOf([members, this.#nodes])
    const nowMs = performance.now()
    if (digest !== this.#tried.digest) this.#backoff.reset()
    else if (nowMs < this.#tried.againAtMs) return false
    this.#tried = { digest, againAtMs: nowMs + this.#backoff.nextMs() }
    return true
  }

  #keep(nodes: readonly ClusterNode[]): void {
    if (this.#stop.signal.aborted) return
    this.#nodes = nodes
    for (const file of this.#options.files ?? []) keepNodes(file, { base: this.#base, nodes })
  }
}

/** Returns the folder as it is now, or why a running reader must not use it. */
async function readAgain(before: ClusterDirectory): Promise<ClusterDirectory | string> {
  const { directory, clusterId, restores } = before
  const folder = await readClusterDirectory(directory).catch(messageOf)
  if (typeof folder === 'string') return folder
  if (folder.clusterId !== clusterId) return `${directory} belongs to another cluster.`
  if (folder.restores.some((name) => isDrillName(name) && !restores.includes(name))) {
    return `${directory} belongs to a drill.`
  }
  const hasNodes = folder.nodes.length > 0 && folder.nodes.every(isNode)
  return hasNodes ? folder : `${directory} must list nodes with addresses of the form host:port.`
}
