/** What a node concludes from its own samples while a change goes out, of fleets and changes that are made up. */
import t from 'tap'
import { makeDeliveryCheck, type Reader, type Stage } from '../../../../src/core/approval/index.js'
import { isReached } from '../../../../src/core/approval/delivery.js'
import type { LiveChange } from '../../../../src/domain/queries/incidents/suspects.js'
import type { SelectionView, StageMove } from '../../../../src/domain/queries/views.js'
import type { MetricFacts } from '../../../../src/server/node/ports/index.js'
import { CanaryWatch } from '../../../../src/server/node/incidents/metric-watches.js'
import type { Round } from '../../../../src/domain/incidents/index.js'
import { noise } from '../../../domain/incidents/metrics.js'

const second = 1000
const start = 1_700_000_000_000
const changeId = '5c1f09aa'.repeat(4)
const stages: readonly Stage[] = [
  { share: 10, bake: '5m' },
  { share: 50, bake: '5m' },
  { share: 100, bake: '5m' },
]
const replicas = Array.from({ length: 40 }, (_, n) => `unit-${n}`)
const has = (unit: string, upTo: number): boolean => isReached(stages, upTo, changeId, { unit })

const metric: MetricFacts = {
  name: 'errors',
  unit: '1/s',
  direction: 'up',
  critical: true,
  intervalMs: second,
  state: 'fresh',
  failing: false,
  sources: [
    {
      id: 'prom',
      kind: 'prometheus',
      state: 'fresh',
      problem: null,
      last: null,
      ageMs: 0,
      units: replicas.length,
    },
  ],
}

/** A look every second, after a sample of every replica; `null`: the replica is silent. */
class Fleet {
  readonly watch: CanaryWatch
  /** What each replica has beside its noise. */
  harm: (replica: string) => number | null = () => 0
  now = start
  readonly moves: StageMove[] = []
  selections?: SelectionView[]
  readonly #rounds: Round[] = []
  readonly #draw = noise(7)

  constructor() {
    this.watch = new CanaryWatch({
      roundsOf: (_metric, _source, after) =>
        this.#rounds.filter(({ at }) => at > after).slice(-120),
      readerOf: (_metric, _source, unit) => ({ unit }),
    })
    this.pass(60)
  }

  begin(stage: number): void {
    this.moves.push({ stage, at: this.now, index: this.moves.length + 1 })
  }

  /** Seconds until the change is called bad; undefined: it is not. */
  pass(
    seconds: number,
  ): { readonly after: number; readonly why: string; readonly isBlamed: boolean } | undefined {
    for (let after = 1; after <= seconds; after += 1) {
      this.now += second
      const values = new Map<string, number>()
      for (const replica of replicas) {
        const harm = this.harm(replica)
        const noisy = 10 + this.#draw()
        if (harm !== null) values.set(replica, noisy + harm)
      }
      this.#rounds.push({ at: this.now, values })
      const [bad] = this.watch.check(this.#changes(), [metric], this.now)
      if (bad !== undefined) {
        return { after, why: bad.alert.why, isBlamed: (bad.byUnits?.culprit.score ?? 0) > 0 }
      }
    }
    return undefined
  }

  #changes(): readonly LiveChange[] {
    const [first] = this.moves
    if (first === undefined) return []
    return [
      {
        changeId,
        contentDigest: '',
        title: 'Raise the limit',
        paths: ['/prod/a'],
        at: first.at,
        triggers: ['errors'],
        mayFreeze: true,
        rollout: {
          stages,
          moves: this.moves,
          ...(this.selections && { selections: this.selections }),
        },
      },
    ]
  }
}

await t.test('harm where the change is, and nowhere else', async (t) => {
  const fleet = new Fleet()
  fleet.harm = (replica) => (has(replica, 0) && fleet.moves.length > 0 ? 30 : 0)
  fleet.begin(0)
  const found = fleet.pass(60)
  t.equal(found?.after, 41, 'the warm-up, and three samples that are ten seconds apart')
  t.match(found?.why, /^prom: the \d replicas with the change measure (29|3\d)(\.\d)? 1\/s more/)
  t.match(fleet.watch.facts(), [{ changeId, signal: 'errors', stage: 0, verdict: 'worse' }])
  t.notOk(fleet.watch.isInnocent(changeId, 'errors', fleet.now - 3 * second))
})

await t.test('the units that the nodes have selected are compared, not the share', async (t) => {
  const fleet = new Fleet()
  const selected = replicas.filter((replica) => !has(replica, 0)).slice(0, 4)
  fleet.selections = []
  fleet.begin(0)
  t.equal(fleet.pass(100), undefined, 'nobody has it yet')
  fleet.selections.push({ cutPpm: 0, units: selected, index: 2, at: fleet.now })
  fleet.harm = (replica) => (selected.includes(replica) ? 30 : 0)
  t.match(fleet.pass(60), { why: /^prom: the 4 replicas with the change/, isBlamed: true })
})

await t.test('a later stage is held against what was before the first one', async (t) => {
  const fleet = new Fleet()
  fleet.begin(0)
  t.equal(fleet.pass(200), undefined)
  fleet.begin(1)
  fleet.harm = (replica) => (has(replica, 1) ? 30 : 0)
  t.match(fleet.pass(60), { isBlamed: true })
})

await t.test('when all suffer alike it is not the change', async (t) => {
  const fleet = new Fleet()
  fleet.begin(0)
  t.equal(fleet.pass(20), undefined)
  const since = fleet.now
  fleet.harm = () => 30
  t.equal(fleet.pass(200), undefined)
  t.ok(fleet.watch.isInnocent(changeId, 'errors', since))
  t.notOk(fleet.watch.isInnocent(changeId, 'latency', since), 'nothing is known by another signal')
})

await t.test('silence of those that have it', async (t) => {
  const fleet = new Fleet()
  fleet.begin(0)
  t.equal(fleet.pass(5), undefined)
  fleet.harm = (replica) => (has(replica, 0) ? null : 0)
  t.match(fleet.pass(5), { after: 3, why: /stopped reporting/, isBlamed: true })
})

await t.test('silence that most of the others share is not the change', async (t) => {
  const fleet = new Fleet()
  fleet.begin(0)
  t.equal(fleet.pass(5), undefined)
  const spared = replicas.filter((replica) => !has(replica, 0)).slice(0, 5)
  fleet.harm = (replica) => (spared.includes(replica) ? 0 : null)
  t.equal(fleet.pass(20), undefined)
})

await t.test('one of two sources does not decide alone while the other warms up', async (t) => {
  const [prom] = metric.sources
  const rounds = (isSilent: boolean): Round[] =>
    Array.from({ length: 65 }, (_, n) => {
      const heard = replicas.filter((replica) => !(isSilent && n >= 62 && has(replica, 0)))
      return { at: start + n * second, values: new Map(heard.map((replica) => [replica, 1])) }
    })
  const watch = new CanaryWatch({
    roundsOf: (_metric, source, after) => rounds(source === 'probe').filter(({ at }) => at > after),
    readerOf: (_metric, _source, unit) => ({ unit }),
  })
  const at = start + 59 * second
  const rollout = { stages, moves: [{ stage: 0, at, index: 1 }] }
  const change = { changeId, contentDigest: '', title: '', paths: [], mayFreeze: true }
  const both = { ...metric, sources: ['prom', 'probe'].map((id) => ({ ...prom!, id })) }
  t.same(
    watch.check([{ ...change, at, triggers: ['errors'], rollout }], [both], at + 5 * second),
    [],
  )
  t.match(watch.facts(), [{ verdict: 'no data' }, { verdict: 'silent' }])
})

await t.test('the last stage leaves nobody to compare with', async (t) => {
  const fleet = new Fleet()
  fleet.begin(0)
  fleet.begin(2)
  fleet.harm = (replica) => (has(replica, 0) ? 30 : 0)
  t.equal(fleet.pass(20), undefined)
  t.same(fleet.watch.facts(), [])
})

await t.test('who has it, when a stage chooses by labels', async (t) => {
  const region = (value: string) => [{ name: 'region', value }]
  const byRegion: readonly Stage[] = [
    { labels: region('eu'), bake: '5m' },
    { share: 100, bake: '5m' },
  ]
  const readers: Readonly<Record<string, Reader>> = {
    eu: { unit: 'eu', labels: region('eu') },
    us: { unit: 'us', labels: region('us') },
    mute: { unit: 'mute' },
  }
  const having = makeDeliveryCheck(
    { changeId, stages: byRegion, moves: [{ index: 1 }] },
    (replica) => readers[replica],
  )
  t.same(['eu', 'us', 'mute', 'new'].map(having), [true, false, undefined, undefined])
})

await t.test('of two changes that share units, the one that did it', async (t) => {
  const guilty = 'a'.repeat(32)
  const shared = 'b'.repeat(32)
  // All replicas of the other change have the guilty one too.
  const selected = { [guilty]: replicas.slice(0, 6), [shared]: replicas.slice(0, 4) }
  const problems = (replica: string): boolean => replicas.indexOf(replica) < 6
  const draw = noise(5)
  const rounds = Array.from({ length: 120 }, (_, n): Round => {
    const harm = (replica: string): number => (n >= 60 && problems(replica) ? 30 : 0)
    return {
      at: start + n * second,
      values: new Map(replicas.map((replica) => [replica, 10 + draw() + harm(replica)])),
    }
  })
  const begun = start + 59 * second
  const change = (id: string): LiveChange => ({
    changeId: id,
    contentDigest: '',
    title: id,
    paths: [`/prod/${id}`],
    at: begun,
    triggers: ['errors'],
    mayFreeze: true,
    rollout: {
      stages,
      moves: [{ stage: 0, index: 1, at: begun }],
      selections: [{ cutPpm: 0, units: selected[id] ?? [], index: 2, at: begun }],
    },
  })
  for (const order of [
    [guilty, shared],
    [shared, guilty],
  ]) {
    const watch = new CanaryWatch({
      roundsOf: (_metric, _source, after) => rounds.filter(({ at }) => at > after),
      readerOf: (_metric, _source, unit) => ({ unit }),
    })
    const bad = watch.check(order.map(change), [metric], start + 120 * second)
    t.same(
      watch.facts().map(({ verdict }) => verdict),
      ['worse', 'worse'],
    )
    t.same(
      bad.map(({ byUnits }) => byUnits?.culprit.changeId),
      [guilty],
    )
  }
})

await t.test('of large fleets one signal after the other is begun, and none is left out', (t) => {
  const many = Array.from({ length: 1000 }, (_, n) => `unit-${n}`)
  const rounds = Array.from({ length: 100 }, (_, n) => ({
    at: start + n * second,
    values: new Map(many.map((replica) => [replica, n % 7])),
  }))
  const now = start + rounds.length * second
  const watch = new CanaryWatch({
    roundsOf: (_metric, _source, after) => rounds.filter(({ at }) => at > after),
    readerOf: (_metric, _source, unit) => ({ unit }),
  })
  const names = ['errors', 'latency', 'timeouts']
  const change: LiveChange = {
    changeId,
    contentDigest: '',
    title: '',
    paths: [],
    at: now,
    triggers: names,
    mayFreeze: false,
    rollout: { stages, moves: [{ stage: 0, at: now, index: 1 }] },
  }
  const metrics = names.map((name) => ({ ...metric, name }))
  const begun = [1, 2, 3, 4].map((check) => {
    watch.check([change], metrics, now + check * second)
    return watch.facts().length
  })
  t.same(begun, [1, 2, 3, 3])
  t.end()
})
