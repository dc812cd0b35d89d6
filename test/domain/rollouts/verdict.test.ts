/** Which failures count against a change. Unless a row says otherwise, replicas fail in second 50. */
import t from 'tap'
import { atOnce } from '../../../src/base/steps.js'
import {
  Verdicts,
  findOutsideCauses,
  type KnownReplica,
  type Reach,
  type RolloutTrouble,
} from '../../../src/domain/rollouts/index.js'
import { evaluated, naming, plainChange, problem, rollout, trouble, replica } from './fleet.js'

const cache = { person: 'cache', reads: ['/cache/'] }
const sharing = { reads: ['/prod/', '/shared/'] }
const comparison = {
  kind: 'earlier',
  changeId: '11'.padStart(32, '0'),
  health: 'starting',
} as const
const neverRan = { hasTakenChange: false, wellRevision: 0, earliestRevision: 0 }
const altered = (known: ReturnType<typeof trouble>, fields: Partial<RolloutTrouble>) => ({
  ...known,
  trouble: { ...known.trouble, ...fields },
})
const kinds: Readonly<Record<string, Partial<KnownReplica>>> = {
  well: { revision: 11 },
  'fails-at-once': trouble('failing', 11, 0),
  'fails-late': trouble('failing', 11, 20_000),
  'dies-early': trouble('silent', 11, 2000),
  crashes: trouble('died', 11, 20_000),
  'keeps-crashing': altered(trouble('died', 11, 20_000), { isRepeated: true, lastAt: 110_000 }),
  'just-well': { revision: 11, revisionSince: 49_000 },
  'starts-badly': altered(trouble('failing', 11, 0), { hasTakenChange: false }),
  'fails-with-first-values': altered(trouble('failing', 11, 20_000), {
    hasTakenChange: false,
    earliestRevision: 11,
  }),
  refuses: problem('refused', 11),
  'starts-refusing': { ...problem('refused', 11, 50_000), revision: 0, startedAt: 50_000 },
  lost: trouble('silent', 11, 20_000),
  without: {},
  'cart-is-well': { revision: 11, person: 'cart' },
  'till-is-well': { revision: 11, person: 'till' },
  'fails-without': trouble('failing', 5, 20_000),
  'long-broken': trouble('failing', 5, 20_000, 6000),
  'never-starts': { ...altered(trouble('failing', 11, 0), neverRan), revision: 0 },
  'joins-and-fails': altered(trouble('failing', 11, 2000), { ...neverRan, earliestRevision: 11 }),
  'joins-and-holds-back': { ...problem('refused', 11, 50_000), revision: 10, startedAt: 50_000 },
  'shares-and-never-starts': { ...altered(trouble('failing', 11, 0), neverRan), ...sharing },
  'shares-and-fails': { ...trouble('failing', 11, 0), ...sharing },
  'claims-to-compare': { ...trouble('failing', 11, 0), comparison },
  cache,
  'cache-fails': { ...trouble('failing', 5, 20_000), ...cache },
}

interface Setting {
  readonly others?: readonly Reach[]
  /** The service that the shop's document says it calls. */
  readonly calls?: string
  readonly nowMs?: number
  readonly verdicts?: Verdicts
  readonly isUrgent?: boolean
}

function verdictOn(reach: Reach, fleet: string, setting: Setting = {}): string {
  const {
    others = [],
    calls,
    nowMs = 60_000,
    verdicts = new Verdicts(),
    isUrgent = false,
  } = setting
  const units = fleet
    .split(' ')
    .map((kind, at) => replica(`shop-${at}`, { ...kinds[kind], heardAt: nowMs }))
  const { history } = evaluated(reach, units, ...others)
  const get = (path: string) => {
    const name = path.split('/')[3] ?? ''
    const value = {
      name,
      status: 'active',
      reads: [],
      scope: [`/${name}/**`],
      calls: name === 'shop' && calls ? [{ service: calls }] : [],
    }
    return { content: { kind: path.endsWith('password') ? 'sealed' : 'value', value } }
  }
  const outsideCauses = atOnce(
    findOutsideCauses({ units, troubled: units, nowMs }, history, { get }),
  )
  const { changeId } = reach.change.delivery
  const reads = { get, services: () => [] }
  const troubled = units.filter((one) => one.problem !== undefined)
  const sight = { nowMs, listensSince: 0, units, troubled, history, outsideCauses, reads }
  atOnce(
    verdicts.update([{ changeId, reach, at: 10_000, isUrgent }], {
      ...sight,
      obstacleOf: () => undefined,
    }),
  )
  const ruling = verdicts.about(changeId)
  return ruling?.failure ? 'blamed' : (ruling?.verdict.rows[0]?.kind ?? 'healthy')
}

const staged = rollout(naming('shop-0'))
const everywhere = plainChange(11)
const justBefore = [plainChange(45, '/cache/port')]
const secret = plainChange(11, '/prod/password')
const later = { nowMs: 111_000 }

const rows: readonly (readonly [Reach, string, string, Setting?])[] = [
  [staged, 'fails-late without without', 'blamed'],
  [staged, 'lost without without', 'blamed'],
  [staged, 'fails-late fails-without without', 'alike'],
  [staged, 'fails-late fails-without without without', 'alike'],
  [staged, 'fails-late long-broken without', 'blamed'],
  [staged, 'fails-late without', 'early', { nowMs: 52_000 }],
  [staged, 'fails-at-once without', 'blamed', { nowMs: 50_000 }],
  [staged, 'fails-late without cache', 'blamed', { others: justBefore }],
  [staged, 'refuses fails-without', 'blamed'],
  [everywhere, 'fails-at-once', 'blamed', { nowMs: 50_000 }],
  [everywhere, 'fails-at-once well well well', 'blamed'],
  [everywhere, 'fails-at-once well well well', 'early', { nowMs: 52_000 }],
  [everywhere, 'fails-at-once fails-late fails-late', 'untested'],
  [everywhere, 'fails-at-once cache', 'blamed', { others: justBefore }],
  [everywhere, 'dies-early dies-early', 'blamed'],
  [everywhere, 'starts-badly', 'blamed'],
  [everywhere, 'refuses well', 'blamed'],

  [everywhere, 'claims-to-compare fails-late', 'comparing', later],
  [everywhere, 'claims-to-compare refuses', 'blamed'],
  [staged, 'well fails-without without without', 'unrelated'],
  [everywhere, 'fails-late cart-is-well', 'unknown', later],
  [everywhere, 'fails-late cart-is-well till-is-well', 'few', later],
  [everywhere, 'lost', 'few', later],
  [everywhere, 'lost lost lost well', 'few', later],
  [everywhere, 'dies-early dies-early well', 'few', later],
  [everywhere, 'crashes crashes crashes well', 'few', later],
  [everywhere, 'starts-badly starts-badly well', 'untested', later],
  [everywhere, 'starts-refusing well', 'few', later],
  [everywhere, 'fails-late fails-late well well', 'few', later],
  [everywhere, 'fails-late fails-late well', 'untested'],
  [everywhere, 'fails-late fails-late well', 'blamed', later],
  [everywhere, 'keeps-crashing keeps-crashing well', 'blamed', later],
  [everywhere, 'fails-with-first-values', 'new', later],
  [everywhere, 'fails-late cache', 'unknown', { ...later, others: justBefore }],
  [everywhere, 'fails-late cache', 'unknown', { ...later, others: justBefore, calls: 'cache' }],
  [everywhere, 'fails-late', 'blamed', { ...later, others: justBefore }],
  [
    everywhere,
    'fails-late cache',
    'blamed',
    { ...later, others: [plainChange(15, '/cache/port')] },
  ],
  [everywhere, 'fails-late cache', 'blamed', { ...later, others: justBefore, calls: 'mail' }],
  [everywhere, 'fails-late cache-fails', 'blamed', later],

  [everywhere, 'never-starts cart-is-well', 'new'],
  [everywhere, 'joins-and-fails cart-is-well', 'new'],
  [everywhere, 'joins-and-holds-back cart-is-well', 'new'],
  [everywhere, 'starts-refusing cart-is-well', 'new'],
  [everywhere, 'shares-and-never-starts', 'new'],
  [staged, 'shares-and-never-starts', 'new'],
  [everywhere, 'shares-and-fails cart-is-well cart-is-well cart-is-well', 'blamed'],
  [everywhere, 'refuses cart-is-well cart-is-well cart-is-well', 'blamed'],

  [secret, 'fails-at-once just-well', 'blamed'],
  [everywhere, 'fails-late cart-is-well cart-is-well', 'unknown', later],
  [secret, 'starts-badly cart-is-well', 'protected'],
  [secret, 'fails-at-once well', 'few'],
  [secret, 'fails-late fails-late', 'protected', later],
  [secret, 'starts-badly well well well well', 'few', later],
  [staged, 'fails-at-once without', 'blamed', { isUrgent: true }],
  [staged, 'lost without', 'few', { isUrgent: true }],
  [everywhere, 'fails-late fails-late', 'protected', { ...later, isUrgent: true }],
]
for (const [reach, fleet, expected, setting] of rows) {
  t.equal(
    verdictOn(reach, fleet, setting),
    expected,
    `${reach === staged ? 'in a stage' : 'everywhere'}, ${fleet}: ${expected}`,
  )
}

await t.test('a unit gets a minute longer than the others to recover', (t) => {
  const verdicts = new Verdicts()
  t.equal(verdictOn(staged, 'fails-late fails-without', { verdicts }), 'alike')
  t.equal(verdictOn(staged, 'fails-late without', { verdicts, nowMs: 119_000 }), 'untested')
  t.equal(verdictOn(staged, 'fails-late without', { verdicts, nowMs: 121_000 }), 'blamed')
  t.end()
})

await t.test('a unit that recovers last is no evidence, but failures that go on are', (t) => {
  const verdicts = new Verdicts()
  t.equal(verdictOn(everywhere, 'fails-at-once fails-late', { verdicts }), 'untested')
  t.equal(verdictOn(everywhere, 'fails-at-once just-well', { verdicts }), 'few')
  t.equal(verdictOn(everywhere, 'fails-at-once fails-late', { verdicts, ...later }), 'blamed')
  t.end()
})

await t.test('a secret stays trusted when the unit that ran it well is gone', (t) => {
  const verdicts = new Verdicts()
  t.equal(verdictOn(secret, 'fails-at-once well', { verdicts }), 'few')
  t.equal(verdictOn(secret, 'fails-at-once', { verdicts, nowMs: 300_000 }), 'protected')
  t.end()
})
