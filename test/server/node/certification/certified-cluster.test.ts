// @integration
/** Nodes in one process certify their audit log, and the tests verify it as an outsider would. */
import t from 'tap'
import {
  checkCheckpoint,
  parseCheckpoint,
  parseTrustPolicy,
  type CheckpointReport,
} from '../../../../src/core/audit/index.js'
import type { GenesisNode } from '../../../../src/core/approval/index.js'
import type { ServingNode } from '../../../../src/server/node/cluster-node.js'
import {
  decodePublicKey,
  encodeVerifierKey,
  noteKeyTypes,
  parseNote,
  verifierKey,
  type Json,
} from '../../../../src/core/signing/index.js'
import { checkReceiptFile, decodeReceiptFile } from '../../../../src/core/audit/receipt/index.js'
import { command, InProcessCluster, until } from '../../../support/in-process-cluster.js'
import { write } from '../engine/write-changes.js'

await t.test('what is applied is certified, also after the leader is gone', async (t) => {
  const cluster = new InProcessCluster({ certifies: true })
  await cluster.startAll()
  t.teardown(() => cluster.stopAll())
  const leader = await cluster.leader()
  await until(() => isCertified(cluster))
  const first = certifiedSize(leader)
  await write(cluster, 0, 3)
  await until(() => isCertified(cluster))
  const second = certifiedSize(leader)
  t.ok(second > first, `${first}, then ${second} leaves`)
  for (const node of cluster.running.values()) {
    t.equal(verdictFor(cluster, node, cluster.genesis.nodes, 2).verdict, 'valid')
  }

  await cluster.kill(leader.status().nodeId)
  const next = await cluster.leader()
  await write(cluster, 3, 2)
  await until(() => isCertified(cluster))
  t.ok(certifiedSize(next) > second)
  t.equal(verdictFor(cluster, next, cluster.genesis.nodes, 2).verdict, 'valid')
  t.same([...cluster.failures], [])
})

await t.test('readers share a receipt until the state moves on', async (t) => {
  const cluster = new InProcessCluster({ certifies: true })
  await cluster.startAll()
  t.teardown(() => cluster.stopAll())
  const leader = await cluster.leader()
  const { changeId, message } = cluster.propose('alice', '/prod/limit', 1)
  await leader.submit(command(message))
  for (const person of ['bob', 'carol'] as const) {
    await leader.submit(command(await cluster.approve(person, changeId, leader)))
  }
  const ask = () => leader.receipt(changeId, { level: 'certified', consistency: 'linearizable' })
  await until(() => isCertified(cluster))
  // A Tick may come between two of them.
  const files = [await ask(), await ask(), await ask(), await ask(), await ask()]
  t.ok(new Set(files).size < files.length)
  await write(cluster, 0, 1)
  t.not(Buffer.compare(await ask(), files[4]!), 0)
})

await t.test('each node gives a receipt while no checkpoint gets into the log', async (t) => {
  let takesCheckpoints = true
  const cluster = new InProcessCluster({
    certifies: true,
    patch: (_id, machine) => {
      const apply = machine.apply.bind(machine)
      machine.apply = (entry, verify) =>
        entry.command.kind === 'checkpoint' && !takesCheckpoints
          ? machine.skip(entry.index, entry.term)
          : apply(entry, verify)
    },
  })
  await cluster.startAll()
  t.teardown(() => cluster.stopAll())
  const leader = await cluster.leader()
  await until(() => isCertified(cluster))
  const before = certifiedSize(leader)
  takesCheckpoints = false
  const { changeId, message } = cluster.propose('alice', '/prod/limit', 1)
  await leader.submit(command(message))
  for (const person of ['bob', 'carol'] as const) {
    await leader.submit(command(await cluster.approve(person, changeId, leader)))
  }
  const trust = { kind: 'genesis', clusterId: cluster.clusterId } as const
  for (const [id, node] of cluster.running) {
    await until(() => cluster.machines.get(id)?.reads.change(changeId)?.state === 'ACTIVE')
    const how = { level: 'certified', consistency: 'local' } as const
    const file = decodeReceiptFile(await node.receipt(changeId, how))
    if (file.kind === 'refused') throw new Error(file.why)
    t.match(checkReceiptFile(file.value, trust), { verdict: 'valid', level: 'certified' })
    t.equal(certifiedSize(node), before)
  }
  t.same([...cluster.failures], [])
})

await t.test('who reads the log of a follower gets the steps of an open change', async (t) => {
  const cluster = new InProcessCluster({ certifies: true })
  await cluster.startAll()
  t.teardown(() => cluster.stopAll())
  const leader = await cluster.leader()
  const follower = [...cluster.running.values()].find((node) => node !== leader)!
  await until(() => isCertified(cluster))
  await leader.submit(command(cluster.propose('alice', '/prod/limit', 1).message))
  const size = leader.status().audit!.size
  await until(() => follower.status().audit!.size >= size)
  await follower.audit.upToDate()
  await until(() => certifiedSize(follower) >= size)
  t.equal(verdictFor(cluster, follower, cluster.genesis.nodes, 2).verdict, 'valid')
})

await t.test('a restarted node cosigns on, and a cluster at rest certifies nothing', async (t) => {
  const cluster = new InProcessCluster({ certifies: true })
  await cluster.startAll()
  t.teardown(() => cluster.stopAll())
  await write(cluster, 0, 2)
  await until(() => isCertified(cluster))
  const { nodeId } = (await cluster.leader()).status()
  const [other = '', third = ''] = cluster.ids.filter((id) => id !== nodeId)
  await cluster.kill(other)
  await cluster.kill(third)
  // The two that are left need each other.
  const again = await cluster.start(other)
  await write(cluster, 2, 1)
  await until(() => isCertified(cluster))
  const { appliedIndex } = again.status().machine
  await new Promise((resolve) => setTimeout(resolve, 300))
  t.equal(again.status().machine.appliedIndex, appliedIndex)
  t.same([...cluster.failures], [])
})

await t.test('a leader without audit keys has the log certified by the others', async (t) => {
  const cluster = new InProcessCluster({ certifies: true, keyless: new Set(['node-1']) })
  await cluster.startAll()
  t.teardown(() => cluster.stopAll())
  await (await cluster.leader()).transferLeadership('node-1')
  const leader = await cluster.leader()
  t.equal(leader.status().nodeId, 'node-1')
  await write(cluster, 0, 2)
  await until(() => isCertified(cluster))
  for (const { id } of cluster.genesis.nodes) {
    const others = cluster.genesis.nodes.filter((node) => node.id !== id)
    // The verifier identifies the log by the key of a single node, as a witness may.
    const logs = cluster.genesis.nodes.filter((node) => node.id === id)
    const { findings } = verdictFor(cluster, leader, others, 1, logs)
    t.match(findings, [{ step: 'log', verdict: id === 'node-1' ? 'undecided' : 'valid' }, {}])
  }
  t.same([...cluster.failures], [])
})

await t.test('who knows only the nodes before a change can follow it', async (t) => {
  const cluster = new InProcessCluster({ certifies: true })
  await cluster.startAll()
  t.teardown(() => cluster.stopAll())
  const leader = await cluster.leader()
  const leaves = cluster.ids.find((id) => id !== leader.status().nodeId) ?? ''
  const comes = cluster.newNode(4)
  await cluster.start(comes.id)
  await until(() => certifiedSize(leader) > 0)
  const notes: string[] = []
  leader.onApplied(({ events }) => {
    for (const event of events) if (event.kind === 'certified') notes.push(event.note)
  })
  await cluster.govern({
    [`/sys/nodes/${leaves}`]: null,
    [`/sys/nodes/${comes.id}`]: comes as unknown as Json,
  })
  await until(() => cluster.node(leaves).status().removed)
  await cluster.kill(leaves)
  await until(() => isCertified(cluster))
  const founders = cluster.genesis.nodes
  for (const note of notes) t.equal(verifyNote(cluster, note, founders, 2).verdict, 'valid')
  const present = [...founders.filter(({ id }) => id !== leaves), comes]
  t.equal(verifyNote(cluster, notes.at(-1) ?? '', present, 2).verdict, 'valid')
  t.same([...cluster.failures], [])
})

/** Every leaf but those of checkpoints is certified, on every node. */
function isCertified(cluster: InProcessCluster): boolean {
  const audits = [...cluster.running.values()].map((node) => node.status().audit)
  const sizes = new Set(audits.map((audit) => audit?.certified?.size))
  return sizes.size === 1 && audits.every((audit) => audit?.certified?.size === audit!.size - 1)
}

function certifiedSize(node: ServingNode): number {
  return node.status().audit?.certified?.size ?? 0
}

function verdictFor(
  cluster: InProcessCluster,
  node: ServingNode,
  nodes: readonly GenesisNode[],
  quorum: number,
  logs = nodes,
): CheckpointReport {
  return verifyNote(cluster, node.audit.checkpoint() ?? '', nodes, quorum, logs)
}

/** By a trust policy of these nodes. */
function verifyNote(
  { genesis, clusterId }: InProcessCluster,
  text: string,
  nodes: readonly GenesisNode[],
  quorum: number,
  logs = nodes,
): CheckpointReport {
  const origin = `${genesis.name}/${clusterId}`
  const lines = [
    ...logs.map(({ logKey }) => `log ${keyText(origin, noteKeyTypes.ed25519, logKey)}`),
    ...nodes.map(({ id, cosignerKey }) => {
      const name = `${origin}/node/${id}`
      return `witness ${id} ${keyText(name, noteKeyTypes.cosignature, cosignerKey)}`
    }),
    `group nodes ${quorum} ${nodes.map(({ id }) => id).join(' ')}`,
    'quorum nodes',
  ]
  const policy = parseTrustPolicy(Buffer.from(`${lines.join('\n')}\n`))
  const note = parseNote(Buffer.from(text))
  const checkpoint = note.kind === 'ok' ? parseCheckpoint(note.value.text) : note
  if (policy.kind === 'refused') throw new Error(policy.why)
  if (note.kind === 'refused') throw new Error(note.why)
  if (checkpoint.kind === 'refused') throw new Error(checkpoint.why)
  return checkCheckpoint({ note: note.value, checkpoint: checkpoint.value }, policy.value)
}

function keyText(name: string, type: 0x01 | 0x04, spki: string): string {
  const decoded = decodePublicKey(spki)
  if (decoded.kind === 'refused') throw new Error('no key')
  return encodeVerifierKey(verifierKey(name, type, decoded.publicKey))
}
