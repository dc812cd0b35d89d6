/** No step of a conclusion does the costly work for a whole fleet: a hash of a name, or a search in the history. */
import t from 'tap'
import type { Delivery } from '../../../../src/core/approval/index.js'
import { Verdicts, type KnownReplica } from '../../../../src/domain/rollouts/index.js'
import {
  Conclusions,
  type ResponderSituation,
} from '../../../../src/server/node/replicas/conclusions.js'
import type { RecentChange } from '../../../../src/server/node/replicas/recent-changes.js'
import { fleet, problem, rollout } from '../../../domain/rollouts/fleet.js'

const size = 10_000
const lookupsInStepMax = 1500
const selections = [{ cutPpm: 500_000, units: [], index: 11 }]
const atOnceOver = [50, 90, 100].map((share) => ({ share, bake: '0s' }))

interface Case {
  readonly expected: string | undefined
  readonly delivery?: Partial<Delivery>
  readonly units: Partial<KnownReplica>
  readonly rolledBackAt?: number
}

const cases: Readonly<Record<string, Case>> = {
  'nobody is selected yet': { expected: 'select', units: {} },
  'a stage passes': {
    expected: 'pass',
    delivery: { stages: atOnceOver, selections },
    units: { revision: 11 },
  },
  'all fail': {
    expected: 'failure',
    delivery: { selections: [{ cutPpm: 1_000_000, units: [], index: 11 }] },
    units: { revision: 11, ...problem('died', 11) },
  },
  'all have left': {
    expected: undefined,
    delivery: { selections },
    units: { revision: 11, presence: 'left' },
  },
  'all still fail after the rollback': {
    expected: undefined,
    delivery: { selections },
    units: { revision: 11, ...problem('died', 11) },
    rolledBackAt: 12,
  },
}

for (const [name, { expected, delivery, units: fields, rolledBackAt }] of Object.entries(cases)) {
  await t.test(name, (t) => {
    let lookups = 0
    const counted =
      <Given, Found>(find: (given: Given) => Found) =>
      (given: Given): Found => {
        lookups += 1
        return find(given)
      }
    const reach = rollout(delivery, rolledBackAt)
    reach.positionOf = counted(reach.positionOf.bind(reach))
    reach.deliveredAt = counted(reach.deliveredAt.bind(reach))
    const change = {
      reach,
      changeId: 'c'.repeat(32),
      delivery: reach.change.delivery,
      watch: [],
      reports: { from: [], applied: 100 },
      wants: ['select', 'pass', 'recovered'],
      ...(rolledBackAt && { rollback: { index: rolledBackAt, at: 0 } }),
    } as unknown as RecentChange
    const units = fleet(size, fields)
    const person = { content: { kind: 'json', value: { status: 'active' } } }
    const verdicts = new Verdicts()
    const situation: ResponderSituation = {
      obstacleOf: () => undefined,
      rulingOn: (id) => verdicts.about(id),
      nowMs: 100_000,
      listensSince: 0,
      units,
      troubled: units,
      outsideCauses: new Map(),
      isSignalGood: () => true,
      isSuspect: () => false,
      history: { changes: [reach], revisionAt: counted((time) => Math.floor(time / 1000)) },
      reads: { get: () => person, services: () => [] },
    }
    const steps = (function* () {
      yield* verdicts.update([change], situation)
      return yield* new Conclusions().about(change, situation)
    })()
    const inSteps: number[] = []
    let step
    do {
      lookups = 0
      step = steps.next()
      inSteps.push(lookups)
    } while (step.done !== true)
    const { value } = step
    t.equal(value?.kind === 'tally' ? value.tally.verdict : value?.kind, expected)
    t.ok(inSteps.reduce((sum, count) => sum + count) >= size, 'the lookups are counted')
    t.same(
      inSteps.filter((count) => count > lookupsInStepMax),
      [],
    )
    t.end()
  })
}
