/** The text of a check may quote values, so only those who may read all that the check read get it. */
import t from 'tap'
import { openCheckResult } from '../../../../src/domain/changes/open-messages.js'
import { nodeFor } from '../../../../src/server/api/access/index.js'
import { FakeCluster } from '../../../support/fake-cluster.js'
import { quorum } from '../../../support/state-machine/audit-harness.js'
import { approved, check, checkedHarness } from '../../../support/state-machine/checks.js'

await t.test('the text and link are withheld, and the outcome is not', async (t) => {
  const harness = checkedHarness()
  const readers = { paths: ['/prod/*/secret/**'], people: ['alice', 'runner'], groups: [] }
  harness.carry({ by: 'alice', kind: 'policy', set: { '/sys/readers/secret': readers } }, quorum)
  const changeId = approved(harness)
  const report = { text: 'line 3: hunter2', link: 'https://ci.example/7' }
  const node = new FakeCluster({ harness, size: 1 }).first
  for (const [reads, who] of [
    [[], ['alice', 'bob', null]],
    [
      ['/prod/web/open', '/sys'],
      ['alice', 'bob', null],
    ],
    [['/prod/web'], ['alice']],
    [['/other', '/prod/web/secret/a'], ['alice']],
    [['/'], ['alice']],
  ] as const) {
    check(harness, changeId, 'fail', { ...report, reads })
    const told = []
    for (const person of ['alice', 'bob', null]) {
      const seen = nodeFor(node, { person, notCounted: () => null })
      const { value } = await seen.read('local', (state) => state.change(changeId))
      const [result] = value?.checks?.[0]?.results.map(openCheckResult) ?? []
      const isNameHidden = person !== 'alice' && reads.some((path) => path.includes('secret'))
      t.equal(result?.body.outcome, isNameHidden ? undefined : 'fail')
      t.equal(value?.checks?.[0]?.state, 'failed')
      if ((result?.text ?? result?.link) !== undefined) told.push(person)
    }
    t.same(told, who, reads.join())
  }
})
