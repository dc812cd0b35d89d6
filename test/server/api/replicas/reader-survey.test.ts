/** Which readers the verdict names, on a clock that the test moves. */
import t from 'tap'
import { atOnce, mapInSteps } from '../../../../src/base/steps.js'
import {
  describeReaders,
  selectFindings,
} from '../../../../src/domain/cluster-health/reader-verdict.js'
import type { KnownReplica } from '../../../../src/domain/rollouts/index.js'
import { noReplicas, Sightings } from '../../../../src/server/api/replicas/index.js'
import {
  behindMsMax,
  sightingMs,
  sightingsPerSourceMax,
} from '../../../../src/server/api/replicas/limits.js'
import { ReaderSurvey } from '../../../../src/server/api/replicas/stuck-readers/reader-survey.js'
import { FakeCluster } from '../../../support/fake-cluster.js'
import { AuditHarness } from '../../../support/state-machine/audit-harness.js'

const harness = new AuditHarness({}, 8)
harness.tickTo(Date.now())
const closed = { paths: ['/prod/bank/**'], people: ['alice'], groups: [] }
harness.carry({ by: 'alice', set: { '/sys/readers/bank': closed }, kind: 'policy' }, [
  'bob',
  'carol',
])
harness.carry({ by: 'alice', set: { '/prod/shop/a': 1 } }, ['bob', 'carol'])
const revision = harness.machine.reads.get('/prod/shop/a')?.modRevision ?? 0
const { present } = new FakeCluster({ harness, size: 1 }).first

const replica = (name: string, fields: Partial<KnownReplica> = {}): KnownReplica => ({
  unit: name,
  person: 'shop',
  signer: 'shop',
  reads: ['/prod/shop/'],
  revision,
  startedAt: 0,
  revisionSince: 0,
  heardAt: 0,
  presence: 'reporting',
  ...fields,
})

function setup() {
  const state = {
    nowMs: 0,
    units: [] as KnownReplica[],
    changes: harness.machine.reads.deliveries(),
  }
  const fleet = {
    ...noReplicas,
    units: () => mapInSteps(state.units, (one) => one),
    deliveries: () => state.changes,
  }
  const survey = new ReaderSurvey(
    fleet,
    present,
    () => 0,
    () => state.nowMs,
  )
  const after = (ms: number): ReaderSurvey['all'] => {
    state.nowMs += ms
    atOnce(survey.update())
    return survey.all
  }
  return { state, survey, after }
}

await t.test(
  'units that hold back an old change are one finding, without anything restricted',
  (t) => {
    const { state, after } = setup()
    const problem = { kind: 'refused', revision: 2, since: 0, why: 'quotes a value' } as const
    state.units = Array.from({ length: 10_000 }, (_, n) => replica(`u${n}`, { problem }))
    state.units.push(
      replica('vault', { person: 'bank', signer: 'relay', reads: ['/prod/bank/'], problem }),
    )
    const common = { kind: 'refusing', revision: 2, isFault: true }
    t.strictSame(after(0), [
      { ...common, person: 'bank', through: 'relay', units: 1 },
      { ...common, person: 'shop', name: 'u0', units: 10_000 },
    ])
    state.units = [
      replica('cured'),
      replica('ended', { heardAt: -61_000, problem }),
      replica('gone', { presence: 'left', problem }),
      replica('dead', { problem: { ...problem, kind: 'silent' } }),
    ]
    t.same(after(0), [])
    t.end()
  },
)

await t.test('units that take a change in turns are not stuck, and the one that stays is', (t) => {
  const { state, after } = setup()
  state.units = ['a', 'b', 'c'].map((name) =>
    replica(name, { revision: 1, readMode: { kind: 'library', hasIdentity: false } }),
  )
  t.same(after(0), [])
  for (const [at, name] of ['a', 'b'].entries()) {
    state.units[at] = replica(name)
    t.same(after(behindMsMax), [])
  }
  t.same(after(behindMsMax - 1), [])
  t.match(after(1), [{ kind: 'behind', name: 'c', revision: 1, units: 1, isFault: true }])
  state.changes = []
  t.equal(after(behindMsMax).length, 1, 'also when the change is no longer among the latest')
  state.units[2] = replica('c')
  t.same(after(0), [])
  t.end()
})

await t.test('units behind stopped turns are named at once, in a note', async (t) => {
  const { state, after } = setup()
  const turn = { state: 'waiting', revision: 2, isStopped: true } as const
  state.units = ['a', 'b'].map((name) => replica(name, { revision: 1, isRestartDue: true, turn }))
  t.match(after(0), [{ kind: 'stopped', revision: 1, units: 2, isFault: false }])
  t.match(describeReaders(after(behindMsMax)).suspicion, [{ text: 'have harmed another replica' }])
})

await t.test('units that a restore would harm are a fault, with advice of its own', async (t) => {
  const { state, after } = setup()
  const turn = { state: 'waiting', revision: 1_000_000_000, isStopped: true } as const
  state.units = [replica('a', { isRestartDue: true, turn })]
  t.match(describeReaders(after(0)).fault, [
    { kind: 'reader-unrestored', detail: 'Propose the lost values again' },
  ])
})

await t.test('a unit that restarts late on purpose fails no check', async (t) => {
  const { state, after } = setup()
  state.units = [
    replica('due', { revision: 1, isRestartDue: true }),
    replica('signalled', { revision: 1, isOnlySignalled: true }),
    replica('older', { revision: 1 }),
  ]
  after(0)
  t.match(after(behindMsMax), [{ name: 'older', units: 1, isFault: false }])
})

await t.test(
  'anonymous callers neither fill the verdict nor hide a service, and are forgotten',
  (t) => {
    const { survey, after } = setup()
    survey.sightings.note({ kind: 'stuck', person: 'shop', isFault: true })
    for (let n = 0; n < 5000; n++) {
      survey.sightings.note({
        kind: 'stuck',
        host: `127.0.${n % 250}.1`,
        name: `a${n}`,
      })
      survey.sightings.note({ kind: 'stuck', person: 'busy', name: `a${n}`, isFault: true })
    }
    const { fault, suspicion } = describeReaders(after(sightingMs - 1))
    t.same([fault.length, suspicion.length], [sightingsPerSourceMax + 1, 6])
    t.match([fault.at(-1)?.text, suspicion.at(-1)?.text], ['The reader shop', 'More readers'])
    t.same(after(1), [])
    t.end()
  },
)

await t.test('the word of an anonymous edge is no fault, and carries no text of its own', (t) => {
  const sightings = new Sightings(() => 0)
  const stuck = { kind: 'stuck', person: 'shop', host: '127.0.0.2', isFault: true }
  const bad = [
    { kind: 'run this' },
    { name: 'run this' },
    { person: 'run this' },
    { name: 'a', host: '::1%run-this' },
  ]
  sightings.passedOn({ host: '127.0.0.3' }, [
    { ...stuck, through: 'run this' },
    ...bad.map((one) => ({ ...stuck, ...one })),
  ])
  t.same(sightings.current(), [{ ...stuck, isFault: false, through: '127.0.0.3' }])
  sightings.passedOn({ person: 'edge' }, [stuck])
  t.same(sightings.current()[0], { ...stuck, through: 'edge' })
  t.end()
})

await t.test(
  'a reader that says that it is stuck is a fault if it is a service or an edge',
  async (t) => {
    const sightings = new Sightings(() => 0)
    sightings.passedOn({ person: 'alice' }, [{ kind: 'stuck' }])
    sightings.passedOn({ person: 'shop' }, [{ kind: 'stuck' }], true)
    sightings.passedOn({ person: 'west' }, [{ kind: 'stuck', isEdge: true, revision: 7 }])
    t.same(sightings.current(), [
      { person: 'shop', kind: 'stuck', isEdge: false, isFault: true },
      { person: 'west', kind: 'stuck', isEdge: true, isFault: true, revision: 7 },
      { person: 'alice', kind: 'stuck', isEdge: false, isFault: false },
    ])
  },
)

await t.test('only attempts that follow each other soon are repeats', (t) => {
  let nowMs = 0
  const sightings = new Sightings(() => nowMs++)
  const begin = (): (() => number) => sightings.attempt({}, 'same')
  t.same(
    [begin(), begin(), begin()].map((end) => end()),
    [1, 1, 1],
  )
  t.equal(begin()(), 2)
  nowMs += sightingMs
  t.equal(begin()(), 1)
  t.end()
})

await t.test('a reader that a node or an edge of 0.6 takes for old is not named', async (t) => {
  const { survey, after } = setup()
  const older = { kind: 'older', host: '127.0.0.1', prefix: '/prod/' }
  const guest = { ...older, kind: 'guest' }
  const lockedOut = { kind: 'locked-out', person: 'shop' }
  survey.heard('node-2', [older, lockedOut], [older, guest, { kind: 'guest', isEdge: true }])
  survey.sightings.passedOn({ person: 'west' }, [older])
  t.same([after(1), survey.guests], [[lockedOut], [guest]])
})

await t.test('no number of other readers hides an edge that needs the old CA', async (t) => {
  const { survey, after } = setup()
  const edge = { kind: 'old-ca', person: 'west', isEdge: true, isFault: false }
  const others = Array.from({ length: 60 }, (_, at) => ({ kind: 'stuck', host: `127.0.0.${at}` }))
  survey.heard('node-2', selectFindings([...others, edge]), [])
  survey.heard('node-3', selectFindings(others), [])
  t.match(after(1), { length: 6, 0: edge })
})
