/** The subject of an analysis names only the metrics and checks that would really guard the change. */
import t from 'tap'
import type { Rule } from '../../../../src/core/approval/index.js'
import { atOnce } from '../../../../src/base/steps.js'
import {
  json,
  minute,
  person,
  StateMachineHarness,
  type ProposeFields,
} from '../../../support/state-machine/harness.js'
import { ReceiptHarness } from '../../../support/state-machine/receipt-harness.js'
import { reported, stages, withDetectors } from '../../../support/state-machine/tallies.js'
import { quorum, metricOf, watchedHarness } from '../../../support/state-machine/watched-changes.js'

const fields = { by: 'alice', set: { '/prod/a': json(2) } }

await t.test('a signal counts if it is defined and the change can be rolled back', (t) => {
  const harness = watchedHarness()
  const metricsOf = (more: Partial<ProposeFields> = {}) =>
    atOnce(harness.machine.reads.proposedSubject(harness.proposeCommand({ ...fields, ...more })))
      ?.signals
  t.same(metricsOf(), [], 'the rule watches a metric that nobody has defined')
  const set = { '/sys/signals/errors': metricOf(['east']) }
  harness.carry({ by: 'alice', kind: 'policy', set }, quorum)
  t.same(metricsOf(), ['errors'])
  t.same(metricsOf({ rollback: { plan: 'none' } }), [])
  t.end()
})

await t.test('stages count from level 13, and reports if a rule asks for them', (t) => {
  const guardsOf = (level: number, prod: Partial<Rule>, more: Partial<ProposeFields>) => {
    const harness = new ReceiptHarness(withDetectors(prod), level)
    harness.tick(minute)
    const command = harness.proposeCommand({ ...fields, ...more })
    const subject = atOnce(harness.machine.reads.proposedSubject(command))
    return subject && [subject.stages, subject.unitReports]
  }
  const unreported = { ...reported, bake: { for: '15m' } } as const
  t.same(guardsOf(13, reported, { stages }), [3, true])
  t.same(guardsOf(13, reported, {}), [undefined, true])
  t.same(guardsOf(13, reported, { rollback: { plan: 'none' } }), [undefined, undefined])
  t.same(guardsOf(13, unreported, { stages }), [3, undefined])
  t.same(guardsOf(12, unreported, { stages }), [undefined, undefined])
  t.end()
})

await t.test('the required checks, in a preview and for an open change', (t) => {
  const harness = new StateMachineHarness({
    people: [
      ...['alice', 'bob', 'carol'].map((name) => person(name)),
      person('runner', { kind: 'service' }),
    ],
    prod: { checks: [{ name: 'nginx', by: ['runner'] }] },
    genesis: { featureLevel: 12 },
  })
  harness.tick(minute)
  const { reads } = harness.machine
  t.same(atOnce(reads.proposedSubject(harness.proposeCommand(fields)))?.checks, ['nginx'])
  t.same(atOnce(reads.subject(harness.propose(fields).changeId))?.checks, ['nginx'])
  t.end()
})
