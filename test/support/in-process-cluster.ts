/** A cluster in one process: real Raft cores and state machines, with stores and network in memory. */
import { timeSlices } from '../../src/base/time-slices.js'
import { analysesWith } from '../../src/server/node/analysis/analyses.js'
import { assess } from '../../src/domain/risk/index.js'
import { pino, type Logger } from 'pino'
import type { Genesis, GenesisNode, PersonKey } from '../../src/core/approval/index.js'
import { featureLevelMax, decodeGenesis } from '../../src/core/approval/index.js'
import {
  analyserId,
  detectorOf,
  exampleGenesisPlan,
  examplePeople,
  makeGenesis,
  withAnalyser,
  withDetectors,
  type GenesisPlan,
} from '../../src/tasks/provisioning/genesis.js'
import { genesisKey } from '../../src/tasks/provisioning/cluster-folder.js'
import {
  composeDecision,
  composePropose,
  sign,
  type SignedMessage,
} from '../../src/client/api/index.js'
import { ServingNode } from '../../src/server/node/cluster-node.js'
import type { AuditKeys } from '../../src/server/node/membership/identity.js'
import type { Clock } from '../../src/server/node/ports/index.js'
import { recoverNode } from '../../src/server/node/recovery/recover-node.js'
import type { Machine } from '../../src/domain/queries/machine.js'
import { membersOf, Raft } from '../../src/core/raft/index.js'
import {
  encodeCanonical,
  sha256Hex,
  toBase64,
  verifyStrict,
  type Json,
  type Signer,
} from '../../src/core/signing/index.js'
import { generateSigner } from '../../src/core/signing/key-file.js'
import type { LogStore } from '../../src/server/storage/index.js'
import {
  MemoryAuditLogDisk,
  MemoryLogDisk,
  MemorySignedTreeDisk,
  MemorySnapshotDisk,
  MemoryStateDisk,
} from './memory-stores.js'
import { MemoryNetwork } from './memory-network.js'
import { steadyClock } from './steady-clock.js'
import { nextChangeId } from '../../cluster/testing/harness/change-ids.js'

export type PersonId = 'alice' | 'bob' | 'carol' | 'agent'

const mebibyte = 1024 * 1024

/** The stores of a node, which survive its restart. */
export interface Disk {
  readonly log: MemoryLogDisk
  readonly state: MemoryStateDisk
  readonly snapshots: MemorySnapshotDisk
  readonly audit: MemoryAuditLogDisk
  readonly signedTrees: MemorySignedTreeDisk
}

export interface InProcessOptions {
  readonly nodes?: number
  readonly clock?: Clock
  readonly admitForged?: boolean
  readonly watchersMax?: number
  /** The number of applied entries between snapshots. By default none is saved. */
  readonly snapshotEntries?: number
  /** Entries kept behind a snapshot. */
  readonly keptEntries?: number
  /** Overrides for the example's genesis. */
  readonly founding?: Partial<GenesisPlan> & { readonly featureLevel?: number }
  /** Makes the nodes write risk reports. With `unregistered` their keys are not in genesis. */
  readonly analyses?: boolean | 'unregistered'
  /** Each node has the key of a detector. */
  readonly detectors?: boolean
  /** Gives the nodes their audit keys. They then certify the audit log, which adds entries of their own. */
  readonly certifies?: boolean
  /** Nodes that start without audit keys despite `certifies`. The set is read at each start. */
  readonly keyless?: ReadonlySet<string>
  /** Modifies a node's state machine, to act like a faulty build. */
  readonly patch?: (id: string, machine: Machine) => void
  /** The logger of all nodes. By default they are silent. */
  readonly log?: Logger
  /** Wraps a node's log store, to inject faults. */
  readonly logStore?: (id: string, store: LogStore) => LogStore
}

export class InProcessCluster {
  readonly genesis: Genesis
  readonly clusterId: string
  readonly people: Readonly<Record<PersonId, Signer>>
  readonly clock: Clock
  readonly network = new MemoryNetwork()
  readonly running = new Map<string, ServingNode>()
  /** The latest state machine of each node that was ever started. */
  readonly machines = new Map<string, Machine>()
  readonly failures = new Map<string, unknown>()
  readonly #options: InProcessOptions
  readonly #nodeKeys = new Map<string, Signer>()
  readonly #auditKeys = new Map<string, AuditKeys>()
  readonly analyserKeys = new Map<string, Signer>()
  readonly detectorKeys = new Map<string, Signer>()
  readonly #removed = new Set<string>()
  readonly #disks = new Map<string, Disk>()

  constructor(options: InProcessOptions = {}) {
    this.#options = options
    this.clock = options.clock ?? steadyClock()
    const signers = Object.fromEntries(examplePeople.map(({ id }) => [id, generateSigner()]))
    this.people = signers as Record<PersonId, Signer>
    const nodes = Array.from({ length: options.nodes ?? 3 }, (_, at) => this.newNode(at + 1))
    const keys = examplePeople.map(({ id, uses }) => ({
      keyId: this.people[id as PersonId].keyId,
      person: id,
      algorithm: 'ed25519' as const,
      publicKey: toBase64(this.people[id as PersonId].publicKeySpki),
      uses,
      status: 'active' as const,
    }))
    const { analyses = false } = options
    const analysers = analyses === false ? [] : nodes.map(({ id }) => this.#newAnalyser(id))
    const detectors = options.detectors === true ? nodes.map(({ id }) => this.#newDetector(id)) : []
    const founding = withDetectors(
      withAnalyser(
        { ...exampleGenesisPlan(keys), ...options.founding },
        analyses === true ? analysers : [],
      ),
      detectors,
    )
    const { featureLevel = featureLevelMax } = options.founding ?? {}
    const made = { ...makeGenesis(founding, nodes, this.clock.wallMs()), featureLevel }
    const decoded = decodeGenesis(encodeCanonical(made as unknown as Json))
    if (decoded.kind === 'refused') throw new Error(decoded.refusal.message)
    this.genesis = decoded.genesis
    this.clusterId = decoded.clusterId
  }

  get ids(): readonly string[] {
    return this.genesis.nodes.map(({ id }) => id)
  }

  async startAll(): Promise<void> {
    for (const id of this.ids) await this.start(id)
  }

  async start(id: string): Promise<ServingNode> {
    const disk = this.disk(id)
    const { genesis, clusterId } = this
    const snapshotStore = await disk.snapshots.open()
    const { logStore: plain, recovered } = disk.log.open()
    const wrap = this.#options.logStore ?? ((_id, store) => store)
    const logStore = wrap(id, plain)
    const stateStore = disk.state.open()
    const auditLog = disk.audit.open()
    const signedTrees = await disk.signedTrees.open()
    const { machine, raft, configuration, appliedBefore } = await recoverNode({
      genesis,
      clusterId,
      logStore,
      recovered,
      stateStore,
      auditLog,
      snapshotStore,
    })
    this.machines.set(id, machine)
    this.#options.patch?.(id, machine)
    const ticks = { tickMs: 5, heartbeatTicks: 5, electionTicksMin: 20, electionTicksMax: 40 }
    const nodeKey = this.#nodeKeys.get(id)
    if (nodeKey === undefined) throw new Error(`${id} was not founded`)
    const node = new ServingNode({
      identity: { nodeId: id, clusterId, incarnation: '00'.repeat(16) },
      version: 'test',
      assess: (subject) => Promise.resolve(assess(subject, analysesWith([]), 'test')),
      clientAddress: `${id}:7200`,
      raft: new Raft({
        id,
        ...raft,
        ...ticks,
        refusalTicksMax: 4,
        limits: {
          appendBytesMax: mebibyte,
          inflightMessagesMax: 256,
          inflightBytesMax: 8 * mebibyte,
          uncommittedBytesMax: 64 * mebibyte,
          applyingBytesMax: 16 * mebibyte,
          keptEntries: this.#options.keptEntries ?? 1000,
          pinTicksMax: 6000,
          pinnedBytesMax: 64 * mebibyte,
        },
        random: Math.random,
        trace: false,
      }),
      machine,
      verify: verifyStrict,
      logStore,
      stateStore,
      auditLog,
      signedTrees,
      snapshotStore,
      snapshots: {
        snapshotEntries: this.#options.snapshotEntries ?? Number.MAX_SAFE_INTEGER,
        snapshotBytes: Number.MAX_SAFE_INTEGER,
      },
      committed: configuration,
      appliedBefore,
      peers: this.network.peers(id, clusterId),
      known: genesis.nodes,
      addresses: {},
      wasRemoved: this.#removed.has(id),
      keepRemoved: () => this.#removed.add(id),
      clock: this.clock,
      defer: setImmediate,
      timeSlices,
      log:
        this.#options.log ??
        pino({ level: process.env['TEST_LOG'] ?? 'silent', base: { node: id } }),
      nodeKey,
      auditKeys: this.#auditKeysOf(id),
      analyserKey: this.analyserKeys.get(id) ?? null,
      ticks,
      limits: { commandsInFlightMax: 1000, watchersMax: this.#options.watchersMax ?? 10 },
      admitForged: this.#options.admitForged ?? false,
      configuration: {},
      failed: (thrown) => this.failures.set(id, thrown),
    })
    this.running.set(id, node)
    await node.start()
    return node
  }

  #auditKeysOf(id: string): AuditKeys | null {
    const { certifies, keyless } = this.#options
    return (certifies === true && !keyless?.has(id) && this.#auditKeys.get(id)) || null
  }

  disk(id: string): Disk {
    let disk = this.#disks.get(id)
    if (disk === undefined) {
      const snapshots = new MemorySnapshotDisk(this.clusterId)
      const log = new MemoryLogDisk(this.clusterId, snapshots)
      disk = {
        log,
        state: new MemoryStateDisk(),
        snapshots,
        audit: new MemoryAuditLogDisk(),
        signedTrees: new MemorySignedTreeDisk(),
      }
      this.#disks.set(id, disk)
    }
    return disk
  }

  /** Stops a node as SIGKILL would: without a handover, and its peers find the port closed. */
  async kill(id: string): Promise<void> {
    const node = this.running.get(id)
    this.running.delete(id)
    this.network.cut(id)
    await node?.stop()
  }

  async stopAll(): Promise<void> {
    for (const id of [...this.running.keys()]) await this.kill(id)
  }

  node(id: string): ServingNode {
    const node = this.running.get(id)
    if (node === undefined) throw new Error(`${id} does not run`)
    return node
  }

  /** Waits for a ready leader that all running nodes follow, apart from `except`. */
  async leader(except?: string): Promise<ServingNode> {
    let found: ServingNode | undefined
    await until(() => {
      const nodes = [...this.running]
        .filter(([id, node]) => id !== except && this.#takesPart(id, node))
        .map(([, node]) => node)
      found = nodes.find((node) => node.status().raft.role === 'leader' && node.status().ready)
      const leader = found?.status().nodeId
      return leader !== undefined && nodes.every((node) => node.status().raft.leader === leader)
    })
    if (found === undefined) throw new Error('no leader')
    return found
  }

  /** Checks that a node is a member and not isolated. */
  #takesPart(id: string, node: ServingNode): boolean {
    const { raft, removed } = node.status()
    const isMember = membersOf(raft.configuration).includes(id)
    return isMember && !removed && !this.network.isIsolated(id)
  }

  propose(person: PersonId, path: string, value: Json, modRevision = 0): Proposal {
    const signer = this.people[person]
    const composed = composePropose({
      changeId: nextChangeId(),
      clusterId: this.clusterId,
      person,
      keyId: signer.keyId,
      title: `Set ${path}`,
      ops: [{ action: 'put', path, value }],
      base: [{ path, modRevision }],
    })
    return { changeId: composed.body.changeId, message: sign(composed, signer) }
  }

  /** Has alice propose these values (null deletes), and bob and carol approve them. */
  async govern(changes: Readonly<Record<string, Json | null>>, notBefore?: number): Promise<void> {
    const leader = await this.leader()
    const signer = this.people.alice
    const base = await Promise.all(
      Object.keys(changes).map(async (path) => {
        const { value: entry } = await leader.read('linearizable', (reads) => reads.get(path))
        return { path, modRevision: entry?.modRevision ?? 0 }
      }),
    )
    const composed = composePropose({
      changeId: nextChangeId(),
      clusterId: this.clusterId,
      person: 'alice',
      keyId: signer.keyId,
      title: 'Change the nodes',
      ops: Object.entries(changes).map(([path, value]) =>
        value === null ? { action: 'delete', path } : { action: 'put', path, value },
      ),
      base,
      ...(notBefore === undefined ? {} : { notBefore }),
    })
    const results = [await leader.submit(command(sign(composed, signer)))]
    for (const person of ['bob', 'carol'] as const) {
      const message = await this.approve(person, composed.body.changeId, leader)
      results.push(await leader.submit(command(message)))
    }
    const last = results.at(-1)
    if (last?.kind !== 'accepted') throw new Error(JSON.stringify(results))
  }

  /** Signs an approval of the change as this node shows it. */
  async approve(person: PersonId, changeId: string, node: ServingNode): Promise<SignedMessage> {
    const signer = this.people[person]
    const { value: change } = await node.read('linearizable', (reads) =>
      reads.change(changeId, person),
    )
    if (change === undefined) throw new Error(`no change ${changeId}`)
    const { clusterId } = this
    const { keyId } = signer
    return sign(composeDecision({ clusterId, person, keyId, decision: 'approve', change }), signer)
  }

  #newDetector(node: string): { readonly node: string; readonly key: PersonKey } {
    const signer = generateSigner()
    this.detectorKeys.set(node, signer)
    return { node, key: genesisKey(detectorOf(node), signer, ['detect']) }
  }

  #newAnalyser(id: string): PersonKey {
    const signer = generateSigner()
    this.analyserKeys.set(id, signer)
    return genesisKey(analyserId, signer, ['analyse'])
  }

  /** Generates the keys of a new node and returns its document. */
  newNode(number: number, role: 'voter' | 'learner' = 'voter'): GenesisNode {
    const id = `node-${number}`
    const nodeKey = generateSigner()
    this.#nodeKeys.set(id, nodeKey)
    const auditKeys = { log: generateSigner(), cosigner: generateSigner() }
    this.#auditKeys.set(id, auditKeys)
    return {
      id,
      owner: 'test',
      address: `${id}:7100`,
      role,
      incarnation: sha256Hex(Buffer.from(id)).slice(0, 32),
      nodeKey: toBase64(nodeKey.publicKeySpki),
      logKey: toBase64(auditKeys.log.publicKeySpki),
      cosignerKey: toBase64(auditKeys.cosigner.publicKeySpki),
    }
  }
}

export interface Proposal {
  readonly changeId: string
  readonly message: SignedMessage
}

export function command(message: SignedMessage): {
  readonly kind: 'submit'
  readonly envelope: SignedMessage['envelope']
  readonly detached: readonly Uint8Array[]
} {
  return { kind: 'submit', envelope: message.envelope, detached: message.detached }
}

/** Polls until the condition holds. Only the test's time limit ends the wait otherwise. */
export async function until(holds: () => boolean): Promise<void> {
  while (!holds()) await new Promise((next) => setTimeout(next, 2))
}
