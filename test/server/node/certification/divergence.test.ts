// @integration
/** A node that makes another state of the same entries: it is named, ends, and leaves evidence. */
import t from 'tap'
import { decodeLeaf } from '../../../../src/core/audit/index.js'
import {
  checkDivergence,
  looksLikeDivergence,
  type DivergenceReport,
} from '../../../../src/tasks/verify-log/verify-file.js'
import { trustInGenesis } from '../../../../src/tasks/verify-log/index.js'
import { MultisetDigest, recordHash } from '../../../../src/core/state-machine/index.js'
import { Diverged, type Divergence } from '../../../../src/server/node/certification/divergence.js'
import { encodeCanonical, fromBase64, type Json } from '../../../../src/core/signing/index.js'
import { command, InProcessCluster, until } from '../../../support/in-process-cluster.js'
import { allAgree, write } from '../engine/write-changes.js'

/** Those of `wrong` do not take what bob has signed when they apply it. */
function clusterWith(wrong: ReadonlySet<string>, nodes: number): InProcessCluster {
  const isOfBob = (key: Uint8Array): boolean =>
    Buffer.from(cluster.people.bob.publicKeySpki).subarray(-32).equals(key.subarray(-32))
  const cluster: InProcessCluster = new InProcessCluster({
    nodes,
    certifies: true,
    patch: (id, machine) => {
      const apply = machine.apply.bind(machine)
      machine.apply = (committed, verify) =>
        apply(committed, (key, message, signature) =>
          wrong.has(id) && key instanceof Uint8Array && isOfBob(key)
            ? false
            : verify(key, message, signature),
        )
    },
  })
  return cluster
}

for (const role of ['follower', 'leader'] as const) {
  await t.test(`a ${role} that the others outvote ends, and they go on`, async (t) => {
    const wrong = new Set<string>()
    const cluster = clusterWith(wrong, 3)
    await cluster.startAll()
    t.teardown(() => cluster.stopAll())
    await write(cluster, 0, 1)
    const leader = await cluster.leader()
    const id =
      role === 'leader'
        ? leader.status().nodeId
        : (cluster.ids.find((each) => each !== leader.status().nodeId) ?? '')
    const node = cluster.node(id)
    await until(() => isCertified(cluster))
    const sound = node.status().audit?.size ?? 0
    wrong.add(id)
    // A leader that is wrong answers from its state until the next checkpoint.
    await write(cluster, 1, 2).catch(() => undefined)
    await until(() => cluster.failures.has(id))
    t.notOk(node.status().ready)
    await t.rejects(
      node.read('local', () => null),
      { code: 'NODE_STOPPING' },
    )
    t.match(node.status().audit?.differing, [{ node: id }])
    const failure = cluster.failures.get(id)
    await cluster.kill(id)
    await write(cluster, 10, 2)
    await until(() => isCertified(cluster))
    t.same([...cluster.failures.keys()], [id], 'nobody else ends')

    if (!(failure instanceof Diverged)) throw new Error('another failure', { cause: failure })
    const { divergence } = failure
    const { leaf, own } = divergence
    // A follower whose tree is shorter has nothing of that size to sign.
    const verdict = role === 'leader' || own !== null ? 'valid' : 'undecided'
    t.match(verdictFor(cluster, divergence), {
      verdict,
      node: id,
      findings: [{ verdict: 'valid' }, {}],
    })
    t.match(divergence.nodes, 'countersign.nodes.v1')
    t.equal(verdictFor(cluster, { ...divergence, nodes: null }).verdict, verdict, 'as 0.6 wrote it')
    const swapped = { ...divergence, own: divergence.cluster }
    t.equal(
      verdictFor(cluster, swapped).verdict,
      'invalid',
      'a signature of others convicts nobody',
    )
    const single = { ...divergence, cluster: own ?? '' }
    if (own !== null) t.not(verdictFor(cluster, single).verdict, 'valid', 'one node is no majority')
    t.ok(leaf !== null && leaf.index >= sound, 'the first leaf that differs')
    t.not(leaf?.own, leaf?.cluster)
    const right = decodeLeaf(fromBase64(leaf?.cluster ?? '') ?? new Uint8Array())
    t.match(right, { kind: 'ok', value: { type: 'decided', actor: 'bob' } })
  })
}

await t.test('a wrong leader ends also when the others have signed past its tree', async (t) => {
  const wrong = new Set<string>()
  const cluster = clusterWith(wrong, 3)
  await cluster.startAll()
  t.teardown(() => cluster.stopAll())
  const leader = await cluster.leader()
  const id = leader.status().nodeId
  const other = cluster.ids.find((each) => each !== id) ?? ''
  await until(() => isCertified(cluster))
  wrong.add(id)
  const { changeId, message } = cluster.propose('alice', '/prod/limit', 1)
  await leader.submit(command(message))
  for (const person of ['bob', 'carol'] as const) {
    await leader.submit(command(await cluster.approve(person, changeId, leader)))
  }
  await until(() => cluster.machines.get(other)?.reads.change(changeId)?.state === 'ACTIVE')
  await cluster.node(other).receipt(changeId, { level: 'certified', consistency: 'local' })
  await until(() => cluster.failures.has(id))
  t.ok(cluster.failures.get(id) instanceof Diverged)
  t.same([...cluster.failures.keys()], [id])
})

await t.test('without a majority both say so, and nobody ends', async (t) => {
  const wrong = new Set<string>()
  const cluster = clusterWith(wrong, 2)
  await cluster.startAll()
  t.teardown(() => cluster.stopAll())
  const leader = (await cluster.leader()).status().nodeId
  const follower = cluster.ids.find((id) => id !== leader) ?? ''
  await until(() => isCertified(cluster))
  wrong.add(follower)
  const named = (id: string) => cluster.node(id).status().audit?.differing[0]?.node
  // Its tree is shorter: it comes to the size of a round only with the next changes.
  for (let at = 0; named(leader) !== follower || named(follower) !== leader; at += 1) {
    await write(cluster, at, 1)
  }
  t.same([...cluster.failures], [])
})

await t.test(
  'a state that was altered at rest is made anew, also if its digest fits',
  async (t) => {
    const cluster = clusterWith(new Set(), 3)
    await cluster.startAll()
    t.teardown(() => cluster.stopAll())
    await write(cluster, 5, 1)
    await until(() => allAgree(cluster))
    const leader = (await cluster.leader()).status().nodeId
    const id = cluster.ids.find((each) => each !== leader) ?? ''
    await cluster.kill(id)
    const { state } = cluster.disk(id)
    const key = 'entry//prod/key-5'
    const text = Buffer.from(state.records.get(key) ?? []).toString()
    state.records.set(key, Buffer.from(text.replace('"value":5', '"value":6')))
    const digest = new MultisetDigest()
    for (const [each, value] of state.records) digest.add(recordHash(each, value))
    if (state.applied === null) throw new Error('nothing was applied')
    t.not(digest.hex(), state.applied.digest)
    state.applied = { ...state.applied, digest: digest.hex() }
    const node = await cluster.start(id)
    await until(() => node.status().ready && allAgree(cluster))
    const { value } = await node.read('local', (reads) => reads.get('/prod/key-5'))
    t.match(value, { content: { kind: 'value', value: 5 } })
    t.same([...cluster.failures], [])
  },
)

/** Every leaf but those of checkpoints is certified, on every node. */
function isCertified(cluster: InProcessCluster): boolean {
  const audits = [...cluster.running.values()].map((node) => node.status().audit)
  return audits.every((audit) => audit?.certified?.size === audit!.size - 1)
}

/** As anybody who has the file and genesis. */
function verdictFor({ genesis }: InProcessCluster, divergence: Divergence): DivergenceReport {
  const file = Buffer.from(JSON.stringify(divergence, null, 2))
  t.ok(looksLikeDivergence(file))
  const bytes = encodeCanonical(genesis as unknown as Json)
  return checkDivergence(file, bytes, trustInGenesis(bytes))
}
