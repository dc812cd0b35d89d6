/** A cluster with the two environments of `init`: stages in production, and reports in both. */
import type { Person, Rule } from '../../../src/core/approval/index.js'
import { group, minute, person, policy, rule, StateMachineHarness } from './harness.js'
import { approved, approvers, stages } from './required-rollouts.js'
import { joiningShop } from './scoped-services.js'
import { reported, stood, tally, withDetectors } from './tallies.js'

interface Setup {
  readonly level?: number
  /** The scope of the service `shop`. */
  readonly scope?: readonly string[]
  readonly live?: Partial<Rule>
}

export function usualHarness({
  level = 19,
  scope = ['/live/shop/**', '/staging/shop/**'],
  live = {},
}: Setup = {}): StateMachineHarness {
  const watched = {
    ...reported,
    bake: { for: '15m', overlap: 'allow', reports: { from: ['fleet'] } },
  } as const
  const document = policy(
    rule('low-risk', ['/staging/**'], watched),
    rule('prod-default', ['/live/**'], { ...watched, ...live }),
  )
  const { people = [], groups = [], ...rest } = withDetectors()
  const reporter: Person = person('reporter', { kind: 'service' })
  const harness = new StateMachineHarness({
    ...rest,
    people: [...people, reporter],
    groups: [...groups, group('fleet', ['reporter'])],
    genesis: { featureLevel: level },
    policies: [{ name: 'environments', document }],
  })
  harness.tick(minute)
  harness.carry(joiningShop(harness, { scope }), approvers)
  return harness
}

export const staged = { live: { stages } } as const

/** Two of the three nodes sign how the replicas of a change fare. */
export function signRecords(
  harness: StateMachineHarness,
  changeId: string,
  wellMs: number,
  replicas?: 'unwell',
): void {
  for (const node of [1, 2])
    tally(harness, node, changeId, stood(harness, changeId, wellMs, replicas))
}

/** Sets a value in staging, and proposes and approves its promotion. */
export function promote(
  harness: StateMachineHarness,
  name: string,
): { readonly source: string; readonly changeId: string } {
  const source = approved(harness, { set: { [`/staging/${name}`]: 1 } })
  harness.tick(minute)
  harness.tick(minute)
  const changeId = approved(harness, { set: { [`/live/${name}`]: 1 }, dependsOn: [source] })
  return { source, changeId }
}
