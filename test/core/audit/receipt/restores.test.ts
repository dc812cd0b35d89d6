/** Which restores a verifier of receipts believes. */
import t from 'tap'
import { stateOldCluster, type OldCluster } from '../../../../src/core/approval/index.js'
import { parseTrustPolicy, renderTrustPolicy } from '../../../../src/core/audit/index.js'
import { policyOfNodes } from '../../../../src/core/audit/frozen/nodes-policy.js'
import {
  checkReceiptFile,
  decodeReceiptFile,
  readRestore,
  type Trust,
} from '../../../../src/core/audit/receipt/index.js'
import { jointToJson } from '../../../../src/core/signing/index.js'
import { factsOf } from '../../../support/state-machine/audit-harness.js'
import { nodesOf, planned, signed } from '../../../support/state-machine/restores.js'
import { minute, nodeOf } from '../../../support/state-machine/harness.js'
import { quorum, ReceiptHarness } from '../../../support/state-machine/receipt-harness.js'

/** A restored cluster, with the proofs of a value from before the restore and of one from after it. */
async function setup(old: OldCluster | null, limit = 5) {
  const harness = new ReceiptHarness({}, 8)
  harness.tick(minute)
  const earlier = harness.activated({ '/prod/limit': limit })
  harness.restore(old)
  const later = harness.activated({ '/prod/after': 1 })
  const [name = ''] = harness.restores
  const stood = await harness.receiptBytes(earlier)
  return { harness, name, stood, receipt: await harness.receiptBytes(later) }
}

function verdictOf(file: Uint8Array, trust: Trust, level?: 'witnessed'): string {
  const decoded = decodeReceiptFile(file)
  if (decoded.kind === 'refused') throw new Error(decoded.why)
  const { verdict, findings } = checkReceiptFile(decoded.value, trust, level)
  const fault = findings.find((each) => each.verdict !== 'valid')
  return fault === undefined ? verdict : `${verdict}: ${fault.found}`
}

function byGenesis({ clusterId }: ReceiptHarness, ...restores: readonly string[]): Trust {
  return { kind: 'genesis', clusterId, restores }
}

function byPolicy(harness: ReceiptHarness, line = ''): Trust {
  const text = renderTrustPolicy(policyOfNodes(factsOf(harness.machine).origin, nodesOf(1)))
  const policy = parseTrustPolicy(new TextEncoder().encode(text + line))
  if (policy.kind === 'refused') throw new Error(policy.why)
  return { kind: 'policy', policy: policy.value }
}

await t.test('genesis alone believes no restore, and says the line to add', async (t) => {
  for (const old of ['gone', 'silent', null] as const) {
    const { harness, name, stood, receipt } = await setup(old)
    for (const file of [stood, receipt]) {
      t.match(verdictOf(file, byGenesis(harness)), `"restores": ["${name}"]`)
      t.match(verdictOf(file, byGenesis(harness)), /^undecided/)
      t.equal(verdictOf(file, byGenesis(harness, name)), 'valid')
    }
  }
})

await t.test('a name covers one document, not its epoch', async (t) => {
  const honest = await setup('gone')
  const other = await setup('gone', 5000)
  t.match(verdictOf(other.stood, byGenesis(honest.harness, honest.name)), /^undecided/)
  const named = byPolicy(honest.harness, `restore ${honest.name}\n`)
  t.equal(verdictOf(honest.stood, named), 'valid')
  t.match(verdictOf(other.stood, named), /^undecided/)
})

await t.test(
  'a policy that lists only the log proves its changes, and no restored value',
  async (t) => {
    const { harness, name, stood, receipt } = await setup('gone')
    t.equal(verdictOf(receipt, byPolicy(harness)), 'valid')
    t.match(verdictOf(stood, byPolicy(harness)), new RegExp(`^undecided: .*: restore ${name}$`))
    t.throws(() => byPolicy(harness, 'restore 1\n'), /a restore line is/)
  },
)

await t.test(
  'a restored value is witnessed only for a trust that asks for witnesses',
  async (t) => {
    const { harness, name, stood } = await setup('gone')
    const ofNodes = byPolicy(harness, `restore ${name}\n`)
    for (const trust of [byGenesis(harness, name), ofNodes]) {
      t.match(verdictOf(stood, trust, 'witnessed'), /^undecided: .*requires an external witness/)
    }
    const policy = {
      ...policyOfNodes(factsOf(harness.machine).origin, nodesOf(1)),
      restores: [name],
    }
    const outsider = policyOfNodes('elsewhere', [nodeOf('auditor')]).witnesses
    const witnessed = { ...policy, witnesses: outsider, groups: new Map(), quorum: 'auditor' }
    t.equal(verdictOf(stood, { kind: 'policy', policy: witnessed }, 'witnessed'), 'valid')
  },
)

await t.test('a drill counts only where it is named as a drill', async (t) => {
  const { harness, name, stood, receipt } = await setup('lives')
  const digest = name.replace('drill:', '')
  const others = [
    byGenesis(harness),
    byGenesis(harness, digest),
    { ...byGenesis(harness), accepts: () => true },
    byPolicy(harness),
  ]
  for (const file of [stood, receipt]) {
    for (const trust of others) {
      t.match(verdictOf(file, trust), /^undecided: it comes from a restore drill/)
      t.notMatch(verdictOf(file, trust), digest, 'there is no line to copy into production')
    }
    t.equal(verdictOf(file, byGenesis(harness, name)), 'valid')
  }
})

await t.test('a drill is known by its words, wherever it begins and wherever they stand', (t) => {
  const harness = new ReceiptHarness({}, 8)
  const words = ' [A drill: the old cluster lives on.]'
  for (const reason of [`Practice${words}`, stateOldCluster(`Practice${words}`, 'gone')]) {
    const read = readRestore(jointToJson(signed({ ...planned(harness), reason }, quorum)))
    t.match(read, { value: { name: /^drill:/, body: { index: 1_000_000_000 } } })
  }
  t.end()
})

await t.test(
  'what is signed in a drill counts neither in production nor after its restore',
  (t) => {
    const [drill, production, later] = (['lives', undefined, 'gone'] as const).map((old) => {
      const harness = new ReceiptHarness({}, 8)
      harness.tick(minute)
      if (old !== undefined) harness.restore(old)
      return harness
    }) as [ReceiptHarness, ReceiptHarness, ReceiptHarness]
    const { command, changeId } = drill.propose({ by: 'alice', set: { '/prod/limit': 0 } })
    const approvals = quorum.map((by) => drill.decisionCommand('approve', by, changeId))
    for (const harness of [drill, production, later]) {
      for (const each of [command, ...approvals]) harness.apply(each)
      t.equal(harness.value('/prod/limit'), harness === drill ? 0 : undefined)
    }
    t.end()
  },
)
