import t from 'tap'
import type { ErrorCode } from '../../../src/base/error-table.js'
import { CountersignError } from '../../../src/base/errors.js'
import { Refusals } from '../../../src/daemons/edge/refusals.js'

type Step = readonly [seconds: number, what: ErrorCode | 'got on']

const histories: readonly (readonly [string, readonly Step[], number, boolean])[] = [
  ['one refusal', [[0, 'UNPROVEN']], 20, false],
  [
    'refusals for long',
    [
      [0, 'UNPROVEN'],
      [10, 'COMPACTED'],
    ],
    11,
    true,
  ],
  [
    'another upstream serves it',
    [
      [0, 'UNPROVEN'],
      [5, 'got on'],
      [10, 'UNPROVEN'],
    ],
    11,
    false,
  ],
  [
    'an outage',
    [
      [0, 'UNREACHABLE'],
      [10, 'UNREACHABLE'],
    ],
    11,
    false,
  ],
  [
    'refusals, then an outage',
    [
      [0, 'UNPROVEN'],
      [10, 'UNPROVEN'],
      [50, 'UNREACHABLE'],
    ],
    51,
    false,
  ],
  [
    'two refusals far apart',
    [
      [0, 'UNPROVEN'],
      [100, 'UNPROVEN'],
    ],
    101,
    false,
  ],
]

await t.test('a copy is stuck only while it keeps refusing its upstreams', (t) => {
  for (const [name, steps, now, isStuck] of histories) {
    const refusals = new Refusals(10_000)
    for (const [seconds, what] of steps) {
      if (what === 'got on') refusals.reset()
      else refusals.record(new CountersignError(what, name), seconds * 1000)
    }
    t.equal(refusals.stuck(now * 1000) !== null, isStuck, name)
  }
  t.end()
})
