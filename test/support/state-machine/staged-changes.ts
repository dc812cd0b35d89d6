/** A harness in which changes under `/prod/` can roll out in stages, be blamed by detectors and be overwritten. */
import type { Reader, Rule, Stage } from '../../../src/core/approval/index.js'
import { AuditHarness } from './audit-harness.js'
import { breakGlass } from './emergencies.js'
import { detectors, watched } from './watched-changes.js'
import { exampleAgent, group, minute, person, policy, rule } from './harness.js'

const humans = ['alice', 'bob', 'carol', 'dave', 'erin']
export const approvers = ['bob', 'carol']

export const plan: readonly Stage[] = [
  { share: 10, bake: '5m' },
  { labels: [{ name: 'region', value: 'eu' }], bake: '10m' },
  { share: 100, bake: '20m' },
]

export function stagedHarness(level = 7, prod: Partial<Rule> = watched): AuditHarness {
  const beside = detectors.map((id) =>
    person(id, { kind: 'service', node: id.replace('detector', 'node') }),
  )
  const harness = new AuditHarness(
    {
      humans,
      people: [exampleAgent, ...humans.map((id) => person(id)), ...beside],
      groups: [
        group('detectors', detectors),
        group('leads', ['alice', 'carol']),
        group('oncall', ['dave', 'erin']),
      ],
      prod,
      policies: [
        { name: 'break-glass', document: breakGlass },
        { name: 'plain', document: policy(rule('plain', ['/plain/**'])) },
      ],
    },
    level,
  )
  harness.tick(minute)
  harness.carry({ by: 'alice', set: { '/prod/a': 1, '/prod/b': 1 } }, approvers)
  harness.tick(minute)
  harness.tick(20 * minute)
  return harness
}

/** Activates a staged change, which then is in its first stage. Returns its id. */
export function startRollout(
  harness: AuditHarness,
  set: Readonly<Record<string, number | null>> = { '/prod/a': 2 },
  stages = plan,
): string {
  return harness.carry({ by: 'alice', set, stages }, approvers).changeId
}

/** Enough readers that some are in the first tenth of a rollout and some are not. */
export const replicas = Array.from({ length: 40 }, (_, n): Reader => ({ unit: `shop-${n}` }))

export const inEurope = (reader: Reader): Reader => ({
  ...reader,
  labels: [{ name: 'region', value: 'eu' }],
})
