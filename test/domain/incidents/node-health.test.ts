import t from 'tap'
import { examine, type LinkVitals, type Vitals } from '../../../src/domain/incidents/index.js'

const quiet = { usualMs: 2, silentMs: 300, breaks: 0 }

/** Round trips by pair; both ends tell the same. */
function clusterOf(
  voters: readonly string[],
  trips: Readonly<Record<string, Partial<LinkVitals>>>,
  own: Readonly<Record<string, Partial<Vitals>>> = {},
): ReadonlyMap<string, Vitals> {
  return new Map(
    voters.map((id) => {
      const links = voters
        .filter((peer) => peer !== id)
        .map((peer) => {
          const pair = [id, peer].sort().join('-')
          return { peer, roundTripMs: 2, ...quiet, ...trips[pair] }
        })
      return [id, { diskMs: 3, pausedMs: 0, links, ...own[id] }]
    }),
  )
}

function blamed(voters: readonly string[], told: ReadonlyMap<string, Vitals>): string[] {
  return [...examine({ voters, learners: [] }, told)].flatMap(([id, findings]) =>
    findings.filter(({ excess }) => excess >= 1).map(({ symptom }) => `${id} ${symptom}`),
  )
}

const lone: Vitals = { diskMs: 3, pausedMs: 0, links: [] }
const three = ['a', 'b', 'c']
const five = ['a', 'b', 'c', 'd', 'e']
const slow = { roundTripMs: 600 }
const far = { roundTripMs: 320, usualMs: 300 }
const farAndSlow = { ...far, roundTripMs: 650 }
const dead = { silentMs: 9_000 }
const flaps = { breaks: 5 }

const cases: readonly [
  string,
  readonly string[],
  ReadonlyMap<string, Vitals>,
  readonly string[],
][] = [
  ['nothing', three, clusterOf(three, {}), []],
  ['one link is slow: it has two ends', three, clusterOf(three, { 'a-b': slow }), []],
  [
    'all links of a node are slow',
    three,
    clusterOf(three, { 'a-b': slow, 'a-c': slow }),
    ['a slow-link'],
  ],
  [
    'everything is far from everything',
    three,
    clusterOf(three, { 'a-b': slow, 'a-c': slow, 'b-c': slow }),
    [],
  ],
  [
    'a node of five that reaches a majority fast',
    five,
    clusterOf(five, { 'a-b': slow, 'a-c': slow }),
    [],
  ],
  [
    'a node of five that does not',
    five,
    clusterOf(five, { 'a-b': slow, 'a-c': slow, 'a-d': slow }),
    ['a slow-link'],
  ],
  ['a distant node', three, clusterOf(three, { 'a-b': far, 'a-c': far }), []],
  [
    'a distant node whose links take twice their time',
    three,
    clusterOf(three, { 'a-b': farAndSlow, 'a-c': farAndSlow }),
    ['a slow-link'],
  ],
  [
    'one node claims that a distant one used to be near',
    three,
    clusterOf(
      three,
      { 'a-b': far, 'a-c': far },
      { b: { links: [{ ...quiet, peer: 'a', roundTripMs: 9_000 }] } },
    ),
    [],
  ],
  ['a dead node', three, clusterOf(three, { 'a-b': dead, 'a-c': dead }), ['a silent']],
  [
    'a dead node whose last word was of a slow disk',
    three,
    clusterOf(three, { 'a-b': dead, 'a-c': dead }, { a: { diskMs: 900 } }),
    ['a silent'],
  ],
  ['one path is cut', three, clusterOf(three, { 'a-b': dead }), []],
  ['a flapping node', three, clusterOf(three, { 'a-b': flaps, 'a-c': flaps }), ['a flapping']],
  ['a flapping path', three, clusterOf(three, { 'a-b': flaps }), []],
  ['a slow disk', three, clusterOf(three, {}, { b: { diskMs: 400 } }), ['b slow-disk']],
  [
    'disks of a loaded cluster',
    three,
    clusterOf(three, {}, { a: { diskMs: 400 }, b: { diskMs: 250 }, c: { diskMs: 300 } }),
    [],
  ],
  ['an idle node', three, clusterOf(three, {}, { b: { diskMs: null } }), []],
  ['a paused process', three, clusterOf(three, {}, { c: { pausedMs: 2_500 } }), ['c paused']],
  ['nobody else has said a word yet', three, new Map([['a', { ...lone, diskMs: 900 }]]), []],
  [
    'a node alone with a slow disk',
    ['a'],
    new Map([['a', { ...lone, diskMs: 900 }]]),
    ['a slow-disk'],
  ],
  ['a node alone', ['a'], clusterOf(['a'], {}), []],
]

for (const [name, voters, told, expected] of cases) {
  t.same(blamed(voters, told), expected, name)
}

await t.test('who is cut off finds itself silent, and nobody else', (t) => {
  const told = new Map(clusterOf(three, {}))
  const links = [
    { peer: 'b', roundTripMs: null, usualMs: 2, silentMs: 9_000, breaks: 1 },
    { peer: 'c', roundTripMs: null, usualMs: 2, silentMs: 9_000, breaks: 1 },
  ]
  told.set('a', { diskMs: 3, pausedMs: 0, links })
  t.same(blamed(three, told), ['a silent'])
  t.end()
})

await t.test('a learner is judged, and judges no voter', (t) => {
  const told = clusterOf([...three, 'd'], { 'a-d': dead, 'b-d': dead, 'c-d': dead })
  const findings = examine({ voters: three, learners: ['d'] }, told)
  const silent = [...findings].filter(([, all]) => all.some(({ excess }) => excess >= 1))
  t.same(
    silent.map(([id]) => id),
    ['d'],
  )
  t.end()
})

await t.test('a sentence has the numbers of both sides', (t) => {
  const told = clusterOf(three, {}, { b: { diskMs: 400 } })
  const why = examine({ voters: three, learners: [] }, told)
    .get('b')
    ?.find(({ symptom }) => symptom === 'slow-disk')?.why
  t.equal(why, 'a disk write takes 400 ms (other nodes: 3 ms)')
  t.end()
})
