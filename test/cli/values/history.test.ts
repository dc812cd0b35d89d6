// @integration
import t from 'tap'
import { atOnce } from '../../../src/base/steps.js'
import { timeText } from '../../../src/base/time-text.js'
import type { CountersignClient } from '../../../src/client/api/index.js'
import { parseSince } from '../../../src/domain/formats/index.js'
import { timelinePage } from '../../../src/server/api/reading/index.js'
import { verifyStrict } from '../../../src/core/signing/index.js'
import { beginEpoch } from '../../../src/core/state-machine/epoch/begin-epoch.js'
import { AuditHarness, quorum } from '../../support/state-machine/audit-harness.js'
import { hour, minute } from '../../support/state-machine/harness.js'
import { planned, restored, signed, ended } from '../../support/state-machine/restores.js'
import { harnessTerminal } from '../harness-terminal.js'

const rollback = { plan: 'inverse', by: [{ count: 1, group: 'operators' }] } as const
const harness = new AuditHarness({ prod: { bake: { for: '5h', overlap: 'allow' }, rollback } }, 8)
const carry = (title: string, set: object, more = {}): string =>
  harness.carry({ by: 'alice', title, set: set as never, ...more }, quorum).changeId

harness.tick(minute)
carry(
  'Service',
  {
    '/sys/services/checkout': { name: 'checkout', reads: ['/prod/shop/**'], calls: [] },
  },
  { kind: 'policy' },
)
const slow = harness.propose({ by: 'alice', title: 'Slow', set: { '/prod/shop/a': 1 } }).changeId
const bad = carry('Bad', { '/prod/bank/b': 1, '/prod/shop/b': 1 })
carry(
  'Staged',
  { '/prod/shop/c': 1 },
  {
    stages: [
      { share: 10, bake: '1h' },
      { share: 100, bake: '5h' },
    ],
  },
)
harness.tick(minute)
harness.tick(2 * hour)
for (const name of ['a', 'b', 'c']) carry('Beside', { [`/prod/shops/${name}`]: 1 })
for (const person of quorum) harness.approve(person, slow)
harness.askRollback('bob', bad)
const terminal = await harnessTerminal(harness, t.testdir())

const { client: current } = terminal
const nodes: Readonly<Record<string, CountersignClient>> = {
  'a current node': current,
  'a node with a long history': {
    ...current,
    async timeline(query) {
      const { value, revision } = await current.timeline(query)
      const { events, next = 0 } = atOnce(
        harness.machine.reads.timeline({ ...query, to: Infinity, examinedMax: 1 }),
      )
      const changes = value.changes.filter((one) =>
        events.some(({ changeId }) => changeId === one.changeId),
      )
      return { value: { events, changes, next }, revision }
    },
  },
}
const history = (line: string, client = current) =>
  terminal.cs(['history', ...line.split(' ')], { client, wallMs: harness.machine.logTime })

for (const [name, client] of Object.entries(nodes)) {
  await t.test(`history goes by the time of effect, with ${name}`, async (t) => {
    const rows = async (line: string): Promise<readonly string[]> =>
      (await history(line, client)).stdout
        .split('\n')
        .slice(1)
        .flatMap((row) => row.split(/ {2,}/).slice(2, 6).join('|') || [])
    const all = [
      'rolled back|checkout|bob|Bad',
      'activated|checkout|alice|Slow',
      'stage 2 of 2|checkout|alice|Staged',
      'stage 1 of 2|checkout|alice|Staged',
      'activated|checkout|alice|Bad',
    ]
    for (const limit of [1, 2, 3, 4, 5, 6])
      t.same(await rows(`/prod/shop/ --limit ${limit}`), all.slice(0, limit))
    t.same(await rows('/prod/shop/ --since 1h'), all.slice(0, 3))
    t.equal((await rows('--since 1h'))[2], 'activated|/prod/shops/|alice|Beside')
    t.match((await history('/prod/shop/ --limit 3 --json', client)).json.result, {
      changes: [{ title: 'Bad', state: 'ROLLED_BACK' }, { difference: /1/ }, { title: 'Staged' }],
      hasMore: true,
    })
  })
}

await t.test(
  'an earlier write of a path counts if one of its stages began in the period',
  async (t) => {
    t.match(await history('/prod/shop/c --since 1h'), {
      stdout: 'stage 2 of 2 began',
      stderr: 'Read by checkout',
    })
    t.match((await history('/prod/shop/b --since 1h --json')).json.result['writes'], { length: 1 })
    t.match(
      (await history('/sys/services/checkout --since 1h')).stderr,
      'Nothing took effect since',
    )
  },
)

await t.test('a time to begin from lies in the past', async (t) => {
  const since = (text: string): string =>
    new Date(parseSince(text, Date.parse('2025-01-01T12:00Z'), 'UTC')).toISOString().slice(0, 16)
  for (const [text, moment] of Object.entries({
    '1h30m': '2025-01-01T10:30',
    '2 days ago': '2024-12-30T12:00',
    '9:00': '2025-01-01T09:00',
    '14:00': '2024-12-31T14:00',
    today: '2025-01-01T00:00',
    'yesterday 9:00': '2024-12-31T09:00',
    friday: '2024-12-27T00:00',
    '24 dec 18:00': '2024-12-24T18:00',
    '2024-03-01': '2024-03-01T00:00',
    '2024-03-01T10:00:30+01:00': '2024-03-01T09:00',
    '2024-03-01 10:00:30 UTC': '2024-03-01T10:00',
  }))
    t.equal(since(text), moment, text)
  for (const text of ['', '5', 'in 1h', 'today 14:00', 'tomorrow 9:00', '2025-02-01'])
    t.throws(() => since(text), { code: 'INPUT_INVALID' }, text)
})

await t.test(
  'a restore concerns every prefix, and has its own time, not that of the backup',
  async (t) => {
    const at = harness.machine.logTime + 9 * hour
    const document = signed({ ...planned(harness), at }, quorum)
    const { machine } = restored(harness, beginEpoch(ended(harness), document, verifyStrict))
    const client: CountersignClient = {
      ...current,
      timeline: (query) =>
        Promise.resolve({ value: atOnce(timelinePage(() => machine.reads, query)), revision: 1 }),
      history: (path) =>
        Promise.resolve({ value: machine.reads.history(path, { limit: 9 }), revision: 1 }),
    }
    for (const place of ['/prod/shop/', '/sys/cluster/epoch']) {
      const { stdout } = await terminal.cs(['history', place, '--since=1h'], { client, wallMs: at })
      t.match(stdout, new RegExp(`${timeText(at)} .*restore`), place)
    }
  },
)

await t.test('changes --since points to history', async (t) => {
  t.match(await terminal.cs(['changes', '--since', '1h']), { exit: 2, stderr: 'history / --since' })
})
