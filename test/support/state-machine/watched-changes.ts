/** A harness in which a detector on each node can blame a change that bakes under `/prod/`. */
import type { Rule } from '../../../src/core/approval/index.js'
import { AuditHarness } from './audit-harness.js'
import { exampleAgent, group, json, minute, person, second } from './harness.js'

const humans = ['alice', 'bob', 'carol', 'dave']
export const quorum = ['bob', 'carol']
export const detectors = ['detector-1', 'detector-2', 'detector-3']

/** Two detectors or one person on call can roll a change back. Detectors can also freeze its paths. */
export const watched = {
  bake: { for: '15m', watch: ['errors'] },
  rollback: {
    plan: 'inverse',
    by: [
      { count: 2, group: 'detectors' },
      { count: 1, group: 'oncall' },
    ],
    freeze: '30m',
  },
} as const satisfies Partial<Rule>

/** Returns the signal that `watched` names, with independent sources. */
export const metricOf = (sources: readonly string[]) =>
  json({
    name: 'errors',
    unit: '1/s',
    direction: 'up',
    critical: 'yes',
    interval: '5s',
    sources: sources.map((id) => ({ id, kind: 'prometheus', query: 'errors' })),
  })

export function watchedHarness(): AuditHarness {
  const beside = detectors.map((id) =>
    person(id, { kind: 'service', node: id.replace('detector', 'node') }),
  )
  const people = [exampleAgent, ...humans.map((id) => person(id)), ...beside]
  const groups = [group('oncall', ['dave']), group('detectors', detectors)]
  const harness = new AuditHarness({ humans, people, prod: watched, groups }, 6)
  harness.tick(minute)
  harness.carry({ by: 'alice', set: { '/prod/a': 1 } }, quorum)
  harness.tick(minute)
  harness.tick(20 * minute)
  return harness
}

/** Activates a change and starts its bake. Returns its id. */
export function badChange(harness: AuditHarness, value = 2): string {
  const { changeId } = harness.carry({ by: 'alice', set: { '/prod/a': value } }, quorum)
  harness.tick(second)
  return changeId
}
