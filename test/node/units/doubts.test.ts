/** Which failures count against a change. Unless a row says otherwise, units fail in second 50. */
import t from 'tap'
import { atOnce } from '../../../src/base/steps.js'
import {
  failureOf,
  findOutsideCauses,
  type KnownUnit,
  type Reach,
} from '../../../src/incidents/index.js'
import { Doubts } from '../../../src/node/units/doubts.js'
import {
  evaluated,
  naming,
  plainChange,
  rollout,
  trouble,
  unit,
} from '../../incidents/units/fleet.js'

const cache = { person: 'cache', reads: ['/cache/'] }
const kinds: Readonly<Record<string, Partial<KnownUnit>>> = {
  well: { revision: 11 },
  'fails-at-once': trouble('failing', 11, 0),
  'fails-late': trouble('failing', 11, 20_000),
  'dies-early': trouble('silent', 11, 2000),
  crashes: trouble('died', 11, 20_000),
  'has-crashed': { revision: 11, follows: trouble('died', 11, 20_000).trouble },
  lost: trouble('silent', 11, 20_000),
  without: {},
  'fails-without': trouble('failing', 5, 20_000),
  'long-broken': trouble('failing', 5, 20_000, 6000),
  cache,
  'cache-fails': { ...trouble('failing', 5, 20_000), ...cache },
}

interface Setting {
  readonly others?: readonly Reach[]
  /** The service that the shop's document says it calls. */
  readonly calls?: string
  readonly nowMs?: number
  readonly doubts?: Doubts
}

function verdictOn(reach: Reach, fleet: string, setting: Setting = {}): string {
  const { others = [], calls, nowMs = 60_000, doubts = new Doubts() } = setting
  const units = fleet
    .split(' ')
    .map((kind, at) => unit(`shop-${at}`, { ...kinds[kind], heardAt: nowMs }))
  const { reporters, criteria, history } = evaluated(reach, units, ...others)
  const get = (path: string) => {
    const name = path.split('/')[3] ?? ''
    const value = {
      name,
      reads: [],
      scope: [`/${name}/**`],
      calls: name === 'shop' && calls ? [{ service: calls }] : [],
    }
    return { content: { kind: path.endsWith('password') ? 'sealed' : 'value', value } }
  }
  const outsideCauses = atOnce(
    findOutsideCauses({ units, troubled: units, nowMs }, history, { get }),
  )
  const circumstances = { nowMs, listensSince: 0, history, outsideCauses, reads: { get } }
  const failure = atOnce(
    doubts.weigh(reach, atOnce(failureOf(reporters, criteria)), reporters, circumstances),
  )
  return failure === null ? (doubts.current[0]?.kind ?? 'undecided') : 'blamed'
}

const staged = rollout(naming('shop-0'))
const everywhere = plainChange(11)
const justBefore = [plainChange(45, '/cache/port')]

const rows: readonly (readonly [Reach, string, string, Setting?])[] = [
  [staged, 'fails-late without without', 'blamed'],
  [staged, 'lost without without', 'blamed'],
  [staged, 'fails-late fails-without without', 'alike'],
  [staged, 'fails-late fails-without without without', 'blamed'],
  [staged, 'fails-late long-broken without', 'blamed'],
  [staged, 'fails-late without', 'undecided', { nowMs: 52_000 }],
  [staged, 'fails-at-once without', 'blamed', { nowMs: 50_000 }],
  [staged, 'fails-late without cache', 'blamed', { others: justBefore }],
  [everywhere, 'lost well well well', 'lost'],
  [everywhere, 'dies-early well well well', 'lost'],
  [everywhere, 'fails-late well well well', 'lost'],
  [everywhere, 'lost lost well well', 'lost'],
  [everywhere, 'lost', 'lost'],
  [everywhere, 'crashes well well well', 'lost'],
  [everywhere, 'crashes crashes well well', 'blamed'],
  [everywhere, 'crashes has-crashed well well', 'blamed'],
  [everywhere, 'fails-at-once well well well', 'blamed'],
  [everywhere, 'fails-late fails-late well well', 'blamed'],
  [everywhere, 'dies-early dies-early well well', 'lost'],
  [everywhere, 'dies-early well without', 'blamed'],
  [everywhere, 'lost lost lost well', 'blamed'],
  [everywhere, 'fails-late', 'blamed'],
  [plainChange(11, '/prod/password'), 'fails-late fails-late', 'secret'],
  [plainChange(11, '/prod/password'), 'fails-at-once well', 'blamed'],
  [everywhere, 'fails-late cache', 'blamed', { others: justBefore, nowMs: 111_000 }],
  [
    everywhere,
    'fails-late cache',
    'later-change',
    { others: justBefore, nowMs: 111_000, calls: 'cache' },
  ],
  [everywhere, 'fails-late cache', 'later-change', { others: justBefore }],
  [everywhere, 'fails-at-once cache', 'blamed', { others: justBefore }],
  [everywhere, 'fails-late', 'blamed', { others: justBefore }],
  [everywhere, 'fails-late cache', 'blamed', { others: [plainChange(15, '/cache/port')] }],
  [everywhere, 'fails-late cache', 'blamed', { others: justBefore, calls: 'mail' }],
  [everywhere, 'fails-late cache-fails', 'callee', { calls: 'cache' }],
  [everywhere, 'fails-late cache-fails', 'blamed'],
]
for (const [reach, fleet, expected, setting] of rows) {
  t.equal(
    verdictOn(reach, fleet, setting),
    expected,
    `${reach === staged ? 'in a stage' : 'everywhere'}, ${fleet}: ${expected}`,
  )
}

await t.test('a unit gets a minute longer than the others to recover', (t) => {
  const doubts = new Doubts()
  t.equal(verdictOn(staged, 'fails-late fails-without', { doubts }), 'alike')
  t.equal(verdictOn(staged, 'fails-late without', { doubts, nowMs: 119_000 }), 'alike')
  t.equal(verdictOn(staged, 'fails-late without', { doubts, nowMs: 121_000 }), 'blamed')
  t.end()
})
