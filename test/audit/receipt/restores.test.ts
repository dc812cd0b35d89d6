/** Which restores a verifier of receipts believes. */
import t from 'tap'
import { stateOldCluster, type OldCluster } from '../../../src/approval/index.js'
import { parseTrustPolicy, renderTrustPolicy } from '../../../src/audit/index.js'
import {
  checkReceiptFile,
  decodeReceiptFile,
  policyOfNodes,
  readRestore,
  type Trust,
} from '../../../src/audit/receipt/index.js'
import { jointToJson } from '../../../src/signing/index.js'
import { factsOf } from '../../support/state-machine/audit-harness.js'
import { nodesOf, planned, signed } from '../../support/state-machine/restores.js'
import { minute, nodeOf } from '../../support/state-machine/harness.js'
import { quorum, ReceiptWorld } from '../../support/state-machine/receipt-harness.js'

/** A restored cluster, with the proofs of a value from before the restore and of one from after it. */
async function scene(old: OldCluster | null, limit = 5) {
  const world = new ReceiptWorld({}, 8)
  world.tick(minute)
  const earlier = world.activated({ '/prod/limit': limit })
  world.restore(old)
  const later = world.activated({ '/prod/after': 1 })
  const [name = ''] = world.restores
  const stood = await world.receiptBytes(earlier)
  return { world, name, stood, receipt: await world.receiptBytes(later) }
}

function verdictOf(file: Uint8Array, trust: Trust, level?: 'witnessed'): string {
  const decoded = decodeReceiptFile(file)
  if (decoded.kind === 'refused') throw new Error(decoded.why)
  const { verdict, findings } = checkReceiptFile(decoded.value, trust, level)
  const fault = findings.find((each) => each.verdict !== 'valid')
  return fault === undefined ? verdict : `${verdict}: ${fault.found}`
}

function byGenesis({ clusterId }: ReceiptWorld, ...restores: readonly string[]): Trust {
  return { kind: 'genesis', clusterId, restores }
}

function byPolicy(world: ReceiptWorld, line = ''): Trust {
  const text = renderTrustPolicy(policyOfNodes(factsOf(world.machine).origin, nodesOf(1)))
  const policy = parseTrustPolicy(new TextEncoder().encode(text + line))
  if (policy.kind === 'refused') throw new Error(policy.why)
  return { kind: 'policy', policy: policy.value }
}

await t.test('genesis alone believes no restore, and says the line to add', async (t) => {
  for (const old of ['gone', 'silent', null] as const) {
    const { world, name, stood, receipt } = await scene(old)
    for (const file of [stood, receipt]) {
      t.match(verdictOf(file, byGenesis(world)), `"restores": ["${name}"]`)
      t.match(verdictOf(file, byGenesis(world)), /^undecided/)
      t.equal(verdictOf(file, byGenesis(world, name)), 'valid')
    }
  }
})

await t.test('a name covers one document, not its epoch', async (t) => {
  const [honest, other] = [await scene('gone'), await scene('gone', 5000)]
  t.match(verdictOf(other.stood, byGenesis(honest.world, honest.name)), /^undecided/)
  const named = byPolicy(honest.world, `restore ${honest.name}\n`)
  t.equal(verdictOf(honest.stood, named), 'valid')
  t.match(verdictOf(other.stood, named), /^undecided/)
})

await t.test(
  'a policy that lists only the log proves its changes, and no restored value',
  async (t) => {
    const { world, name, stood, receipt } = await scene('gone')
    t.equal(verdictOf(receipt, byPolicy(world)), 'valid')
    t.match(verdictOf(stood, byPolicy(world)), new RegExp(`^undecided: .*: restore ${name}$`))
    t.throws(() => byPolicy(world, 'restore 1\n'), /a restore line is/)
  },
)

await t.test(
  'a restored value is witnessed only for a trust that asks for witnesses',
  async (t) => {
    const { world, name, stood } = await scene('gone')
    const ofNodes = byPolicy(world, `restore ${name}\n`)
    for (const trust of [byGenesis(world, name), ofNodes]) {
      t.match(verdictOf(stood, trust, 'witnessed'), /^undecided: .*requires an external witness/)
    }
    const policy = { ...policyOfNodes(factsOf(world.machine).origin, nodesOf(1)), restores: [name] }
    const outsider = policyOfNodes('elsewhere', [nodeOf('auditor')]).witnesses
    const witnessed = { ...policy, witnesses: outsider, groups: new Map(), quorum: 'auditor' }
    t.equal(verdictOf(stood, { kind: 'policy', policy: witnessed }, 'witnessed'), 'valid')
  },
)

await t.test('a drill counts only where it is named as a drill', async (t) => {
  const { world, name, stood, receipt } = await scene('lives')
  const digest = name.replace('drill:', '')
  const others = [
    byGenesis(world),
    byGenesis(world, digest),
    { ...byGenesis(world), accepts: () => true },
    byPolicy(world),
  ]
  for (const file of [stood, receipt]) {
    for (const trust of others) {
      t.match(verdictOf(file, trust), /^undecided: it comes from a restore drill/)
      t.notMatch(verdictOf(file, trust), digest, 'there is no line to copy into production')
    }
    t.equal(verdictOf(file, byGenesis(world, name)), 'valid')
  }
})

await t.test('a drill is known by its words, wherever it begins and wherever they stand', (t) => {
  const world = new ReceiptWorld({}, 8)
  const words = ' [A drill: the old cluster lives on.]'
  for (const reason of [`Practice${words}`, stateOldCluster(`Practice${words}`, 'gone')]) {
    const read = readRestore(jointToJson(signed({ ...planned(world), reason }, quorum)))
    t.match(read, { value: { name: /^drill:/, body: { index: 1_000_000_000 } } })
  }
  t.end()
})

await t.test(
  'what is signed in a drill counts neither in production nor after its restore',
  (t) => {
    const [drill, production, later] = (['lives', undefined, 'gone'] as const).map((old) => {
      const world = new ReceiptWorld({}, 8)
      world.tick(minute)
      if (old !== undefined) world.restore(old)
      return world
    }) as [ReceiptWorld, ReceiptWorld, ReceiptWorld]
    const { command, changeId } = drill.propose({ by: 'alice', set: { '/prod/limit': 0 } })
    const approvals = quorum.map((by) => drill.decisionCommand('approve', by, changeId))
    for (const world of [drill, production, later]) {
      for (const each of [command, ...approvals]) world.apply(each)
      t.equal(world.value('/prod/limit'), world === drill ? 0 : undefined)
    }
    t.end()
  },
)
