/**
 * Gives the nodes of a new example cluster a long history, much faster than through Raft. One state machine applies the
 * history in memory, and each node starts from its snapshot. All signatures are real.
 */
import { cp, rm } from 'node:fs/promises'
import path from 'node:path'
import { nextChangeId } from '../../cluster/testing/harness/change-ids.js'
import {
  composePropose,
  sign,
  type ProposeInput,
  type SignedMessage,
} from '../../src/client/api/index.js'
import type { Genesis } from '../../src/core/approval/index.js'
import { logIndex, term } from '../../src/core/raft/index.js'
import { payloadType, signBody, type Signer } from '../../src/core/signing/index.js'
import { readKeyFile } from '../../src/core/signing/key-file.js'
import type { Command } from '../../src/core/state-machine/index.js'
import { createMachine } from '../../src/domain/queries/machine.js'
import { readGenesis } from '../../src/server/node/membership/identity.js'
import { genesisSnapshotOf, recoverNode } from '../../src/server/node/recovery/recover-node.js'
import { initialiseDataDirectory, openStores } from '../../src/server/storage/index.js'
import { dataFiles } from '../../src/server/storage/keys.js'
import type { BenchPeople } from './bench-cluster.js'
import { approval, rulesDigestOf, withdrawal } from './messages.js'
import { readPeople } from './people.js'

type Machine = ReturnType<typeof createMachine>

/** It needs much memory, so it belongs in a process of its own. */
export class HistoryWriter {
  readonly people: BenchPeople
  readonly genesis: Genesis
  readonly #directory: string
  readonly #stampers: ReadonlyMap<string, Signer>
  readonly #machine: Machine
  readonly #leaves: ReturnType<Machine['genesisLeaves']>[number][]
  #index = 0
  #stateDigest = ''

  private constructor(
    directory: string,
    genesis: Genesis,
    people: BenchPeople,
    stampers: ReadonlyMap<string, Signer>,
  ) {
    this.people = people
    this.#directory = directory
    this.genesis = genesis
    this.#stampers = stampers
    this.#machine = createMachine(genesis, people.clusterId)
    this.#leaves = [...this.#machine.genesisLeaves()]
  }

  static async open(directory: string): Promise<HistoryWriter> {
    const { genesis, clusterId } = await readGenesis(path.join(directory, 'genesis.json'))
    const stampers = new Map<string, Signer>()
    for (const { id } of genesis.nodes.slice(0, Math.floor(genesis.nodes.length / 2) + 1)) {
      stampers.set(id, await readKeyFile(path.join(directory, 'nodes', id, 'node.key.pem')))
    }
    return new HistoryWriter(directory, genesis, await readPeople(directory, clusterId), stampers)
  }

  get logTime(): number {
    return this.#machine.logTime
  }

  /** Messages expire at the next tick, so that the state forgets them as it would over months. */
  tick(atMs = Date.now()): void {
    const ms = Math.max(atMs, this.logTime + 1)
    const head = { v: 1, clusterId: this.people.clusterId, notAfter: ms, ms }
    const stamps = [...this.#stampers].map(([node, signer]) => {
      const body = { ...head, node, keyId: signer.keyId, lastIndex: this.#index }
      return signBody(payloadType('stamp'), body, signer)
    })
    this.#apply({ kind: 'tick', stamps })
  }

  change(ops: ProposeInput['ops'], end: 'active' | 'withdrawn' | 'open' = 'active'): void {
    const { people, logTime: notAfter } = this
    // A person may have only 100 open changes, and Alice needs hers for the measurements.
    const author = end === 'open' ? 'carol' : 'alice'
    const signer = people.signers[author]
    const composed = composePropose({
      changeId: nextChangeId(),
      clusterId: people.clusterId,
      person: author,
      keyId: signer.keyId,
      notAfter,
      title: `Set ${ops[0]?.path ?? ''}`,
      ops,
      base: ops.map(({ path }) => ({
        path,
        modRevision: this.#machine.reads.get(path, 'tree')?.modRevision ?? 0,
      })),
    })
    const made = { changeId: composed.body.changeId, contentDigest: composed.digest }
    this.#submit(sign(composed, signer))
    if (end === 'withdrawn') this.#submit(withdrawal(people, made, notAfter))
    if (end !== 'active') return
    const rules = rulesDigestOf(this.#machine.reads.change(made.changeId)?.rules ?? [])
    for (const person of ['bob', 'carol'] as const) {
      this.#submit(approval(people, person, made, rules, notAfter))
    }
  }

  /** Replaces the data directory of each node. */
  async save(): Promise<void> {
    const { genesis } = this
    const { clusterId } = this.people
    const snapshot = {
      index: logIndex(this.#index),
      term: term(1),
      configurationIndex: logIndex(0),
      configuration: genesisSnapshotOf(genesis).configuration,
    }
    const state = {
      snapshot,
      stateDigest: this.#stateDigest,
      records: [...this.#machine.records()],
    }
    let first: string | null = null
    for (const { id: nodeId, incarnation } of genesis.nodes) {
      const data = path.join(this.#directory, 'nodes', nodeId, 'data')
      const identity = { clusterId, nodeId, incarnation }
      await rm(data, { recursive: true })
      const epoch = { ...state, leaves: first === null ? this.#leaves : [] }
      await initialiseDataDirectory({ ...identity, directory: data, epoch })
      if (first !== null) {
        // The state and the audit log do not contain the node's id, so they can be copied.
        for (const part of [dataFiles.state, dataFiles.auditLog]) {
          await rm(path.join(data, part), { recursive: true, force: true })
          await cp(path.join(first, part), path.join(data, part), { recursive: true })
        }
        continue
      }
      const { snapshots, recovered, ...stores } = await openStores({ directory: data, identity })
      await recoverNode({ genesis, clusterId, ...stores, recovered, snapshotStore: snapshots })
      for (const store of [snapshots, ...Object.values(stores)]) await store.close()
      first = data
    }
  }

  #submit(message: SignedMessage): void {
    this.#apply({ kind: 'submit', ...message })
  }

  #apply(command: Command): void {
    this.#index += 1
    const applied = this.#machine.apply({ index: this.#index, term: 1, command }, () => true)
    if (applied.result?.kind === 'refused') throw new Error(applied.result.refusal.message)
    this.#leaves.push(...applied.leaves)
    this.#stateDigest = applied.digest
  }
}
