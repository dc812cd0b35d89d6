import fc from 'fast-check'
import t from 'tap'
import { atOnce } from '../../../src/base/steps.js'
import type { KnownReplica, Reach } from '../../../src/domain/rollouts/index.js'
import { countsAgainst } from '../../../src/domain/rollouts/blame.js'
import { recoveryOf } from '../../../src/domain/rollouts/recovery.js'
import { failureOf, lackOf } from '../../../src/domain/rollouts/stage-evidence.js'
import '../../support/property-seed.js'
import {
  canary,
  evaluated,
  fleet,
  naming,
  plainChange,
  problem,
  rollout,
  shares,
  replica,
} from './fleet.js'

const applied = { revision: 11 }
const failing = { ...applied, ...problem('failing', 11) }
const silent = { ...applied, ...problem('silent', 11, 50_000), heardAt: 48_000 }
const liar = { person: 'liar', ...applied }
const selected = rollout(naming('a', 'b', ...fleet(30, liar).map((one) => one.unit)))

function lack(reach: Reach, replicas: readonly KnownReplica[], heardSince?: number) {
  const { reporters, criteria } = evaluated(reach, replicas)
  return atOnce(lackOf(reporters, criteria, heardSince))
}

function failed(reach: Reach, replicas: readonly KnownReplica[]): number {
  const { reporters, criteria } = evaluated(reach, replicas)
  return atOnce(failureOf(reporters, criteria))?.failed.length ?? 0
}

await t.test('a problem counts against the last change that reached the unit before it', (t) => {
  const changes = [plainChange(10), plainChange(20, '/prod/b'), plainChange(30, '/other/a')]
  const cases: readonly (readonly [string, Partial<KnownReplica>, readonly number[]])[] = [
    ['failing before both', { revision: 30, ...problem('failing', 5) }, []],
    ['failing with the first', { revision: 30, ...problem('failing', 15) }, [10]],
    [
      'failing after a change that it does not read',
      { revision: 30, ...problem('failing', 30) },
      [20],
    ],
    ['refused the first', { revision: 9, ...problem('refused', 10) }, [10]],
    ['refused the second', { revision: 19, ...problem('refused', 20) }, [20]],
    ['refused everything at its start', { revision: 0, ...problem('refused', 25) }, []],
    ['died before it could report', { revision: 15, ...problem('died', 15, 21_000) }, [20]],
    ['silent before it could report', { revision: 5, ...problem('silent', 5, 11_000) }, [10]],
    ['silent long before', { revision: 5, ...problem('silent', 5) }, []],
    ['behind a silent edge', { presence: 'unknown', ...problem('failing', 15) }, []],
  ]
  for (const [name, fields, expected] of cases) {
    const blamed = changes.filter((change) => {
      const { standings, history } = evaluated(change, [replica('a', fields)], ...changes)
      return standings.some((one) => countsAgainst(one, history))
    })
    t.same(
      blamed.map(({ change }) => change.delivery.moves[0]?.index),
      expected,
      name,
    )
  }
  t.end()
})

await t.test(
  'a problem that begins after a rollback does not count against an earlier change',
  (t) => {
    const replicas = [replica('a', { revision: 25, ...problem('failing', 25) })]
    const { standings, history } = evaluated(
      plainChange(10),
      replicas,
      plainChange(8, '/prod/b', 20),
    )
    t.notOk(standings.some((one) => countsAgainst(one, history)))
    t.end()
  },
)

await t.test('what a share stage lacks', (t) => {
  const older = problem('failing', 5)
  const lost = { signer: 'edge', person: 'cart', presence: 'unknown' } as const
  const gone = { ...lost, heardAt: 5000 }
  const cases: readonly (readonly [string, readonly KnownReplica[], RegExp | null])[] = [
    ['no replica', [], /no replica that reads/],
    [
      'only a stranger',
      [replica('a', { ...applied, person: 'stranger' })],
      /no replica that reads/,
    ],
    ['only other units', fleet(3), /not selected/],
    ['one pending', [replica('a', applied), replica('b')], /1 of 2 replicas of shop/],
    ['both applied', [replica('a', applied), replica('b', applied), ...fleet(3)], null],
    ['behind a silent edge', [replica('a', { ...applied, presence: 'unknown' })], /0 of 1/],
    ['one behind an edge that was gone before', [replica('a', applied), replica('c', gone)], null],
    [
      'one behind an edge that has gone since',
      [replica('a', applied), replica('c', lost)],
      /such as c$/,
    ],
    ['only one that has gone since', [replica('c', lost)], /out of contact, such as c$/],
    ['silent', [replica('a', silent)], /0 of 1/],
    ['pending among invented units', [replica('a'), ...fleet(30, liar)], /0 of 1 replicas of shop/],
    [
      'one gone before the change',
      [replica('a', applied), replica('b', problem('silent', 5))],
      null,
    ],
    ['one failing before the change', [replica('a', applied), replica('b', older)], null],
    ['one in an older crash loop', [replica('a', applied), replica('b', problem('died', 5))], null],
    [
      'its only unit failing before',
      [replica('b', older), ...fleet(3)],
      /has been healthy with it/,
    ],
    ['all failing before', [replica('a', older), replica('b', older)], /has been healthy with it/],
  ]
  for (const [name, replicas, expected] of cases) {
    if (expected === null) t.equal(lack(selected, replicas), null, name)
    else t.match(lack(selected, replicas), expected, name)
  }
  t.match(lack(selected, [replica('a', applied)], 100_001), /0 of 1/, 'not heard recently')
  t.end()
})

await t.test('a stage that can add nobody passes on the units of the earlier ones', (t) => {
  const second = rollout({
    ...naming('a'),
    stages: shares(10, 50),
    moves: [{ index: 10 }, { index: 20 }],
  })
  t.equal(lack(second, [replica('a', applied)]), null)
  t.match(lack(second, [replica('a', applied), replica('b')]), /not selected/)
  t.end()
})

await t.test('a label stage waits for the labelled units of every reporter', (t) => {
  const reach = rollout({ stages: [{ labels: canary, bake: '1m' }, ...shares()] })
  const labelled = { labels: canary }
  const invented = replica('x', { ...liar, ...labelled })
  t.equal(lack(reach, fleet(3)), 'no reporting replica has canary=yes')
  t.equal(
    lack(reach, [replica('a', { ...labelled, ...problem('failing', 5) })]),
    'no healthy replica has canary=yes',
  )
  t.match(lack(reach, [replica('a', labelled), invented]), /0 of 1 replicas of shop/)
  t.equal(lack(reach, [replica('a', { ...labelled, ...applied }), ...fleet(3)]), null)
  t.end()
})

await t.test('when a change has failed', (t) => {
  const all = plainChange(11)
  const cases: readonly (readonly [string, Reach, readonly KnownReplica[], number])[] = [
    ['one of ten', all, [replica('a', failing), ...fleet(9, applied)], 0],
    ['one of nine', all, [replica('a', failing), ...fleet(8, applied)], 1],
    [
      'a replica with its own key',
      all,
      [replica('a', { ...failing, person: 'a' }), ...fleet(50, applied)],
      1,
    ],
    ['among older failures', all, [replica('a', failing), ...fleet(20, problem('failing', 5))], 1],
    ['a stranger', all, [replica('a', { ...failing, person: 'stranger' })], 0],
    ['silent alone', selected, [replica('a', silent), ...fleet(9)], 1],
    ['silent like the others', selected, [replica('a', silent), ...fleet(9, silent)], 0],
    [
      'the others are overdue too',
      selected,
      [replica('a', silent), ...fleet(9, { heardAt: 51_000 })],
      0,
    ],
    ['failing while others are silent', selected, [replica('a', failing), ...fleet(9, silent)], 1],
  ]
  for (const [name, reach, replicas, expected] of cases)
    t.equal(failed(reach, replicas), expected, name)
  t.end()
})

await t.test('units of another reporter hide neither a failure nor a lack', (t) => {
  const states = fc.constantFrom<Partial<KnownReplica>>(
    {},
    applied,
    failing,
    silent,
    problem('died', 5),
  )
  const replicasOf = (person: string) =>
    fc
      .array(fc.tuple(fc.constantFrom('a', 'b', 'c', 'liar-1', 'liar-2'), states))
      .map((rows) => rows.map(([name, state]) => replica(name, { ...state, person })))
  fc.assert(
    fc.property(replicasOf('shop'), replicasOf('liar'), (honest, invented) => {
      const all = [...honest, ...invented]
      const isHeld = lack(selected, honest)?.includes('replicas of shop') === true
      return (
        failed(selected, all) >= failed(selected, honest) &&
        (!isHeld || lack(selected, all) !== null)
      )
    }),
  )
  t.pass()
  t.end()
})

await t.test('when a rollback has recovered', (t) => {
  const restored = { revision: 20 }
  const cases: readonly (readonly [string, readonly KnownReplica[], string])[] = [
    ['no replica', [], 'nobody had it'],
    ['the old values', [replica('a', restored)], 'all'],
    ['still the change', [replica('a', applied)], 'few'],
    ['still failing', [replica('a', { ...failing, ...restored })], 'few'],
    [
      'restarted with the old values',
      [replica('a', { ...restored, ...problem('died', 11) })],
      'all',
    ],
    ['restarted with the change', [replica('a', { ...applied, ...problem('died', 11) })], 'few'],
    ['died with the old values', [replica('a', { ...restored, ...problem('died', 20) })], 'few'],
    ['an older failure', [replica('a', restored), replica('b', problem('failing', 5))], 'all'],
    ['one of ten silent', [replica('a', silent), ...fleet(9, restored)], 'most'],
  ]
  for (const [name, replicas, expected] of cases) {
    const { reporters, criteria } = evaluated(plainChange(11, '/prod/a', 20), replicas)
    t.equal(atOnce(recoveryOf(reporters, criteria)), expected, name)
  }
  t.end()
})
