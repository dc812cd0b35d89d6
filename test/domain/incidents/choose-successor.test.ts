import t from 'tap'
import { chooseSuccessor, type NodeHealth } from '../../../src/domain/incidents/index.js'
import type { NodeSymptom } from '../../../src/domain/incidents/node-health.js'

const health = (node: string, ...symptoms: NodeSymptom[]): NodeHealth => ({
  node,
  symptoms,
  since: 0,
  why: '',
  score: symptoms.length === 0 ? 0 : 0.6,
})
const log = (b: number, c: number, commitIndex = 5) => ({
  followers: [
    { id: 'b', matchIndex: b },
    { id: 'c', matchIndex: c },
  ],
  commitIndex,
})

const rows: readonly [
  string,
  NodeHealth,
  readonly NodeHealth[],
  ReturnType<typeof log>,
  unknown,
][] = [
  ['a leader that is well', health('a'), [health('b'), health('c')], log(9, 9), null],
  [
    'the one with the longest log',
    health('a', 'paused'),
    [health('b'), health('c')],
    log(7, 9),
    'c',
  ],
  ['the first of equals', health('a', 'paused'), [health('c'), health('b')], log(9, 9), 'b'],
  [
    'nobody who is sick',
    health('a', 'paused'),
    [health('b'), health('c', 'silent')],
    log(7, 9),
    'b',
  ],
  ['nobody who lacks what is committed', health('a', 'paused'), [health('b')], log(4, 9), null],
  [
    'a leader that nobody hears steps down anyway',
    health('a', 'silent'),
    [health('b')],
    log(9, 9),
    null,
  ],
]

for (const [name, own, others, known, expected] of rows) {
  t.equal(chooseSuccessor(own, [own, ...others], { ...known, isolated: [] }), expected, name)
}

const all = [health('a'), health('b'), health('c')]
const known = { ...log(9, 9), isolated: ['a', 'b'] }
t.equal(chooseSuccessor(health('a'), all, known), 'c', 'who is isolated neither leads nor follows')
