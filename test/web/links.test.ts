/** What two ends say of a link becomes one word about it. */
import t from 'tap'
import { linksOf } from '../../src/web/nodes/members.js'

const told = (from: string, to: string, roundTripMs: number | null, silentMs: number) => ({
  from,
  to,
  roundTripMs,
  silentMs,
})

await t.test('the graver word of both ends counts', (t) => {
  t.same(
    linksOf([
      told('a', 'b', 3, 100),
      told('b', 'a', 5, 2999),
      told('a', 'c', 4, 100),
      told('c', 'a', null, 3000),
      told('b', 'c', null, 9000),
    ]),
    [
      { ends: ['a', 'b'], roundTripMs: 5, silentMs: null },
      { ends: ['a', 'c'], roundTripMs: 4, silentMs: 3000 },
      { ends: ['b', 'c'], roundTripMs: null, silentMs: 9000 },
    ],
  )
  t.end()
})
