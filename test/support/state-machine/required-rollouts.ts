/** A cluster whose rules require stages under `/prod/`, and a promotion from `/staging/` to `/live/`. */
import type { Rule, Stage } from '../../../src/core/approval/index.js'
import { AuditHarness } from './audit-harness.js'
import { breakGlass } from './emergencies.js'
import {
  group,
  json,
  minute,
  person,
  policy,
  rule,
  type HarnessOptions,
  type ProposeFields,
  type StateMachineHarness,
} from './harness.js'

export const approvers = ['bob', 'carol']
export const canary: Stage = { labels: [{ name: 'canary', value: 'yes' }], bake: '5m' }
export const tenth: Stage = { share: 10, bake: '5m' }
export const everybody: Stage = { share: 100, bake: '15m' }
export const stages = [tenth, everybody]

export const undoable = {
  bake: { for: '15m' },
  rollback: { plan: 'inverse', by: [{ count: 1, group: 'operators' }] },
} as const satisfies Partial<Rule>

export const promoted = { promote: { from: '/staging/', to: '/live/', stood: '1h' } }

export function withRollouts(prod: Partial<Rule> = { stages }, ...more: Rule[]): HarnessOptions {
  const humans = ['alice', 'bob', 'carol']
  const glass = breakGlass.rules.map((one) => ({ ...one, paths: ['/**'] }))
  const environments = [
    rule('staging', ['/staging/**'], undoable),
    rule('live', ['/live/**'], { ...undoable, ...promoted }),
  ]
  return {
    people: [person('analyser', { kind: 'service' }), ...humans.map((id) => person(id))],
    groups: [group('oncall', humans), group('leads', humans)],
    prod: { ...undoable, ...prod },
    policies: [{ name: 'others', document: policy(...glass, ...environments, ...more) }],
  }
}

export function rolloutHarness(prod?: Partial<Rule>, ...more: Rule[]): AuditHarness {
  const harness = new AuditHarness(withRollouts(prod, ...more), 13)
  harness.tick(minute)
  return harness
}

/** Proposes a change and approves it, whether or not it becomes active. Returns its id. */
export function approved(harness: StateMachineHarness, fields: Omit<ProposeFields, 'by'>): string {
  const { changeId } = harness.propose({ by: 'alice', ...fields })
  for (const by of approvers) harness.approve(by, changeId)
  return changeId
}

/** Returns the fields of a proposed rollback. */
export function undoing(
  harness: StateMachineHarness,
  changeId: string,
  set: NonNullable<ProposeFields['set']>,
): ProposeFields {
  const { contentDigest } = harness.change(changeId)
  return { by: 'alice', kind: 'rollback', target: { changeId, contentDigest }, set }
}

/** Meets each refusal of required stages and promotions once, for a recorded log. It needs feature level 13. */
export function meetRequiredRollouts(harness: StateMachineHarness): void {
  const rules = policy(
    rule('staged', ['/staged/**'], { ...undoable, stages, bake: { for: '15m', overlap: 'allow' } }),
    rule('risky', ['/risky/**'], { ...undoable, risk: { high: { stages: [canary, ...stages] } } }),
    rule('staging', ['/staging/**'], undoable),
    rule('live', ['/live/**'], promoted),
  )
  approved(harness, { set: { '/sys/policies/rollouts': json(rules) } })
  const propose = (fields: Omit<ProposeFields, 'by'>) => harness.propose({ by: 'alice', ...fields })
  const set = { '/staged/a': 1 }
  propose({ set })
  propose({ set, stages: [{ share: 20, bake: '5m' }, everybody] })
  propose({ set, stages, rollback: { plan: 'none' } })
  propose({ set, stages, rollback: { plan: 'inverse', until: '1m' } })
  propose({ set: { '/live/a': 1 } })
  approved(harness, { set, stages })
  const second = approved(harness, { set: { '/staged/a': 2 }, stages })
  approved(harness, { set: { '/staging/a': 1 } })
  approved(harness, { set: { '/live/a': 1 } })
  harness.activate('alice', approved(harness, { set: { '/live/a': 1 }, activate: 'manual' }))
  const risky = propose({ set: { '/risky/a': 1 }, activate: 'manual' }).changeId
  for (const minutes of [1, 5, 5]) harness.tick(minutes * minute)
  for (const by of approvers) harness.approve(by, risky)
  harness.activate('alice', risky)
  harness.tick(60 * minute)
  harness.propose(undoing(harness, second, set))
}
