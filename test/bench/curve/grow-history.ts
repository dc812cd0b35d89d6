/**
 * Extends the history of a stopped example cluster of one node, with less work than through Raft. The entries are
 * applied to the node's own stores, and a snapshot then takes the place of their log. All signatures are real.
 */
import path from 'node:path'
import { pushAll } from '../../../src/base/lists.js'
import { composePropose, sign } from '../../../src/client/api/index.js'
import { readGenesis } from '../../../src/server/node/membership/identity.js'
import { recoverNode } from '../../../src/server/node/recovery/recover-node.js'
import type { Machine } from '../../../src/domain/queries/index.js'
import { logIndex, term } from '../../../src/core/raft/index.js'
import { payloadType, signBody, type Signer } from '../../../src/core/signing/index.js'
import { readKeyFile } from '../../../src/core/signing/key-file.js'
import type { Command } from '../../../src/core/state-machine/index.js'
import { openStores, type AuditLeaf, type StoreWrite } from '../../../src/server/storage/index.js'
import type { BenchPeople } from '../bench-cluster.js'
import { freshPath, withdrawal } from '../messages.js'
import { readPeople } from '../people.js'
import { nextChangeId } from '../../../cluster/testing/harness/change-ids.js'

const changesPerTick = 200
const ticksPerWrite = 5

/** `isEnough` is asked with the number of entries after each write. */
export async function growHistory(
  directory: string,
  isEnough: (entries: number) => boolean,
): Promise<void> {
  const { genesis, clusterId } = await readGenesis(path.join(directory, 'genesis.json'))
  const [node] = genesis.nodes
  if (node === undefined) throw new Error('the cluster has no node')
  const folder = path.join(directory, 'nodes', node.id)
  const people = await readPeople(directory, clusterId)
  const stamper = { node: node.id, signer: await readKeyFile(path.join(folder, 'node.key.pem')) }
  const { recovered, ...stores } = await openStores({
    directory: path.join(folder, 'data'),
    identity: { clusterId, nodeId: node.id, incarnation: node.incarnation },
  })
  const { stateStore, auditLog, logStore, snapshots: snapshotStore } = stores
  const parts = { genesis, clusterId, ...stores, recovered, snapshotStore }
  const { machine, raft } = await recoverNode(parts)
  const point = { index: raft.applied, term: term(raft.hardState.term + 1), digest: '' }
  do {
    const writes = new Map<string, StoreWrite>()
    const leaves: AuditLeaf[] = []
    for (const command of commands(machine, people, stamper)) {
      point.index = logIndex(point.index + 1)
      const applied = machine.apply({ index: point.index, term: point.term, command }, () => true)
      if (applied.result?.kind === 'refused') throw new Error(applied.result.refusal.message)
      for (const write of applied.writes) writes.set(write.key, write)
      pushAll(leaves, applied.leaves)
      point.digest = applied.digest
    }
    const derived = machine.unsaved()
    await Promise.all([
      auditLog.append(leaves),
      stateStore.write([...writes.values(), ...derived.writes], point),
    ])
    derived.saved()
  } while (!isEnough(point.index))
  await auditLog.durable(auditLog.size)
  const install = { ...raft.snapshot, index: point.index, term: point.term }
  const head = { ...install, clusterId, chain: point.digest, stateDigest: point.digest }
  await snapshotStore.save(head, stateStore.readAll())
  await stateStore.settle(point.index)
  const hardState = { term: point.term, votedFor: null, commit: point.index }
  await logStore.write({ install, hardState, purgeTo: null, truncateAfter: null, entries: [] })
  await snapshotStore.removeBelow(point.index)
  for (const store of Object.values(stores)) await store.close()
}

/** Messages expire at the next tick, so that the state forgets them as it would over years. */
function* commands(
  machine: Machine,
  people: BenchPeople,
  { node, signer }: { readonly node: string; readonly signer: Signer },
): Generator<Command> {
  const { clusterId, signers } = people
  for (let tick = 0; tick < ticksPerWrite; tick += 1) {
    const ms = Math.max(Date.now(), machine.logTime + 1)
    const lastIndex = machine.status().appliedIndex
    const body = { v: 1, clusterId, node, keyId: signer.keyId, notAfter: ms, ms, lastIndex }
    yield { kind: 'tick', stamps: [signBody(payloadType('stamp'), body, signer)] }
    const notAfter = machine.logTime
    for (let change = 0; change < changesPerTick; change += 1) {
      const target = freshPath()
      const composed = composePropose({
        changeId: nextChangeId(),
        clusterId,
        person: 'alice',
        keyId: signers.alice.keyId,
        notAfter,
        title: `Set ${target}`,
        ops: [{ action: 'put', path: target, value: 1 }],
        base: [{ path: target, modRevision: 0 }],
      })
      const made = { changeId: composed.body.changeId, contentDigest: composed.digest }
      yield { kind: 'submit', ...sign(composed, signers.alice) }
      yield { kind: 'submit', ...withdrawal(people, made, notAfter) }
    }
  }
}
