// @slow
/** Not even all nodes together can invent an approver, and no honest history is refused for it. */
import fc from 'fast-check'
import t from 'tap'
import { parseTrustPolicy, renderTrustPolicy } from '../../../../src/core/audit/index.js'
import {
  checkReceipt,
  renderReceipt,
  type Receipt,
  type Trust,
} from '../../../../src/core/audit/receipt/index.js'
import { Proofs } from '../../../../src/client/api/proofs.js'
import { configFor } from '../../../../src/server/api/access/read-access.js'
import { encodeCanonical, type Json } from '../../../../src/core/signing/index.js'
import '../../../support/property-seed.js'
import { FakeCluster } from '../../../support/fake-cluster.js'
import {
  group,
  json,
  opsOf,
  policy,
  rule,
  signerOf,
} from '../../../support/state-machine/harness.js'
import {
  bringingTheKey,
  companyHarness,
  forgedLineages,
  honestLineages,
  join,
  settle,
  signedStep,
  withInventedKey,
  withRollback,
  withSteps,
} from './lineage-cases.js'
import { quorum, type ReceiptHarness } from '../../../support/state-machine/receipt-harness.js'
import { isThorough } from '../../../support/thorough.js'

const bytesOf = (text: string): Uint8Array => new TextEncoder().encode(text)

function trustOf({ proof }: Receipt): Trust {
  return { kind: 'genesis', clusterId: proof.checkpoint.origin.split('/')[1] ?? '' }
}

function requiring(harness: ReceiptHarness): Trust {
  const parsed = parseTrustPolicy(bytesOf(`${harness.trustPolicy()}require lineage\n`))
  if (parsed.kind === 'refused') throw new Error(parsed.why)
  return { kind: 'policy', policy: parsed.value }
}

function outcome(receipt: Receipt, trust = trustOf(receipt)): string {
  const { verdict, keysFrom, findings } = checkReceipt(receipt, trust)
  const { step = '', found = '' } = findings.findLast((each) => each.verdict === verdict) ?? {}
  return `${verdict} ${String(keysFrom)} ${step}: ${found}`
}

await t.test(
  'each honest way to change people and rules is proven, and not without its steps',
  async (t) => {
    for (const [name, receipt] of Object.entries(await honestLineages())) {
      t.match(outcome(receipt), /^valid genesis lineage: .* by \d+ approved change/, name)
      const { lineage: _lineage, ...bare } = receipt
      t.match(outcome(bare), /^undecided null lineage/, name)
    }
  },
)

await t.test('what the nodes make up fails at the lineage, and at no earlier step', async (t) => {
  for (const { name, receipt, verdict, why } of await forgedLineages()) {
    t.match(outcome(receipt), new RegExp(`^${verdict} null lineage: .*${why.source}`), name)
  }
  const { harness, receipt } = await withInventedKey()
  const approved = withSteps(receipt, signedStep(harness, bringingTheKey))
  t.match(
    outcome(approved),
    /^valid genesis/,
    'the same key counts once the admins have approved it',
  )
  const asserts = [{ path: '/sys/cluster/epoch', modRevision: 1_001_000_000_000 }]
  const practised = withSteps(receipt, signedStep(harness, { ...bringingTheKey, asserts }))
  t.match(outcome(practised), /^invalid .*restore drill/, 'but not if they did so in a drill')
  t.match(outcome(receipt), /^undecided/, 'and the verifier does not remember that')
  const proofs = new Proofs({ genesis: encodeCanonical(harness.genesis as unknown as Json) })
  t.throws(() => proofs.open(bytesOf(renderReceipt(receipt))), { code: 'UNPROVEN' })
})

await t.test('an older cluster says whose word counts, and proves it on demand', async (t) => {
  const harness = companyHarness({}, 10)
  const founded = harness.activated({ '/prod/a': 1 })
  t.match(outcome(await harness.receipt(founded), requiring(harness)), /^valid genesis/)
  join(harness, 'frank', ['operators'])
  const { changeId } = harness.carry({ by: 'alice', set: { '/prod/b': 1 } }, ['bob', 'frank'])
  harness.certify()
  const plain = await harness.receipt(changeId)
  t.notMatch(renderReceipt(plain), '"lineage"', 'released verifiers refuse the member')
  t.match(outcome(plain), /^valid nodes lineage: .* rest on the word of the nodes/)
  t.match(outcome(plain, requiring(harness)), /^undecided null lineage: .*receipt --lineage/)
  t.match(
    outcome(await harness.receipt(changeId, 'certified', true), requiring(harness)),
    /^valid genesis/,
  )

  const forged = await withInventedKey({}, 10)
  t.match(outcome(forged.receipt), /^valid nodes/)
  t.match(outcome(forged.receipt, requiring(forged.harness)), /^undecided null lineage/)
})

await t.test('the line of the trust policy has one form, and is written back', (t) => {
  const text = `${companyHarness().trustPolicy()}require lineage\n`
  const parsed = parseTrustPolicy(bytesOf(text))
  t.equal(parsed.kind === 'ok' && renderTrustPolicy(parsed.value), text)
  t.match(parseTrustPolicy(bytesOf(text.replace('lineage', 'linage'))), {
    why: /a require line is: require lineage/,
  })
  t.end()
})

await t.test('those who may only undo cannot make themselves admins by a plan', (t) => {
  const harness = companyHarness()
  const path = '/sys/groups/admins'
  const adminsOf = (...more: string[]) => ({
    [path]: json(group('admins', ['alice', ...quorum, ...more])),
  })
  const { changeId, contentDigest } = harness.carry({ by: 'alice', set: adminsOf('dave') }, quorum)
  const undo = {
    by: 'erin',
    kind: 'rollback',
    target: { changeId, contentDigest },
    set: adminsOf(),
  } as const
  const planned = harness.propose({
    ...undo,
    rollback: { plan: 'ops', ops: opsOf(adminsOf('erin')) },
  })
  t.match(planned.result, {
    refusal: { code: 'BODY_INVALID', details: { field: 'rollback.plan' } },
  })
  t.equal(harness.state(harness.propose(undo).changeId), 'OPEN')
  t.end()
})

await t.test('a lineage reaches back across a restore', async (t) => {
  const harness = companyHarness()
  join(harness, 'frank', ['operators'])
  harness.certify()
  harness.restore()
  const { changeId } = harness.carry({ by: 'alice', set: { '/prod/b': 1 } }, ['bob', 'frank'])
  harness.certify()
  t.match(
    outcome(await harness.receipt(changeId), harness.trust),
    /^valid genesis .* by 1 approved/,
  )
})

await t.test('later edits of a group and of a policy add no step', async (t) => {
  const harness = companyHarness()
  join(harness, 'frank', ['admins', 'operators'])
  for (let n = 0; n < 10; n++) {
    join(harness, `new-${n}`, ['admins', 'operators'], ['bob', 'frank'])
    const rules = [
      rule('other', [`/other/${n}`]),
      ...(harness.genesis.policies[2]?.document.rules ?? []),
    ]
    harness.carry({ by: 'alice', set: { '/sys/policies/prod': json(policy(...rules)) } }, quorum)
    settle(harness)
  }
  const { changeId } = harness.carry({ by: 'alice', set: { '/prod/a': 1 } }, ['frank', 'new-9'])
  harness.certify()
  t.match(outcome(await harness.receipt(changeId)), /^valid genesis .* by 2 approved changes/)
})

await t.test('the lineage of a rollback reveals no restricted path', async (t) => {
  const harness = companyHarness()
  harness.activated({ '/prod/open': 1, '/prod/secret': 1 })
  settle(harness)
  const changeId = harness.activated({ '/prod/open': 2 })
  const readers = { paths: ['/prod/secret'], people: ['bob'], groups: [] }
  harness.activated({ '/sys/readers/secret': readers }, { kind: 'policy' })
  const node = Object.assign(new FakeCluster({ harness, size: 1 }).first, {
    receipt: (id: string) => harness.receiptBytes(id),
  })
  const askedBy = (person: string): Promise<Uint8Array> =>
    configFor(node, { person, notCounted: () => null }).receipt(changeId, {
      level: 'certified',
      consistency: 'local',
    })
  await t.resolves(askedBy('erin'))
  harness.askRollback('alice', changeId)
  harness.certify()
  await t.rejects(askedBy('erin'), { code: 'NOT_A_READER' })
  await t.resolves(askedBy('bob'))
})

await t.test('every activation of a random history of governance is proven', async (t) => {
  const everybody = ['alice', 'bob', 'carol', 'dave', 'erin', 'frank']
  const some = fc.subarray(everybody, { minLength: 4 })
  const name = fc.constantFrom('admins', 'operators', 'extra')
  const rules = fc.record({ name, paths: fc.constantFrom('/prod/**', '/sys/**', '/other/**') })
  const write = fc.oneof(
    fc
      .tuple(name, some)
      .map(([id, members]) => ({ [`/sys/groups/${id}`]: json(group(id, members)) })),
    fc.tuple(fc.constantFrom('a', 'b'), fc.option(rules, { freq: 3 })).map(([id, given]) => ({
      [`/sys/policies/${id}`]:
        given &&
        json(
          policy(
            rule('r', [given.paths], { need: [{ count: 2, group: given.name }], ...withRollback }),
          ),
        ),
    })),
    fc.option(fc.nat(3), { freq: 3 }).map((value) => ({ '/prod/a': value })),
  )
  const move = fc.record({
    write,
    people: fc.shuffledSubarray(everybody, { minLength: 6 }),
    then: fc.constantFrom('stays', 'stays', 'granted', 'proposed'),
  })
  let proven = 0
  let rolledBack = 0
  await fc.assert(
    fc.asyncProperty(fc.array(move, { minLength: 12, maxLength: 12 }), async (moves) => {
      const harness = companyHarness()
      join(harness, 'frank', ['operators'])
      const ids: string[] = []
      for (const { write: set, people, then } of moves) {
        const [by = '', ...others] = people
        const before = Object.fromEntries(
          Object.keys(set).map((path) => [path, harness.value(path) ?? null]),
        )
        const attempt = (fields: Parameters<typeof harness.propose>[0]) => {
          const { changeId, contentDigest } = harness.propose(fields)
          for (const other of others) {
            if (harness.state(changeId) === 'OPEN')
              harness.decide('approve', other, changeId, {}, signerOf(other))
          }
          if (harness.state(changeId) === 'ACTIVE') ids.push(changeId)
          return { changeId, contentDigest }
        }
        const target = attempt({ by, set })
        if (then === 'granted') harness.askRollback(by, target.changeId)
        if (then === 'proposed') attempt({ by, kind: 'rollback', target, set: before })
        if (harness.state(target.changeId) === 'ROLLED_BACK') rolledBack++
        settle(harness)
      }
      harness.certify()
      for (const changeId of ids) {
        const found = outcome(await harness.receipt(changeId), harness.trust)
        if (!found.startsWith('valid genesis')) throw new Error(`${changeId}: ${found}`)
        proven++
      }
    }),
    { numRuns: isThorough ? 60 : 6, endOnFailure: true },
  )
  t.ok(proven > 20 && rolledBack > 4, `${proven} receipts, ${rolledBack} rollbacks`)
})
