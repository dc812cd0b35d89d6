/** Every reader of a change gets its report, so the analysis gets no related value that one of them may not read. */
import t from 'tap'
import { atOnce } from '../../../../src/base/steps.js'
import { findBrokenRelations } from '../../../../src/domain/risk/rules.js'
import type { Json } from '../../../../src/core/signing/index.js'
import { StateMachineHarness } from '../../../support/state-machine/harness.js'

await t.test('a restricted neighbour counts only for a change under the same restriction', (t) => {
  const harness = new StateMachineHarness({ genesis: { featureLevel: 12 } })
  const quorum = ['bob', 'carol']
  const values = { '/prod/app/open': 1, '/prod/app/closed': 2, '/prod/app/private': 3 }
  harness.carry({ by: 'alice', set: values }, quorum)
  const readers = { paths: ['/prod/app/closed', '/prod/app/private'], people: ['bob'], groups: [] }
  harness.carry({ by: 'alice', kind: 'policy', set: { '/sys/readers/app': readers } }, quorum)
  const seenBy = (set: Record<string, Json>) => {
    const command = harness.proposeCommand({ by: 'alice', set })
    const subject = atOnce(harness.machine.reads.proposedSubject(command))
    return [subject?.configuration.valueAt('/prod/app/private'), subject?.limits]
  }
  t.same(seenBy({ '/prod/app/open': 5 }), [undefined, ['restricted']])
  t.same(seenBy({ '/prod/app/closed': 5 }), [3, []])
  t.end()
})

await t.test('a restricted value is neither the end of a relation nor evidence for one', (t) => {
  const severitiesWith = (restricted: string): readonly string[] => {
    const prod = { paths: ['/prod/**', '/staging/**'] }
    const harness = new StateMachineHarness({ genesis: { featureLevel: 12 }, prod })
    const quorum = ['bob', 'carol']
    for (const [environment, port] of [
      ['prod', 8080],
      ['staging', 8000],
    ] as const) {
      const set = { [`/${environment}/app/a/port`]: port, [`/${environment}/app/b/port`]: port }
      harness.carry({ by: 'alice', set }, quorum)
    }
    const readers = { paths: [restricted], people: ['bob'], groups: [] }
    harness.carry({ by: 'alice', kind: 'policy', set: { '/sys/readers/app': readers } }, quorum)
    const command = harness.proposeCommand({ by: 'alice', set: { '/prod/app/a/port': 9000 } })
    const subject = atOnce(harness.machine.reads.proposedSubject(command))!
    return findBrokenRelations(subject).map(({ severity }) => severity)
  }
  t.same(severitiesWith('/prod/other/**'), ['medium'])
  t.same(severitiesWith('/staging/**'), ['low'])
  t.same(severitiesWith('/prod/app/b/**'), [])
  t.end()
})
