/** Random stories of staged changes, emergencies, rollbacks and passing time, and some readers to follow them. */
import fc from 'fast-check'
import type { Reader, Stage } from '../../../src/core/approval/index.js'
import type { Applied } from '../../../src/core/state-machine/index.js'
import type { AuditHarness } from './audit-harness.js'
import { emergency } from './emergencies.js'
import { minute } from './harness.js'
import { approvers, inEurope, plan, replicas } from './staged-changes.js'

const some = replicas.slice(0, 6)
export const viewers: readonly (Reader | 'tree' | undefined)[] = [
  ...some,
  ...some.map(inEurope),
  undefined,
  'tree',
]
export const paths = ['/prod/a', '/prod/b', '/prod/new'] as const
const plans: readonly (readonly Stage[])[] = [
  plan,
  [{ share: 100, bake: '5m' }],
  [
    { share: 30, bake: '0s' },
    { share: 60, bake: '1m' },
    { share: 100, bake: '1m' },
  ],
]

const change = fc.nat({ max: 2 })
const set = fc.dictionary(fc.constantFrom(...paths), fc.constantFrom(null, 1, 2, 3), {
  minKeys: 1,
  maxKeys: 3,
  noNullPrototype: true,
})
const move = fc.oneof(
  { weight: 4, arbitrary: fc.record({ stages: fc.constantFrom(...plans), set }) },
  { weight: 1, arbitrary: fc.record({ set }) },
  { weight: 2, arbitrary: fc.record({ urgent: set }) },
  {
    weight: 3,
    arbitrary: fc.record({ word: fc.constantFrom('rollback', 'detect', 'ratify'), change }),
  },
  { weight: 4, arbitrary: fc.record({ steer: fc.constantFrom('pause', 'resume', 'resume') }) },
  { weight: 8, arbitrary: fc.record({ minutes: fc.constantFrom(0.5, 2, 6, 11, 21, 25 * 60) }) },
)
type Move = typeof move extends fc.Arbitrary<infer M> ? M : never

export function play(
  harness: AuditHarness,
  script: readonly Move[],
  after: (applied: Applied) => void,
) {
  const ids: string[] = []
  const run = (...applied: readonly Applied[]): void => {
    applied.forEach(after)
  }
  const fieldsOf = (values: Readonly<Record<string, number | null>>) =>
    Object.fromEntries(
      Object.entries(values).filter(([path, value]) => value !== null || harness.modRevision(path)),
    )
  for (const one of script) {
    if ('minutes' in one) {
      run(harness.tick(one.minutes * minute))
    } else if ('steer' in one) {
      const { rollouts } = harness.machine.status()
      const found = rollouts.find(({ state }) => (state === 'paused') === (one.steer === 'resume'))
      run(harness.steer(one.steer, 'dave', found?.changeId ?? ids.at(-1) ?? 'ee'.repeat(16)))
    } else if ('word' in one) {
      const id = ids.at(-1 - one.change) ?? 'ee'.repeat(16)
      if (one.word === 'rollback') run(harness.askRollback('dave', id))
      else if (one.word === 'ratify') {
        for (const by of ['alice', 'carol']) run(harness.decide('ratify', by, id))
      } else run(harness.detect('detector-1', id))
    } else if ('urgent' in one) {
      const proposed = harness.propose(emergency(fieldsOf(one.urgent), 'dave'))
      ids.push(proposed.changeId)
      run(proposed)
      run(harness.approve('erin', proposed.changeId))
    } else {
      const { set: values, ...fields } = one
      const proposed = harness.propose({ by: 'alice', set: fieldsOf(values), ...fields })
      ids.push(proposed.changeId)
      run(proposed)
      for (const by of approvers) run(harness.approve(by, proposed.changeId))
    }
  }
}

export const scripts = fc.array(move, { minLength: 4, maxLength: 30, size: 'max' })
