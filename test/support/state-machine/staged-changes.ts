/** A world in which changes below `/prod/` may go out in stages, be blamed for harm, and be written over. */
import type { Reader, Stage } from '../../../src/approval/index.js'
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

export function stagedHarness(level = 7): AuditHarness {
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
      prod: watched,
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

/** One that is active, and has reached its first stage. */
export function goingOut(
  harness: AuditHarness,
  set: Readonly<Record<string, number | null>> = { '/prod/a': 2 },
  stages = plan,
): string {
  return harness.carry({ by: 'alice', set, stages }, approvers).changeId
}

/** Whoever is among the first tenth of this change, and whoever is not. */
export const units = Array.from({ length: 40 }, (_, n): Reader => ({ unit: `shop-${n}` }))

export const inEurope = (reader: Reader): Reader => ({
  ...reader,
  labels: [{ name: 'region', value: 'eu' }],
})
