import t from 'tap'
import { warnOfOwnVeto } from '../../../src/domain/queries/index.js'
import type { Json } from '../../../src/core/signing/index.js'
import { AuditHarness } from '../../support/state-machine/audit-harness.js'
import { json, minute, signerOf } from '../../support/state-machine/harness.js'

await t.test('the warning comes exactly if a person can veto their own loss', async (t) => {
  const humans = ['alice', 'bob', 'carol', 'dave', 'erin']
  const governance = { veto: [{ count: 1, group: 'operators' }] }
  const harness = new AuditHarness({ humans, governance }, 16)
  harness.tick(minute)
  const edited = (path: string, fields: object): Record<string, Json> => ({
    [path]: json({ ...(harness.value(path) as object), ...fields }),
  })
  const revoked = edited(`/sys/keys/${signerOf('bob').keyId}`, { status: 'revoked' })
  const laptop = signerOf('bob, new laptop')
  const added = { [`/sys/keys/${laptop.keyId}`]: json(harness.newKey('bob', laptop)) }
  const rows = [
    [revoked, false],
    [{ ...revoked, ...edited('/sys/people/bob', { status: 'removed' }) }, false],
    [{ ...revoked, ...added }, true],
    [{ ...revoked, ...edited('/sys/people/erin', { status: 'suspended' }) }, true],
  ] as const
  for (const [set, canVeto] of rows) {
    const { changeId } = harness.propose({ by: 'alice', set })
    const ops = Object.entries(set).map(
      ([path, value]) => ({ action: 'put', path, value }) as const,
    )
    const warnings = warnOfOwnVeto(harness.machine.reads, ops, harness.change(changeId).rules)
    t.equal(warnings.join().includes('A rejection by bob'), canVeto)
    t.same(warnOfOwnVeto(harness.machine.reads, ops, []), [], 'no rule has a veto')
    harness.reject('bob', changeId)
    t.equal(harness.change(changeId).state, canVeto ? 'REJECTED' : 'OPEN')
  }
})
