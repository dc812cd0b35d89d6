/** A trust policy follows the nodes, and keeps demanding its witnesses. */
import assert from 'node:assert/strict'
import t from 'tap'
import { restoreName } from '../../../../src/core/approval/index.js'
import {
  checkCheckpoint,
  parseTrustPolicy,
  policyOfNodes,
  renderTrustPolicy,
  type TrustPolicy,
} from '../../../../src/core/audit/index.js'
import {
  checkReceipt,
  decodeNodesProof,
  encodeNodesProof,
  laterNodesProof,
  policyFor,
  type NodesProof,
  type Receipt,
  type ReceiptLevel,
} from '../../../../src/core/audit/receipt/index.js'
import { beginEpoch, planEpoch } from '../../../../src/core/state-machine/index.js'
import { verifyStrict } from '../../../../src/core/signing/index.js'
import { exampleCosigner, utf8, vkeyOf } from '../../../support/example-log.js'
import { factsOf, quorum } from '../../../support/state-machine/audit-harness.js'
import { json, minute, nodeAt } from '../../../support/state-machine/harness.js'
import { ReceiptHarness } from '../../../support/state-machine/receipt-harness.js'
import { ended, nodesOf, restored, signed } from '../../../support/state-machine/restores.js'

const witness = exampleCosigner(11)
const founding = ['node-1', 'node-2', 'node-3']

/** Replaces the founders one by one, with these nodes. */
function renewed([a, b, c]: readonly [string, string, string]): ReceiptHarness {
  const harness = new ReceiptHarness()
  harness.tick(minute)
  harness.witnessBy(witness.name, witness.signer)
  harness.replaceByChanges('node-1', a, ['node-2', 'node-3', a])
  harness.replaceByChanges('node-2', b, ['node-3', a, b])
  harness.replaceByChanges('node-3', c, [a, b, c])
  harness.majority = [c, b]
  return harness
}

const harness = renewed(['node-4', 'node-5', 'node-6'])
const { origin } = factsOf(harness.machine)
const changeId = harness.activated({ '/prod/limit': 1 })
const certified = await harness.receipt(changeId)
const witnessed = await harness.receipt(changeId, 'witnessed')

function parsed(text: string): TrustPolicy {
  const policy = parseTrustPolicy(utf8(text))
  if (policy.kind === 'refused') throw new Error(policy.why)
  return policy.value
}

const textOf = (ids: readonly string[]): string =>
  renderTrustPolicy(
    policyOfNodes(
      origin,
      ids.map((id) => nodeAt(id, 7100)),
    ),
  )

const withWitness = (text: string, name = 'w'): string =>
  text.replace(
    'quorum nodes',
    `witness ${name} ${vkeyOf(witness)}\ngroup both all nodes ${name}\nquorum both`,
  )

const check = (receipt: Receipt, text: string, level?: Exclude<ReceiptLevel, 'promised'>) =>
  checkReceipt(receipt, { kind: 'policy', policy: parsed(text) }, level)

await t.test('a policy of the nodes of any time leads to those of today', async (t) => {
  for (const ids of [founding, ['node-2', 'node-3', 'node-4'], ['node-4', 'node-5', 'node-6']]) {
    t.equal(check(certified, textOf(ids)).verdict, 'valid', ids.join())
  }
  t.equal(check({ ...certified, members: [] }, textOf(founding)).verdict, 'undecided')
  const withGap = { ...certified, members: certified.members.toSpliced(2, 1) }
  t.equal(check(withGap, textOf(founding)).verdict, 'undecided')
})

await t.test('its witnesses are still demanded', async (t) => {
  const text = withWitness(textOf(founding))
  t.match(check(witnessed, text, 'witnessed'), { verdict: 'valid', level: 'witnessed' })
  t.match(check(certified, text), { verdict: 'undecided', isUnwitnessed: true })
  const logsOnly = `${textOf(founding).replace(/^(?!log ).*\n/gm, '')}witness w ${vkeyOf(witness)}\nquorum w\n`
  t.equal(check(witnessed, logsOnly).verdict, 'valid')
  t.match(check(certified, logsOnly), { verdict: 'undecided', isUnwitnessed: true })
})

await t.test('a new node does not count as the witness or group whose name it has', async (t) => {
  const named = withWitness(textOf(founding), 'node-6')
  t.match(check(certified, named), { verdict: 'undecided', isUnwitnessed: true })
  t.equal(check(witnessed, named).verdict, 'valid')
  const group = withWitness(textOf(founding)).replaceAll('both', 'node-6')
  t.match(check(certified, group), { verdict: 'undecided', isUnwitnessed: true })
})

await t.test('a choice of nodes that somebody made by hand stays as it is', async (t) => {
  for (const text of [
    textOf(['node-2', 'node-3']),
    textOf(founding).replace('group nodes 2', 'group nodes 3'),
    textOf(founding).replace('group nodes 2', 'group nodes 1'),
  ]) {
    t.equal(check(certified, text).verdict, 'undecided')
  }
})

const other = renewed(['node-7', 'node-8', 'node-9'])

await t.test('nodes from before the policy cannot move it', async (t) => {
  const receipt = await other.receipt(other.activated({ '/prod/limit': 2 }))
  t.equal(check(receipt, textOf(founding)).verdict, 'valid')
  t.equal(check(receipt, textOf(['node-4', 'node-5', 'node-6'])).verdict, 'undecided')
})

await t.test('a proof of the nodes does the same for checkpoints', async (t) => {
  const policy = parsed(textOf(founding))
  const log = { origin, policy }
  const bytes = await harness.nodesProof()
  const proof = laterNodesProof(bytes, null, log)
  for (const signed of [certified.proof, ...certified.members.map((step) => step.proof)]) {
    const signers = policyFor(signed.checkpoint, policy, proof)
    t.equal(checkCheckpoint(signed, signers).verdict, 'valid', 'by the nodes of its time')
  }
  t.equal(laterNodesProof(bytes, proof, log), null, 'nothing new')
  t.equal(laterNodesProof(bytes, null, { policy, origin: `${origin}/epoch/1` }), null)
  t.equal(laterNodesProof(utf8('<html>'), null, log), null)
  other.replaceByChanges('node-7', 'node-10', ['node-8', 'node-9', 'node-10'])
  const longer = await other.nodesProof()
  t.not(laterNodesProof(longer, null, log), null)
  t.equal(laterNodesProof(longer, proof, log), null, 'a longer line of other successors')
})

async function proofOf(of: ReceiptHarness): Promise<NodesProof> {
  const decoded = decodeNodesProof(await of.nodesProof())
  assert.ok(decoded.kind === 'ok')
  return decoded.value
}

await t.test('one node cannot spoil the proof that a monitor keeps', async (t) => {
  const log = { origin, policy: parsed(textOf(founding)) }
  const whole = await proofOf(harness)
  const later = (handovers: NodesProof['handovers'], known: NodesProof | null = null) =>
    laterNodesProof(encodeNodesProof({ ...whole, handovers }), known, log)
  const [first, second] = whole.handovers
  assert.ok(first && second)
  t.equal(later([]), null, 'it does not move the policy')
  t.equal(later([{ ...first, nodes: [nodeAt('node-9', 7109)] }]), null, 'other nodes')
  t.equal(later([first, first, first])?.handovers.length, 1, 'padding is dropped')
  const withGap = later([second])
  t.not(withGap, null, 'a majority of the founders has certified that step too')
  t.equal(later(whole.handovers, withGap)?.handovers.length, 6, 'the whole proof goes on from it')
})

await t.test('one restored node cannot invent successors', async (t) => {
  /** The first of the nodes hands over, with the help of as many as it needs. */
  async function afterRestoreOf(nodes: ReturnType<typeof nodesOf>) {
    const cluster = new ReceiptHarness()
    cluster.tick(minute)
    const body = planEpoch(ended(cluster), { nodes, reason: 'Fire', term: 7, at: cluster.now })
    restored(cluster, beginEpoch(ended(cluster), signed(body, quorum), verifyStrict))
    cluster.majority = nodes.filter(({ role }) => role === 'voter').map(({ id }) => id)
    cluster.activated({ '/sys/nodes/heir': json(nodeAt('heir', 7900, { role: 'learner' })) })
    const name = restoreName(signed(body, []), body)
    return { bytes: await cluster.nodesProof(), name, origin: factsOf(cluster.machine).origin }
  }
  const real = await afterRestoreOf(nodesOf(1))
  const invented = await afterRestoreOf(nodesOf(1).slice(0, 1))
  const withCosigners = policyOfNodes(real.origin, nodesOf(1))
  const logsOnly = { ...withCosigners, witnesses: new Map(), groups: new Map(), quorum: null }
  const named = { ...logsOnly, restores: [real.name] }
  const follows = ({ bytes }: typeof real) =>
    [withCosigners, logsOnly, named].map(
      (policy) => laterNodesProof(bytes, null, { origin: real.origin, policy }) !== null,
    )
  t.strictSame(follows(invented), [false, false, false])
  t.strictSame(follows(real), [true, false, true])
})

await t.test('the proof has nothing that people wrote in a change', async (t) => {
  const cluster = new ReceiptHarness()
  cluster.tick(minute)
  const added = { '/sys/nodes/node-4': json(nodeAt('node-4', 7104, { role: 'learner' })) }
  const receipt = await cluster.receiptBytes(cluster.activated(added, { title: 'Canary' }))
  const hasTitle = (bytes: Uint8Array): boolean =>
    [...new TextDecoder().decode(bytes).matchAll(/[\w+/]+/g)].some(
      ([one]) => one.includes('Canary') || Buffer.from(one, 'base64').includes('Canary'),
    )
  t.equal((await proofOf(cluster)).handovers.length, 1)
  t.strictSame([receipt, await cluster.nodesProof()].map(hasTitle), [true, false])
})
