/** The cluster under attack, with its users, an external witness and an auditor. */
import { cp, mkdir, readdir, rm, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { readCurrent, type SignedMessage } from '../../../src/client/api/index.js'
import type { Narrator } from '../harness/narrator.js'
import { People, type PersonName } from '../harness/people.js'
import { ProcessCluster } from '../harness/process-cluster.js'
import type { WitnessProcess } from '../harness/witness-process.js'
import { Auditor } from './auditor.js'
import { readEntries } from './forged-log.js'
import { configureNodes, createWitness } from './target-setup.js'
import { Sandbox, type SandboxOptions } from './sandbox.js'
import { StolenKeys } from './stolen-keys.js'

/** The fields of `GET /status` that attacks read. */
interface StatusView {
  readonly term: number
  readonly audit: { readonly flushed: number; readonly missing: object | null }
}

export interface DiskImage {
  readonly folder: string
  readonly ids: readonly string[]
}

const plainSandbox: SandboxOptions = {}

export class Target {
  readonly harness: ProcessCluster
  readonly people: People
  readonly witness: WitnessProcess
  readonly auditor: Auditor
  readonly #shared = new Map<SandboxOptions, Sandbox>()
  readonly #own: Sandbox[] = []

  private constructor(parts: Pick<Target, 'harness' | 'people' | 'witness' | 'auditor'>) {
    this.harness = parts.harness
    this.people = parts.people
    this.witness = parts.witness
    this.auditor = parts.auditor
  }

  static async open(narrator: Narrator): Promise<Target> {
    narrator.report('founding a cluster of three nodes, and an external witness ...')
    let witness: WitnessProcess | undefined
    const prepare = async (directory: string) => {
      witness = await createWitness(directory)
      await configureNodes(directory, witness)
    }
    try {
      const harness = await ProcessCluster.open({ prepare })
      if (witness === undefined) throw new Error('There is no witness.')
      const { name, clusterId } = harness.cluster.file
      const people = await People.read(harness.directory, clusterId)
      const folder = path.join(harness.directory, '..', 'auditor')
      await mkdir(folder)
      const auditor = await Auditor.create(harness, folder, `${name}/${clusterId}`)
      return new Target({ harness, people, witness, auditor })
    } catch (error) {
      await witness?.kill('SIGTERM')
      throw error
    }
  }

  async close(): Promise<void> {
    await this.witness.kill('SIGTERM')
    await this.harness.close()
    await this.endAttack()
    for (const sandbox of this.#shared.values()) await sandbox.close()
  }

  /** Returns a sandbox that is shared by all attacks that pass the same options object. */
  async sandbox(options = plainSandbox): Promise<Sandbox> {
    const sandbox = this.#shared.get(options) ?? (await Sandbox.open(options))
    this.#shared.set(options, sandbox)
    return sandbox
  }

  /** Returns a new sandbox, which is closed when the attack ends. */
  async newSandbox(options = plainSandbox): Promise<Sandbox> {
    const sandbox = await Sandbox.open(options)
    this.#own.push(sandbox)
    return sandbox
  }

  async endAttack(): Promise<void> {
    for (const sandbox of this.#own.splice(0)) await sandbox.close()
  }

  get clusterId(): string {
    return this.harness.cluster.file.clusterId
  }

  /** The name of the cluster's audit log. */
  get origin(): string {
    return `${this.harness.cluster.file.name}/${this.clusterId}`
  }

  stolenKeys(...nodes: readonly [string, ...string[]]): Promise<StolenKeys> {
    return StolenKeys.read(this.harness.directory, this.origin, nodes)
  }

  /** Returns the node's client address. */
  addressOf(id: string): string {
    return this.#nodeOf(id).client
  }

  /** Returns the base URL of the audit log on this node. */
  logUrlOf(id: string): string {
    return `http://${this.#nodeOf(id).status}/tlog`
  }

  get nodeIds(): readonly string[] {
    return this.harness.cluster.nodes.map(({ id }) => id)
  }

  /** Proposes a change that sets one path, and returns its id. */
  async propose(author: PersonName, path: string, value: number): Promise<string> {
    const put = { path, value, modRevision: await this.modRevisionOf(path) }
    const { changeId, message } = this.people.propose(author, put)
    await this.harness.client.propose(message)
    return changeId
  }

  /** Signs an approval of the change in its current form, without sending it. */
  async approvalBy(approver: PersonName, changeId: string): Promise<SignedMessage> {
    return this.people.approve(approver, await this.change(changeId, approver))
  }

  async approve(approver: PersonName, changeId: string): Promise<void> {
    await this.harness.client.decide(await this.approvalBy(approver, changeId))
  }

  /** Has alice propose a change, and bob and carol approve it. Returns its id. */
  async activate(path: string, value: number): Promise<string> {
    const changeId = await this.propose('alice', path, value)
    await this.approve('bob', changeId)
    await this.approve('carol', changeId)
    return changeId
  }

  /** Returns the change as a node shows it to this person. */
  async change(changeId: string, asker: PersonName) {
    return (await this.harness.client.getChange(changeId, { asker })).value
  }

  async modRevisionOf(path: string): Promise<number> {
    const [base] = (await readCurrent(this.harness.client, [path])).base
    return base?.modRevision ?? 0
  }

  async valueAt(path: string): Promise<unknown> {
    const entry = (await readCurrent(this.harness.client, [path])).entries.get(path)
    return entry?.content.kind === 'value' ? entry.content.value : undefined
  }

  /**
   * Returns node-1's audit log once its checkpoint covers the activation of this change and at least `leaves` leaves.
   */
  certified(changeId: string, leaves = 0): ReturnType<typeof readEntries> {
    const isActivation = (entry: Uint8Array) =>
      ['"type":"activated"', changeId].every((text) => Buffer.from(entry).includes(text))
    return this.harness.until(
      `a certified checkpoint that covers change ${changeId}`,
      () => readEntries(this.logUrlOf('node-1')),
      ({ entries }) => entries.length >= leaves && entries.some(isActivation),
    )
  }

  /** Waits until the external witness has cosigned a checkpoint that covers the activation of this change. */
  async witnessed(changeId: string): Promise<void> {
    const { checkpoint } = await this.certified(changeId)
    await this.harness.until(
      'the witness to cosign it',
      () =>
        fetch(`${this.logUrlOf('node-1')}/witnessed/checkpoint`).then((answer) => answer.text()),
      (witnessed) => sizeOf(witnessed) >= sizeOf(checkpoint),
    )
  }

  /** Stops these nodes and copies their data folders. */
  async stopAndCopy(ids: readonly string[], name: string): Promise<DiskImage> {
    await this.stop(ids)
    const folder = path.join(this.harness.directory, '..', 'images', name)
    for (const id of ids) await cp(this.dataOf(id), path.join(folder, id), { recursive: true })
    return { folder, ids }
  }

  /** Replaces the data folders of stopped nodes with the image. */
  async restore({ folder, ids }: DiskImage): Promise<void> {
    for (const id of ids) {
      await rm(this.dataOf(id), { recursive: true })
      await cp(path.join(folder, id), this.dataOf(id), { recursive: true })
    }
  }

  async stop(ids: readonly string[]): Promise<void> {
    await Promise.all(ids.map((id) => this.harness.cluster.node(id).stop()))
  }

  async kill(ids: readonly string[]): Promise<void> {
    await Promise.all(ids.map((id) => this.harness.cluster.node(id).kill()))
  }

  async start(ids: readonly string[]): Promise<void> {
    const nodes = ids.map((id) => this.harness.cluster.node(id))
    for (const node of nodes) node.start()
    await Promise.all(nodes.map((node) => node.ready()))
  }

  /**
   * Starts the nodes from this image, repeatedly, until they elect a leader in exactly this term. Raft identifies
   * entries by index and term, so in another term the nodes would notice the conflict at once.
   */
  async startInTerm(term: number, ids: readonly string[], image: DiskImage): Promise<void> {
    for (;;) {
      await this.start(ids)
      const [id = ''] = ids
      const reached = await this.termOf(id)
      if (reached === term) return
      // Killed nodes come back one term later. A cleanly stopped leader may use up another term for its successor.
      await this.kill(ids)
      if (reached > term) await this.restore({ ...image, ids })
    }
  }

  /** Makes changes until every node has written a snapshot. */
  async fillLog(): Promise<void> {
    await this.harness.until(
      'a snapshot on every node',
      async () => {
        await this.activate('/prod/payments/counter', 1)
        return Promise.all(
          this.nodeIds.map((id) => readdir(path.join(this.dataOf(id), 'snapshots'))),
        )
      },
      (names) => names.every((each) => each.some((name) => name.endsWith('.snapshot'))),
    )
  }

  /** Waits until the node has written the first `leaves` leaves of its audit log to disk, with none missing. */
  async waitForLeaves(id: string, leaves: number): Promise<void> {
    await this.harness.until(
      `${id} to write its audit log`,
      () => this.#statusOf(id),
      ({ audit }) => audit.missing === null && audit.flushed >= leaves,
    )
  }

  async termOf(id: string): Promise<number> {
    return (await this.#statusOf(id)).term
  }

  dataOf(id: string): string {
    return path.join(this.harness.directory, 'nodes', id, 'data')
  }

  /** Returns a function that finds the first line with a text, among the lines that the node logs after this call. */
  logOf(id: string): (text: string) => string | undefined {
    const node = this.harness.cluster.node(id)
    const { length } = node.log()
    return (text) =>
      node
        .log()
        .slice(length)
        .split('\n')
        .find((line) => line.includes(text))
  }

  /** Saves each node's log in this folder. */
  async keepLogs(folder: string): Promise<void> {
    await mkdir(folder, { recursive: true })
    for (const node of this.harness.cluster.nodes) {
      await writeFile(path.join(folder, `${node.id}.log`), node.log())
    }
  }

  async #statusOf(id: string): Promise<StatusView> {
    const answer = await fetch(`http://${this.#nodeOf(id).status}/status`)
    return (await answer.json()) as StatusView
  }

  #nodeOf(id: string) {
    const found = this.harness.cluster.file.nodes.find((node) => node.id === id)
    if (found === undefined) throw new Error(`There is no ${id}.`)
    return found
  }
}

/** Returns the tree size, which is the second line of a checkpoint. NaN for any other text. */
const sizeOf = (checkpoint: string) => Number(checkpoint.split('\n')[1])
