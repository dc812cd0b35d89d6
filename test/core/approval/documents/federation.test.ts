/** What a cluster may write of another one, and what a rule asks of a change that comes proven. */
import t from 'tap'
import {
  boundBy,
  decodeDocument,
  governedBy,
  isWeakening,
  type FederatedCluster,
  type Rule,
} from '../../../../src/core/approval/index.js'
import { documentOf, hourInEu } from '../../../support/state-machine/federation.js'
import { genesisOf, json, StateMachineHarness } from '../../../support/state-machine/harness.js'

const good = documentOf(new StateMachineHarness())

function faultOf(fields: Partial<Record<keyof FederatedCluster, unknown>>): string {
  const value = json({ ...good, ...fields })
  const decoded = decodeDocument({ action: 'put', path: '/sys/federation/eu', value })
  return decoded.kind === 'refused' ? decoded.refusal.message : 'none'
}

await t.test('the document of another cluster', (t) => {
  t.equal(faultOf({}), 'none')
  const [node] = good.nodes
  const carry = (...prefixes: readonly (readonly [string, string])[]) => ({
    carry: prefixes.map(([from, to]) => ({ from, to })),
  })
  for (const [fields, why] of [
    [{ need: 4 }, /need is more than there are people/],
    [{ nodes: [node, { ...node, id: 'node-9' }] }, /one cosigner key twice/],
    [{ people: [{ person: 'alice', publicKey: 'AAAA' }] }, /must be an Ed25519 key/],
    [carry(['/prod', '/prod/']), /must be a prefix/],
    [carry(['/sys/policies/', '/prod/']), /outside of \/sys\//],
    [carry(['/prod/', '/sys/']), /outside of \/sys\//],
    [carry(['/prod/', '/a/'], ['/prod/b/', '/b/']), /another prefix of \/prod\/b\//],
    [carry(['/a/', '/prod/'], ['/b/', '/prod/']), /another prefix of \/prod\//],
  ] as const) {
    t.match(faultOf(fields), why)
  }
  t.end()
})

await t.test('the first line of origins that fits stands in the place of need', (t) => {
  const line = (count: number) => [{ count, group: 'operators' }]
  const origins = [
    { from: 'eu', stood: '24h', need: line(2) },
    { from: 'eu', stood: '1h', need: line(3) },
  ]
  const rule: Rule = { id: 'prod', paths: ['/prod/**'], need: line(4), origins }
  const need = (from: string, stood: string) =>
    boundBy({ policy: 'prod', rule }, { from, stood }).rule.need?.[0]?.count
  t.equal(need('eu', '2d'), 2)
  t.equal(need('eu', '23h'), 3)
  t.equal(need('eu', '59m'), 4)
  t.equal(need('us', '2d'), 4)
  t.equal(boundBy({ policy: 'prod', rule }, undefined).rule, rule)
  t.end()
})

await t.test('to let more in is weakening, to cut a cluster off is not', (t) => {
  const genesis = genesisOf({ prod: { origins: hourInEu.origins ?? [] } })
  const weakens = (path: string, value: unknown): boolean => {
    const op =
      value === null
        ? ({ action: 'delete', path } as const)
        : ({ action: 'put', path, value: json(value) } as const)
    const decoded = decodeDocument(op)
    if (decoded.kind === 'refused') throw new Error(decoded.refusal.message)
    return isWeakening({
      before: governedBy(genesis),
      documents: [decoded.document],
      defaults: genesis.defaults,
    })
  }
  t.equal(weakens('/sys/federation/eu', good), true)
  t.equal(weakens('/sys/federation/eu', null), false)
  const prod = genesis.policies.find(({ name }) => name === 'prod')?.document
  const [{ origins = [], ...rest }] = prod?.rules as [Rule]
  const policy = (rule: Rule) => weakens('/sys/policies/prod', { format: 1, rules: [rule] })
  t.equal(policy(rest), true, 'another line may have asked for more than `need` does')
  t.equal(policy({ ...rest, origins }), false, 'the same')
  t.equal(
    policy({
      ...rest,
      origins: [...origins, { from: 'ap', stood: '0s', need: origins[0]?.need ?? [] }],
    }),
    true,
  )
  t.end()
})
