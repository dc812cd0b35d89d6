/** The cast and the moves of the stories about standing approvals and temporary changes. */
import type { Rule, StandingApproval } from '../../../src/core/approval/index.js'
import type { Json } from '../../../src/core/signing/index.js'
import { glass, Scene } from './authority-stories.js'
import {
  day,
  group,
  json,
  keyOf,
  minute,
  outcome,
  person,
  rule,
  type ProposeFields,
} from './harness.js'
import { ReceiptHarness } from './receipt-harness.js'

/** The developer may neither propose nor approve. Everything under `staging/` is low-risk. */
export function routineHarness({ allowsForms = true, level = 16 } = {}): ReceiptHarness {
  const humans = ['alice', 'bob', 'carol', 'dave']
  const detectors = ['detector-1', 'detector-2']
  const harness = new ReceiptHarness(
    {
      humans,
      people: [
        ...[...humans, 'dev'].map((id) => person(id)),
        person('pipeline', { kind: 'agent', sponsor: 'alice', scope: ['/*/a', '/*/staging/**'] }),
        person('runner', { kind: 'service' }),
        ...detectors.map((id) =>
          person(id, { kind: 'service', node: id.replace('detector', 'node') }),
        ),
      ],
      keys: [
        ...[...humans, 'dev'].map((id) => keyOf(id)),
        keyOf('pipeline', { uses: ['propose'] }),
        keyOf('runner', { uses: ['check'] }),
        ...detectors.map((id) => keyOf(id, { uses: ['detect'] })),
      ],
      groups: [
        group('developers', ['dev', 'pipeline']),
        group('detectors', detectors),
        group('security', ['alice', 'dave']),
      ],
      genesis: {
        floor: {
          config: 2,
          sys: 2,
          lowRisk: ['/*/staging/**'],
          ...(allowsForms && { lowRiskPipelines: 'allow' }),
        },
      },
    },
    level,
  )
  harness.tick(minute)
  return harness
}

type Values = Readonly<Record<string, Json>>

export const asPipeline = {
  by: 'pipeline',
  sponsor: 'alice',
  provenance: { model: 'none', promptDigest: 'none', tool: 'test' },
} as const

export const twoStages = [
  { share: 10, bake: '1h' },
  { share: 100, bake: '1h' },
]

export const usualRule = (fields: Partial<Rule> = {}): Rule =>
  rule('all', ['**'], {
    bake: { for: '3h', overlap: 'allow', watch: ['errors'] },
    rollback: { plan: 'inverse', by: [{ count: 1, group: 'operators' }] },
    ...fields,
  })

/** It begins with `a` and `b` at 1. */
export class RoutineScene extends Scene {
  /** The change that `allow` or `use` has proposed last. */
  last = ''

  constructor(harness: ReceiptHarness, name: string) {
    super(harness, name)
    this.rules(usualRule(), glass('**'))
    this.set({ a: 1, b: 1 })
  }

  /** By default, developers may set `a` from 0 to 9. Returns the state of the change, or the code of its refusal. */
  allow(fields: Partial<StandingApproval> = {}, approvers = ['bob', 'carol']): string {
    const { harness, name } = this
    const document: StandingApproval = {
      people: [],
      groups: ['developers'],
      until: harness.now + 30 * day,
      perDay: 100,
      stages: 'none',
      ...(!fields.forms && {
        choices: [[{ path: this.at('a'), min: 0, max: 9, type: 'integer' }]],
      }),
      ...fields,
    }
    const proposed = harness.propose({
      by: 'alice',
      kind: 'policy',
      set: { [`/sys/standing/${name}`]: json(document) },
    })
    this.last = proposed.changeId
    if (outcome(proposed) !== 'OPEN') return outcome(proposed)
    for (const one of approvers) harness.approve(one, this.last)
    return harness.state(this.last)
  }

  allowValue(path: string, value: Json): string {
    return this.allow({ choices: [[{ path: this.at(path), values: [value] }]] })
  }

  allowImages(path = 'staging/image'): string {
    return this.allow({
      people: ['pipeline'],
      groups: [],
      stages: 'required',
      forms: [{ path: this.at(path), prefix: 'shop/web:' }],
    })
  }

  use(values: Values, fields: Partial<ProposeFields> = {}): string {
    const proposed = this.harness.propose({
      by: 'dev',
      standing: this.name,
      set: this.under(values),
      ...fields,
    })
    this.last = proposed.changeId
    this.harness.tick()
    return outcome(proposed)
  }

  /** Returns `a` and `b` after this time, and after one more Tick for what follows from it. */
  after(ms: number): Json {
    this.harness.tick(ms)
    this.harness.tick()
    return [this.value('a'), this.value('b')]
  }
}

export type RoutineStory = readonly [
  title: string,
  expected: Json,
  play: (scene: RoutineScene) => Json,
]
