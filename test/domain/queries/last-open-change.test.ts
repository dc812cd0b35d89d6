import t from 'tap'
import { privacy } from '../../../src/core/approval/index.js'
import { AuditHarness } from '../../support/state-machine/audit-harness.js'

await t.test('the change that made a cluster private stays known when a login is added', (t) => {
  const harness = new AuditHarness({}, 18)
  const write = (value: object): string =>
    harness.carry(
      { by: 'alice', kind: 'policy', set: { [privacy.path]: { ...privacy.document, ...value } } },
      ['bob', 'carol'],
    ).changeId
  const lastOpen = () => harness.machine.reads.filterFor(null).lastOpenChange?.changeId
  write({ paths: ['/prod/**'] })
  t.equal(lastOpen(), undefined)
  const made = write({})
  write({ login: { issuer: 'https://login.example', clientId: 'c', groups: ['eng'] } })
  t.equal(lastOpen(), made)
  t.end()
})
