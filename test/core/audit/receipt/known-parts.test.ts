/** What a verifier remembers of one receipt never changes its verdict on another. */
import t from 'tap'
import { decodeKnownGenesis } from '../../../../src/core/audit/receipt/check-cluster.js'
import { decodeRules } from '../../../../src/core/audit/receipt/check-people.js'
import { encodeCanonical, type Json } from '../../../../src/core/signing/index.js'
import { companyHarness } from './lineage-cases.js'

const rule = (id: string) => ({
  policy: 'prod',
  rule: { id, paths: ['/prod/**'], need: [{ group: 'operators', count: 2 }] },
})

await t.test('equal rules are decoded once, and share nothing with a receipt', async (t) => {
  const json = [rule('a')]
  const rules = decodeRules(json)
  t.equal(decodeRules([rule('a')]), rules)
  json[0]!.rule.need[0]!.count = 1
  t.match(rules, [{ rule: { need: [{ count: 2 }] } }])
  t.match(decodeRules(json), [{ rule: { need: [{ count: 1 }] } }])
})

await t.test('long rules are not kept', async (t) => {
  const json = Array.from({ length: 200 }, (_, n) => rule(`r${n}`))
  t.equal(decodeRules(json)?.length, 200)
  t.not(decodeRules(json), decodeRules(json))
})

await t.test('only the same bytes give the known genesis', async (t) => {
  const { genesis, clusterId } = companyHarness()
  const bytesOf = (name: string) => encodeCanonical({ ...genesis, name } as unknown as Json)
  const known = decodeKnownGenesis(bytesOf(genesis.name))
  t.match(known, { clusterId })
  t.equal(decodeKnownGenesis(bytesOf(genesis.name)), known)
  t.match(decodeKnownGenesis(bytesOf('other')), { genesis: { name: 'other' } })
})
