/** Whose turn it is. The change is delivered at revision 10, and its rollback at 20. */
import t from 'tap'
import { unwrittenEnd } from '../../../../src/core/approval/index.js'
import { atOnce } from '../../../../src/base/steps.js'
import type { KnownReplica, Turn, TurnQuestion } from '../../../../src/domain/rollouts/index.js'
import type { DeliveredChange } from '../../../../src/domain/queries/index.js'
import { TurnQueues } from '../../../../src/server/api/replicas/turn-requests.js'
import { inTurn, listed, trouble, replica } from '../../../domain/rollouts/fleet.js'

function changeAt(index: number, fields: Partial<DeliveredChange> = {}): DeliveredChange {
  const changeId = String(index).padStart(32, '0')
  return {
    changeId,
    contentDigest: '',
    title: '',
    paths: ['/prod/a'],
    at: 0,
    delivery: { changeId, moves: [{ index }] },
    triggers: [],
    mayFreeze: false,
    watch: [],
    wants: [],
    tallies: [],
    ...fields,
  }
}

const change = changeAt(10)
const undone = changeAt(10, { rollback: { index: 20, at: 0, paths: ['/prod/a'] } })

const kinds = (old: number, next: number): Readonly<Record<string, Partial<KnownReplica>>> => ({
  waits: { revision: old, ...inTurn('waiting', next) },
  takes: { revision: old, ...inTurn('taking', next) },
  idles: { revision: old },
  well: { revision: next },
  harmed: trouble('failing', next, 0),
  fails: trouble('failing', old, 0),
  unhelped: { ...trouble('failing', old, 0), revision: next },
  stopped: { ...trouble('failing', next, 0), presence: 'left', heardAt: 50_000 },
  vanished: { ...trouble('silent', next, 0), heardAt: 50_000 },
  fresh: { revision: next, revisionSince: 95_000 },
  back: trouble('died', old, 0),
  broken: { ...trouble('failing', next, 0), revision: 30 },
  restarted: {
    revision: next,
    isSettling: true,
    cure: { failedWith: old, revision: old },
    revisionSince: 99_000,
  },
  lost: trouble('silent', next, 20_000),
  stranger: { ...trouble('failing', next, 0), person: 'liar', signer: 'liar' },
  posed: { ...trouble('failing', next, 0), signer: 'liar' },
})

function ask(
  changes: readonly DeliveredChange[],
  replicas: readonly KnownReplica[],
  question: Partial<TurnQuestion>,
  revision = 100,
): Promise<Turn> {
  const queues = new TurnQueues({
    fleet: {
      units: () => listed(replicas),
      isComplete: () => true,
      listensSince: () => 0,
      deliveries: () => changes,
    },
    reads: {
      deliveredWith: (revision) => [changeAt(revision)],
      filterFor: (person) => ({ sees: () => person === 'shop' }),
    },
    present: { get: () => undefined, revision: () => revision },
    clock: { wallMs: () => 0 },
    timeSlices: { run: (steps) => Promise.resolve(atOnce(steps)) },
  })
  const usual = {
    person: 'shop',
    unit: 'shop-0',
    reads: ['/prod/'],
    running: 5,
    revision: 10,
    waitedMs: 0,
    isInPlace: false,
    relay: '',
  }
  return queues.turn({ ...usual, ...question })
}

/** Returns the answers to the replicas that wait. */
async function answers(
  changes: readonly DeliveredChange[],
  fleet: string,
  question: Partial<TurnQuestion> = {},
): Promise<string> {
  const fields = changes.includes(undone) ? kinds(10, 20) : kinds(5, 10)
  const words = fleet.split(' ')
  const replicas = words.map((word, at) => replica(`shop-${at}`, fields[word]))
  const asking = replicas.filter((_replica, at) => words[at] === 'waits')
  const turns = await Promise.all(
    asking.map((one) => ask(changes, replicas, { unit: one.unit, ...question })),
  )
  return turns.map(({ state }) => state).join(' ')
}

const hour = 3_600_000

for (const [what, changes, fleet, waitedMs, expected] of [
  ['one goes first', [change], 'waits waits waits', 0, 'go wait wait'],
  ['it keeps its turn however long that takes', [change], 'waits takes', hour, 'wait'],
  ['then a quarter goes', [change], 'well well well well well waits waits waits', 0, 'go go wait'],
  ['harm stops the others', [change], 'well harmed waits waits', hour, 'stopped stopped'],
  ['an older failure does not', [change], 'unhelped waits waits', 0, 'go wait'],
  ['nor does the loss of a replica that ran it well', [change], 'lost well waits', 0, 'go'],
  ['a replica that has not spoken yet keeps its place', [change], 'idles waits', 0, 'wait'],
  ['but not for long', [change], 'idles waits', 5000, 'go'],
  ['two changes share one queue', [change, changeAt(12)], 'well waits waits', 0, 'go wait'],
  ['a rollback is tried on the failing first', [undone], 'waits waits fails', 0, 'wait wait'],
  ['it goes on when it has helped', [undone], 'waits waits well fails', 0, 'go wait'],
  [
    'also if a replica that had crashed has only just come back',
    [undone],
    'waits restarted',
    0,
    'go',
  ],
  ['it waits if it has not', [undone], 'waits waits unhelped', 0, 'wait wait'],
  ['and while a healthy replica has only just taken it', [undone], 'fresh waits', 0, 'wait'],
  ['a replica that has just been restarted has its place', [change], 'back waits', 0, 'wait'],
  ['after a minute one healthy unit tries it', [undone], 'waits waits unhelped', hour, 'go wait'],
  [
    'a fix that has not cured the harmed replica is tried on one more',
    [change, changeAt(30)],
    'broken waits waits',
    0,
    'go wait',
  ],
  ['or if the failing never take it', [undone], 'waits waits fails', hour, 'go wait'],
  ['it stops if it harms', [undone], 'harmed waits waits', hour, 'stopped stopped'],
  ['also when the harmed replica is stopped', [undone], 'stopped waits', hour, 'stopped'],
  ['one lost host does not stop it', [undone], 'vanished waits waits', hour, 'go wait'],
  ['two do', [undone], 'vanished vanished waits', hour, 'stopped'],
  ['also beside a later change', [undone, changeAt(30)], 'harmed waits', hour, 'stopped'],
  [
    'a stop outlasts the list of latest changes',
    [changeAt(90, { paths: ['/other/a'] })],
    'harmed waits',
    hour,
    'stopped',
  ],
  ['no other key stops a service', [undone], 'stranger posed waits waits', 0, 'go wait'],
  [
    'single replicas with their own keys wait for each other',
    [change],
    'stranger waits',
    0,
    'wait',
  ],
  ['but not for good', [change], 'stranger waits', 30_000, 'go'],
  ['a replica that is alone needs no turn', [change], 'waits', 0, 'free'],
] as const) {
  t.equal(await answers(changes, fleet, { waitedMs }), expected, what)
}

await t.test(
  'the first stage of a fix passes a stop, and that of another change does not',
  async (t) => {
    const stages = [10, 100].map((share) => ({ share, bake: '1m' }))
    const delivery = {
      ...changeAt(30).delivery,
      stages,
      selections: [{ cutPpm: 0, units: ['shop-2'], index: 31 }],
    }
    const fleet = 'harmed waits waits'
    t.equal(await answers([undone, changeAt(30, { delivery })], fleet), 'stopped go')
    t.equal(
      await answers([undone, changeAt(30, { delivery, paths: ['/prod/b'] })], fleet),
      'stopped stopped',
    )
  },
)

await t.test('a unit that needs no restart takes a change without stages at once', async (t) => {
  t.equal(await answers([change], 'waits waits', { isInPlace: true }), 'free free')
  t.equal(await answers([undone], 'waits waits', { isInPlace: true }), 'go wait')
})

await t.test(
  'a restore goes to one unit first, and stops at the first that it harms',
  async (t) => {
    const restoredAt = 1_000_000_000
    const fields = { ...kinds(5, restoredAt) }
    const after = async (
      fleet: string,
      question = {},
      changes: readonly DeliveredChange[] = [],
    ): Promise<string> => {
      const replicas = fleet.split(' ').map((word, at) => replica(`shop-${at}`, fields[word]))
      const asked = { revision: restoredAt, waitedMs: 5000, ...question }
      const turns = replicas
        .filter(({ turn }) => turn?.state === 'waiting')
        .map((one) => ask(changes, replicas, { ...asked, unit: one.unit }, restoredAt + 50))
      return (await Promise.all(turns)).map(({ state }) => state).join(' ')
    }
    t.equal(await after('waits waits waits'), 'go wait wait')
    t.equal(await after('waits waits', { isInPlace: true }), 'go wait')
    t.equal(await after('well waits waits'), 'go wait')
    t.equal(await after(`${'well '.repeat(20)}harmed waits`), 'stopped')
    t.equal(await after('waits', { waitedMs: 0 }), 'wait', 'the others may not be known yet')
    t.equal(await after('waits'), 'free')
    const failing = trouble('failing', restoredAt, 0)
    fields['never'] = { ...failing, trouble: { ...failing.trouble, hasTakenChange: false } }
    t.equal(await after('never waits waits'), 'go wait', 'it may have failed before the restore')
    t.equal(await after('never well waits'), 'go')
    t.equal(await after('never waits'), 'stopped', 'the last healthy one risks nothing')
    t.equal(await after('never harmed waits waits'), 'stopped stopped')
    t.equal(await after('never never waits waits'), 'stopped stopped')
    fields['harmed'] = { ...fields['harmed'], revision: restoredAt + 30 }
    t.equal(
      await after('harmed waits', {}, [changeAt(restoredAt + 30)]),
      'stopped',
      'a later change costs no further unit',
    )
  },
)

await t.test('a node that knows too little gives no turn', async (t) => {
  t.match(await ask([change], [], {}), { state: 'wait' })
  t.match(await ask([change], [], { waitedMs: 5000 }), { state: 'unknown' })
  await t.rejects(ask([change], [], { revision: 101, waitedMs: 5000 }), { code: 'NODE_STARTING' })
})

await t.test(
  'a library takes a change at once beside a rollout that has not reached it',
  async (t) => {
    const stages = [
      { labels: [{ name: 'ring', value: 'first' }], bake: '1h' },
      { share: 100, bake: '1h' },
    ]
    const rollout = changeAt(8, {
      delivery: { changeId: '8'.repeat(32), stages, moves: [{ index: 8 }] },
    })
    t.equal(await answers([rollout, change], 'waits waits', { isInPlace: true }), 'free free')
    t.equal(await answers([rollout, change], 'waits waits'), 'go wait', 'restarts keep their turns')
  },
)

await t.test(
  'an end is not tried on one unit first as a rollback is, but harm stops it',
  async (t) => {
    const ended = changeAt(10, { rollback: { index: 20, at: 0, paths: ['/prod/a'], isEnd: true } })
    const after = async (one: DeliveredChange, first: string): Promise<string> => {
      const replicas = ['waits', first].map((word, at) =>
        replica(`shop-${at}`, kinds(10, 20)[word]),
      )
      return (await ask([one], replicas, {})).state
    }
    t.same(
      [await after(undone, 'fresh'), await after(ended, 'fresh'), await after(ended, 'harmed')],
      ['wait', 'go', 'stopped'],
    )
  },
)

await t.test('units that were deployed after a failure take a rollback in turns', async (t) => {
  const replicas = [0, 1, 2].map((at) =>
    replica(`shop-${at}`, { ...kinds(10, 20)['waits'], isSettling: true }),
  )
  const turns = await Promise.all(
    replicas.map((one) => ask([undone], replicas, { unit: one.unit })),
  )
  t.same(
    turns.map(({ state }) => state),
    ['go', 'wait', 'wait'],
  )
})

await t.test(
  'a unit that has failed past a stop is not freed before its next report',
  async (t) => {
    const past = { ...trouble('failing', 30, 0), revision: 5, ...inTurn('taking', 30) }
    const replicas = [replica('shop-0', past), replica('shop-1', kinds(5, 10)['harmed'])]
    t.match(await ask([change], replicas, {}), { state: 'wait' })
  },
)

await t.test('a unit that has given one change up takes turns with the next', async (t) => {
  const refusing = { ...trouble('refused', 10, 0), revision: 5, skipped: [10] }
  const replicas = [
    replica('shop-0', refusing),
    replica('shop-1', refusing),
    replica('shop-2', { revision: 5 }),
  ]
  const changes = [change, changeAt(30, { paths: ['/prod/b'] })]
  const turns = await Promise.all(replicas.map((one) => ask(changes, replicas, { unit: one.unit })))
  t.same(
    turns.map(({ state }) => state),
    ['go', 'wait', 'stopped'],
  )
})

await t.test('a delivery that units offer to take alone has turns of its own', async (t) => {
  const past = {
    revision: 5,
    turn: { state: 'waiting', revision: 10 } as const,
    ahead: [30],
  }
  const fields: ReturnType<typeof kinds> = {
    ...kinds(5, 10),
    offers: { revision: 5, turn: { state: 'waiting', revision: 10, alone: [10, 30] } as const },
    passes: { revision: 5, turn: { state: 'taking', revision: 30, alone: [30] } as const },
    past,
    hit: { ...trouble('failing', 30, 0), ...past },
    born: trouble('failing', 30, 0),
  }
  for (const [what, fleet, expected] of [
    ['one goes first, and not with what has harmed', 'broken offers offers', [30, undefined]],
    ['the next waits for its verdict', 'broken passes offers', [undefined]],
    ['and then goes', 'broken past offers', [30]],
    ['an older build holds nobody up', 'broken waits offers', [30]],
    ['nor does a new replica that fails with all changes', 'broken born offers', [30]],
    ['harm stops it too', 'broken hit offers', [undefined]],
  ] as const) {
    const words = fleet.split(' ')
    const replicas = words.map((word, at) => replica(`shop-${at}`, fields[word]))
    const changes = [change, changeAt(30, { paths: ['/prod/b'] })]
    const asking = replicas.filter((_replica, at) => words[at] === 'offers')
    const turns = await Promise.all(
      asking.map((one) => ask(changes, replicas, { unit: one.unit, waitedMs: hour })),
    )
    t.same(
      turns.map(({ passes }) => passes),
      expected,
      what,
    )
  }
})

await t.test('an end that wrote nothing passes a stop on one unit at a time', async (t) => {
  const offers = { turn: { state: 'waiting', revision: 10, alone: [unwrittenEnd] } } as const
  const passing = async (other: Partial<KnownReplica>, waitedMs = hour): Promise<string[]> => {
    const fields = [offers, offers, trouble('failing', 10, 0), other]
    const replicas = fields.map((one, at) => replica(`shop-${at}`, one))
    const names = ['shop-0', 'shop-1']
    const turns = await Promise.all(
      names.map((name) => ask([change], replicas, { unit: name, waitedMs })),
    )
    return names.filter((_name, at) => turns[at]?.passes === unwrittenEnd)
  }
  t.same(await passing({}), ['shop-0'])
  t.same(await passing({}, 0), [], 'not before the others have had time to speak')
  t.same(await passing(inTurn('taking', unwrittenEnd)), [], 'not while another takes it')
  const failed = trouble('failing', 5, 0)
  const turn = { state: 'taking', revision: unwrittenEnd, alone: [unwrittenEnd] } as const
  t.same(await passing({ ...failed, trouble: { ...failed.trouble, turn } }), [], 'not after harm')
})

await t.test('a new unit learns what its replicas leave out, however old that is', async (t) => {
  const leaving = (gap: string): Partial<KnownReplica> => ({
    revision: 12,
    problem: { kind: 'refused', revision: 10, since: 0 },
    [gap]: [10],
  })
  const rejects = leaving('skipped')
  for (const [what, fleet, expected] of [
    ['a rejection', [rejects, {}], [[change.changeId], []]],
    ['what a check refuses', [leaving('heldBack')], [[], [change.changeId]]],
    ['not what one of them runs', [rejects, { revision: 12 }], [[], []]],
    ['not from another key', [{ ...rejects, person: 'liar' }], [[], []]],
    ['not from a false relay', [{ ...rejects, signer: 'liar' }], [[], []]],
    ['not from a reader of other paths', [{ ...rejects, reads: ['/'] }], [[], []]],
  ] as const) {
    const replicas = fleet.map((fields, at) => replica(`shop-${at}`, fields))
    const { rejected, heldBack } = await ask([], replicas, { unit: 'new', running: 0, revision: 0 })
    t.same([rejected, heldBack], expected, what)
  }
  const outsider = replica('guess', { ...rejects, person: 'outsider' })
  const told = await ask([], [outsider], { person: 'outsider', running: 0, revision: 0 })
  t.same(told.rejected, [], 'a guess shows no change of restricted paths')
})
