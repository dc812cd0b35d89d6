/** The rule fields `secrets` and `notSecret` exist from feature level 13 on. */
import t from 'tap'
import type { Rule } from '../../../src/core/approval/index.js'
import { AuditHarness } from '../../support/state-machine/audit-harness.js'
import { json, policy, rule } from '../../support/state-machine/harness.js'

const fields: readonly Partial<Rule>[] = [{ secrets: 'sealed' }, { notSecret: ['/prod/a'] }]

await t.test('a genesis has the fields only from level 13 on', (t) => {
  for (const each of fields) {
    t.throws(() => new AuditHarness({ prod: each }, 12), /`notSecret` need feature level 13/)
    t.doesNotThrow(() => new AuditHarness({ prod: each }, 13))
  }
  t.end()
})

await t.test('an older cluster says that its level is too low for a proposed policy', (t) => {
  const harness = new AuditHarness({}, 12)
  for (const each of fields) {
    const more = json(policy(rule('more', ['/more/**'], each)))
    const command = harness.proposeCommand({ by: 'alice', set: { '/sys/policies/more': more } })
    t.match(harness.machine.reads.preview(command).result, {
      refusal: { message: /level 12 is too low/ },
    })
  }
  t.end()
})
