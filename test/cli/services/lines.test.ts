/** What `countersign services` prints. */
import t from 'tap'
import { shortId } from '../../../src/base/short-id.js'
import { fitLines } from '../../../src/cli/layout/fit-lines.js'
import { listLines, listNotes } from '../../../src/cli/services/list-lines.js'
import {
  maskDifference,
  maskPositions,
  serviceLines,
  serviceNotes,
} from '../../../src/cli/services/service-lines.js'
import { flatLines, plainStyle as style } from '../../../src/cli/terminal-text.js'
import { FleetScene } from '../../support/fleet-scene.js'
import { day } from '../../support/state-machine/harness.js'

const scene = new FleetScene()
scene.describe('shop', '/prod/shop/**', '/staging/shop/**')
scene.describe('search', '/prod/search/**')
scene.write({ '/staging/shop/POOL': 5 })
scene.set({ 'shop/POOL': 10, 'search/a': 1 }, { title: 'First' })
scene.start('shop-1')
const second = shortId(scene.set({ 'shop/POOL': 20 }, { title: 'A larger pool' }))
scene.start('shop-2', {
  problem: { kind: 'died', revision: 1, since: 1, why: 'no\n\u001b[2Jpool' },
})
scene.start('search-1', { reads: ['/prod/search/'] })

await t.test('the table has trouble first, and fits the terminal', (t) => {
  t.strictSame(listLines(scene.list(), { style, columns: 120 }, 0), [
    'SERVICE  STAGING      PROD',
    'shop     no replicas  failing: 1 of 2 replicas died, 1 behind',
    '                      1 of 2 replicas has "A larger pool"',
    '                      1 differs from staging',
    'search   -            healthy: 1 replica',
    '                      1 replica has "First"',
  ])
  for (const columns of [50, 60, 80]) {
    const lines = fitLines(listLines(scene.list(), { style, columns }, 0), columns)
    t.ok(lines.every((line) => line.length <= columns))
    t.match(lines[0], columns === 50 ? /^SERVICE +ENVIRONMENT/ : /^SERVICE +STAGING/)
  }
  t.match(
    flatLines(listNotes(scene.list())).join('\n'),
    /1 of 2 services needs attention: shop\.\n.*countersign services shop$/,
  )
  t.end()
})

await t.test('one service has its differences, its units and the next commands', (t) => {
  const service = scene.service()
  const text = flatLines([
    serviceLines(service, { style, detail: 'brief' }, 0),
    serviceNotes(service),
  ]).join('\n')
  t.match(text, '1 of 2 replicas has "A larger pool"')
  t.match(text, 'POOL: 20 (staging: 5)')
  t.match(text, /shop-2 +prod +died.*\nshop-1 +prod +behind/)
  t.match(text, /^shop-2: "no.*pool"$/m)
  t.notMatch(text, '\u001b')
  t.match(text, `countersign show ${second}`)
  t.end()
})

await t.test('a password that was never sealed is masked', (t) => {
  const difference = {
    environment: 'prod',
    path: '/prod/shop/DB_PASSWORD',
    sourceValue: '(sealed)',
  }
  t.strictSame(maskDifference({ ...difference, value: '"kT9vq2LmX4wz8Rb1"' }), {
    ...difference,
    value: '"(secret)"',
  })
  const positions = [{ path: difference.path, value: '"kT9vq2LmX4wz8Rb1"' }]
  const switches = [{ name: 'db', state: 'in-force', until: 0, text: '', positions }] as const
  const row = maskPositions({ ...scene.service(), cells: [{ ...scene.cell(), switches }] })
  t.hasStrict(row.cells, [{ switches: [{ positions: [{ value: '"(secret)"' }] }] }])
  t.end()
})

await t.test('a switch is warned of before and after it expires', (t) => {
  const own = new FleetScene()
  own.describe('shop', '/prod/shop/**')
  own.allowValue('shop/debug', true)
  const { name, until } = own.cell().switches[0]!
  const textAt = (nowMs: number): string =>
    flatLines([
      listLines(own.list(), { style, columns: 120 }, nowMs),
      serviceLines(own.service(), { style, detail: 'brief' }, nowMs),
    ]).join('\n')
  t.notMatch(textAt(until - 8 * day), 'expires')
  t.match(textAt(until - 3 * day), `switch ${name} expires in 3d`)
  own.harness.tick(until - own.harness.now)
  t.match(textAt(until), `switch ${name} has expired`)
  t.match(textAt(until), `countersign allow ${name} --renew`)
  t.end()
})

await t.test('two long values are said to differ, with the command that compares them', (t) => {
  const found = scene.service()
  const long = { value: '(long value)', sourceValue: '(long value)' }
  const service = { ...found, differences: found.differences.map((one) => ({ ...one, ...long })) }
  const text = flatLines([
    serviceLines(service, { style, detail: 'brief' }, 0),
    serviceNotes(service),
  ]).join('\n')
  t.match(text, /POOL: differs from staging$/m)
  t.match(text, 'countersign diff /prod/shop/ /staging/shop/')
  t.end()
})
