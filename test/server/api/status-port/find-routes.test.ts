// @integration
/** Search, what waits and rollbacks over HTTP, of a real state machine. */
import t, { type Test } from 'tap'
import { windowEnd, type EffectiveRule, type Window } from '../../../../src/core/approval/index.js'
import { composeReadToken } from '../../../../src/client/api/index.js'
import type { Json } from '../../../../src/core/signing/index.js'
import { deploymentPath, deploymentValue } from '../../../../src/domain/deployments/index.js'
import type {
  ChangesView,
  DeploymentsAnswer,
  RollbacksAnswer,
} from '../../../../src/server/api/status-port/index.js'
import type { SearchAnswer, WaitingAnswer } from '../../../../src/server/api/status-port/index.js'
import { rollbackNoticeMs, searchLengthMax } from '../../../../src/server/api/status-port/limits.js'
import { createStatusServer } from '../../../../src/server/api/status-port/server.js'
import { AuditHarness } from '../../../support/state-machine/audit-harness.js'
import {
  activeEmergency,
  emergency,
  harnessOf,
} from '../../../support/state-machine/emergencies.js'
import {
  badChange,
  quorum,
  watchedHarness,
} from '../../../support/state-machine/watched-changes.js'
import {
  day,
  hour,
  json,
  minute,
  monday,
  policy,
  rule,
  signerOf,
} from '../../../support/state-machine/harness.js'
import { StateMachineHarness } from '../../../support/state-machine/harness.js'
import { FakeNode } from '../../../support/fake-admin-node.js'
import { stagedHarness, startRollout } from '../../../support/state-machine/staged-changes.js'
import { RoutineScene, routineHarness } from '../../../support/state-machine/routine-scene.js'
import type { StandingList } from '../../../../src/domain/queries/index.js'

function portOf(t: Test, harness: StateMachineHarness) {
  const node = Object.assign(new FakeNode(), { machine: harness.machine })
  const present = { clusterId: () => harness.clusterId, ...harness.machine.reads }
  Object.defineProperty(node, 'present', { value: present })
  const wallMs = () => harness.machine.logTime
  const server = createStatusServer({ node, listen: '127.0.0.1:0', wallMs })
  t.teardown(() => server.close())
  const get = async <T>(url: string, headers = {}): Promise<T> =>
    (await server.inject({ url, headers })).json<T>()
  const own = async (person: string) =>
    (await get<WaitingAnswer>(`/waiting?person=${person}`)).own.changes.map(
      ({ title, needs, due }) => [title, needs, due?.what],
    )
  return { node, get, own }
}

const titlesOf = ({ changes }: { changes: readonly { title: string }[] }) =>
  changes.map(({ title }) => title)

await t.test('each person is asked for what only they can move on', async (t) => {
  const harness = harnessOf({ prod: { windows: [{ days: ['mon'], from: '0h', to: '5h' }] } })
  const { own, get } = portOf(t, harness)
  const propose = (title: string, more = {}) =>
    harness.propose({ by: 'alice', title, set: { [`/prod/${title}`]: 1 }, ...more }).changeId
  const manual = propose('manual', { activate: 'manual' })
  for (const person of quorum) harness.approve(person, manual)
  const rejected = propose('rejected')
  harness.reject('carol', rejected)
  propose('short', { open: '30m' })
  propose('planned', { schedule: { notBefore: monday + 2 * hour } })
  const ratified = activeEmergency(harness)
  harness.propose({ ...emergency({ '/prod/fire': 1 }), title: 'fire' })
  harness.tick()
  const toRatify = [harness.change(ratified).title, 'ratification', 'reverts']
  const short = ['short', 'approval', 'expires']
  const planned = ['planned', 'approval', 'opens']
  const toActivate = ['manual', 'activation', 'closes']
  t.strictSame(await own('bob'), [
    ['fire', 'approval', 'expires'],
    short,
    planned,
    toActivate,
    ['rejected', 'approval', 'closes'],
  ])
  t.strictSame(await own('carol'), [short, toRatify, planned, toActivate])
  t.strictSame(
    await own('alice'),
    [toActivate, ['rejected', 'answer', 'closes']],
    'an author approves nothing, and answers a rejection',
  )
  t.match(await get('/waiting'), { own: { count: 0 }, others: { count: 6 } })

  harness.revise(rejected, { by: 'alice', title: 'again', set: { '/prod/rejected': 2 } })
  harness.decide('ratify', 'carol', ratified)
  t.strictSame(
    (await own('carol')).map(([title]) => title),
    ['short', 'planned', 'manual', 'again'],
  )
})

await t.test(
  'the most urgent is found among many, also by the last of a large group',
  async (t) => {
    const humans = Array.from({ length: 30 }, (_, n) => `person-${n + 10}`)
    const harness = new StateMachineHarness({ humans: ['alice', ...humans] })
    for (let n = 0; n < 350; n++) {
      const soon = n === 7 || n === 333 ? { open: `${1000 - n}s` } : {}
      harness.propose({ by: humans[n % 10] ?? '', title: String(n), ...soon })
    }
    harness.tick()
    const { get } = portOf(t, harness)
    const answers = await Promise.all(
      ['person-39', 'person-10'].map((who) => get<WaitingAnswer>(`/waiting?person=${who}&limit=3`)),
    )
    t.strictSame(
      answers.map(({ own, others }) => [own.count, titlesOf(own), others.count]),
      [
        [350, ['333', '7', '0'], 0],
        [315, ['333', '7', '1'], 35],
      ],
    )
  },
)

await t.test('a new key waits for its owner until it is acknowledged', async (t) => {
  const harness = new StateMachineHarness()
  const { get } = portOf(t, harness)
  const signer = signerOf('the second of alice')
  const set = { [`/sys/keys/${signer.keyId}`]: json(harness.newKey('alice', signer)) }
  harness.carry({ by: 'alice', set }, quorum)
  harness.tick()
  const keysOf = async (who: string) => (await get<WaitingAnswer>(`/waiting?person=${who}`)).keys
  t.match(await keysOf('alice'), { length: 1, 0: { keyId: signer.keyId, state: 'pending' } })
  t.strictSame(await keysOf('bob'), [])
  harness.acknowledge('alice', signer)
  t.strictSame(await keysOf('alice'), [])
})

await t.test('a node that could not be read is asked again', async (t) => {
  const { node, get } = portOf(t, new StateMachineHarness())
  node.failure = new Error('no')
  t.match(await get('/waiting'), { error: { code: 'INTERNAL' } })
  node.failure = null
  t.match(await get('/waiting'), { others: { count: 0 } })
})

await t.test('a window ends where no other one goes on', (t) => {
  const all = ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'] as const
  const rows: readonly [Window['days'], string, number, number | null][] = [
    [['mon'], '9h', hour, 9 * hour],
    [['mon'], '9h', 9 * hour, null],
    [['wed', 'thu'], '24h', 2 * day, 4 * day],
    [['wed'], '24h', 2 * day, 3 * day],
    [all, '24h', hour, null],
  ]
  for (const [days, to, at, end] of rows) {
    const rules: EffectiveRule[] = [
      { policy: 'p', rule: rule('r', ['/a'], { windows: [{ days, from: '0h', to }] }) },
    ]
    t.equal(windowEnd(rules, monday + at), end && monday + end, days.join())
  }
  t.end()
})

await t.test('a rollback is announced for some hours, and on its change for ever', async (t) => {
  const harness = watchedHarness()
  const { get } = portOf(t, harness)
  const asked = async (query = '') => (await get<RollbacksAnswer>(`/rollbacks${query}`)).rollbacks
  const changeId = badChange(harness)
  t.strictSame(await asked(`?change=${changeId}`), [])
  for (const by of ['detector-1', 'detector-2']) harness.detect(by, changeId, { from: harness.now })
  const told = [{ changeId, at: harness.now, trigger: 'errors', by: ['detector-1', 'detector-2'] }]
  for (const query of ['', '?path=/prod/a', '?path=/prod/']) t.match(await asked(query), told)
  t.strictSame(await asked('?path=/prod/b'), [])
  harness.tick(rollbackNoticeMs + minute)
  t.strictSame(await asked(), [])
  t.match(await asked(`?change=${changeId}`), told)
  const next = badChange(harness, 3)
  harness.askRollback('dave', next)
  t.match(await asked(), { length: 1, 0: { changeId: next, trigger: null, by: ['dave'] } })
})

await t.test('a search goes on by its cursor, and a short id finds its change', async (t) => {
  const harness = new StateMachineHarness()
  const { get } = portOf(t, harness)
  for (const title of ['Pool one', 'Other', 'Pool two']) harness.propose({ by: 'alice', title })
  harness.propose({ by: 'bob', title: 'Short', changeId: 'b634'.padEnd(32, '0') })
  const first = await get<SearchAnswer>('/search?q=+pool++alice&limit=1')
  t.strictSame(titlesOf(first), ['Pool two'])
  const second = await get<SearchAnswer>(`/search?q=pool&limit=1&cursor=${first.next ?? ''}`)
  t.strictSame([titlesOf(second), second.next], [['Pool one'], null])
  t.strictSame(titlesOf(await get(`/search?from=${monday + 1}&dated=two`)), ['Pool two'])
  t.strictSame(titlesOf(await get<ChangesView>('/changes?id=b634')), ['Short'])
  for (const url of [
    `/search?q=${'q'.repeat(searchLengthMax + 1)}`,
    '/search?cursor=x',
    '/search?order=best',
    '/search?state=gone',
    '/changes?id=b63',
    '/waiting?limit=0',
    '/rollbacks?change=b634',
  ]) {
    t.match(await get(url), { error: { code: 'INPUT_INVALID' } }, url.slice(0, 30))
  }
})

await t.test('a search finds emergencies, and the values of recent or dated rows', async (t) => {
  const harness = harnessOf()
  const { get } = portOf(t, harness)
  harness.carry({ by: 'alice', title: 'Old', set: { '/prod/host': 'Zürich' } }, ['carol', 'dave'])
  harness.carry({ ...emergency({ '/prod/limit': 2500 }), title: 'Hurried' }, ['bob'])
  const found = async (query: string) => titlesOf(await get(`/search?${query}`))
  t.strictSame(await found('q=zurich'), ['Old'])
  harness.tick(31 * day)
  harness.propose({ by: 'alice', title: 'New', set: { '/prod/host': 'Bern' } })
  for (const [query, titles] of [
    ['q=emergency', ['Hurried']],
    ['q=Emergency+limit', ['Hurried']],
    ['q=emergency+host', []],
    ['q=bern+new', ['New']],
    ['q=zurich', ['New']],
    [`q=zurich&to=${monday + day}`, ['Old']],
    [`q=2500&to=${monday + day}`, ['Hurried']],
  ] as const)
    t.strictSame(await found(query), titles, query)
})

await t.test('a search for a value tells only those who may read it', async (t) => {
  const harness = new AuditHarness({}, 18)
  const { get } = portOf(t, harness)
  const write = (title: string, set: Readonly<Record<string, Json>>) =>
    harness.carry({ by: 'alice', title, set }, quorum).changeId
  const restrict = (name: string, path: string) => {
    const set = { [`/sys/readers/${name}`]: json({ paths: [path], people: ['alice'], groups: [] }) }
    harness.carry({ by: 'alice', kind: 'policy', set }, quorum)
  }
  write('Closed', { '/prod/closed/a': 'canary' })
  const pasted = write('Pasted', { '/prod/contact': 'canary' })
  write('Replacing', { '/prod/contact': 'desk' })
  const found = async (word: string, headers = {}) =>
    titlesOf(await get(`/search?q=${word}`, headers))
  const all = ['Replacing', 'Pasted', 'Closed']
  t.strictSame(await found('canary'), all)
  t.strictSame(await found('canary', { via: '1.1 proxy' }), [], 'http.config admits no proxy')

  restrict('closed', '/prod/closed/**')
  restrict('pasted', `/sys/changes/${pasted}`)
  t.strictSame([await found('canary'), await found('desk')], [[], ['Replacing']])
  const reader = { clusterId: harness.clusterId, person: 'alice', signer: signerOf('alice') }
  const asAlice = { 'countersign-token': composeReadToken(reader, Date.now()) }
  t.match(await found('canary', asAlice), { length: 3 })
  t.strictSame(await found('canary'), [], 'also after an auditor has searched')
})

await t.test('nothing is told of a change that is closed to those who look on', async (t) => {
  const prod = {
    bake: { for: '15m' },
    rollback: { plan: 'inverse', by: [{ count: 1, group: 'operators' }] },
  } as const
  const harness = new AuditHarness({ prod }, 8)
  const closed = { paths: ['/prod/secret/**'], people: ['alice'], groups: [] }
  harness.carry(
    { by: 'alice', set: { '/sys/readers/secret': json(closed) }, kind: 'policy' },
    quorum,
  )
  const title = 'Hush'
  const undone = harness.carry(
    { by: 'alice', title, set: { '/prod/secret/a': 1 } },
    quorum,
  ).changeId
  harness.tick()
  harness.askRollback('bob', undone)
  t.equal(harness.state(undone), 'ROLLED_BACK')
  const { changeId } = harness.propose({ by: 'alice', title, set: { '/prod/secret/b': 1 } })
  harness.revise(changeId, { by: 'alice', title, set: { '/prod/open': 1 } })
  const { get } = portOf(t, harness)
  for (const url of [
    '/search',
    '/search?order=decided',
    '/rollbacks',
    `/rollbacks?change=${undone}`,
  ]) {
    const answer = await get<object>(url)
    t.ok('revision' in answer && !JSON.stringify(answer).includes(title), url)
  }
  t.match(await get('/waiting?person=bob'), { own: { count: 0 }, others: { count: 0 } })

  const reader = { clusterId: harness.clusterId, person: 'alice', signer: signerOf('alice') }
  const asAlice = { 'countersign-token': composeReadToken(reader, Date.now()) }
  for (const url of ['/search?q=hush', '/rollbacks', '/waiting', '/changes', '/incidents']) {
    const answers = await Promise.all([get(url, asAlice), get(url)])
    const isTold = answers.map((answer) => JSON.stringify(answer).includes(title))
    t.strictSame(isTold, [true, false], `${url}: only to a named reader`)
  }
})

await t.test(
  'deployments are values: closed to a proxy, and where they are restricted',
  async (t) => {
    const rollback = { plan: 'inverse', by: [{ count: 1, group: 'operators' }] } as const
    const document = policy(rule('all', ['/deployments/**'], { bake: { for: '1m' }, rollback }))
    const harness = new AuditHarness({ policies: [{ name: 'deployments', document }] }, 8)
    const write = (target: string, isRevoked = false) => {
      const deployment = { artifact: 'app', digest: `sha256:${'a'.repeat(64)}`, target }
      const set = { [deploymentPath(deployment)]: isRevoked ? null : deploymentValue(deployment) }
      const { changeId } = harness.carry({ by: 'alice', set }, quorum)
      harness.tick()
      return changeId
    }
    const closed = { paths: ['/deployments/secret/**'], people: ['alice'], groups: [] }
    harness.carry(
      { by: 'alice', set: { '/sys/readers/secret': json(closed) }, kind: 'policy' },
      quorum,
    )
    for (const target of ['secret', 'prod', 'production']) write(target)
    harness.tick(hour)
    harness.askRollback('bob', write('prod', true))
    const { get } = portOf(t, harness)
    const listed = async (query: string) =>
      (await get<DeploymentsAnswer>(`/deployments${query}`)).deployments.map(
        ({ target, state, author }) => [target, state, author],
      )
    const restored = ['prod', 'active', null]
    const revoked = ['prod', 'revoked', 'alice']
    t.strictSame(await listed(''), [restored, ['production', 'active', 'alice'], revoked])
    t.strictSame(await listed('?target=prod'), [restored, revoked])
    t.match(await get('/deployments', { via: 'proxy' }), { error: { code: 'CALLER_REFUSED' } })
  },
)

await t.test('a paused rollout is listed for who can resume it, unless it is hidden', async (t) => {
  const harness = stagedHarness(16)
  const changeId = startRollout(harness)
  const { get } = portOf(t, harness)
  const listed = async (person: string) =>
    (await get<WaitingAnswer>(`/waiting?person=${person}`)).rollouts
  t.equal((await listed('erin')).count, 0)
  harness.steer('pause', 'dave', changeId)
  t.match(await listed('erin'), { count: 1, changes: [{ changeId, needs: 'resume' }] })
  t.equal((await listed('bob')).count, 0)
  const readers = { paths: ['/prod/**'], people: [], groups: ['operators'] }
  harness.carry({ by: 'alice', set: { '/sys/readers/prod': readers }, kind: 'policy' }, [
    'bob',
    'carol',
  ])
  t.same(await listed('erin'), { count: 0, changes: [] })
})

await t.test('/standing lists a temporary change only for its readers', async (t) => {
  const harness = routineHarness()
  const shop = new RoutineScene(harness, 'shop')
  const vault = new RoutineScene(harness, 'vault')
  vault.readers('**', 'alice', 'bob', 'carol')
  shop.allow()
  shop.use({ a: 2 }, { lasts: '1h' })
  t.equal(harness.state(vault.set({ a: 'hush' }, { lasts: '1h' })), 'ACTIVE')
  const { approvals, temporary } = await portOf(t, harness).get<StandingList>('/standing')
  t.hasStrict(approvals, [{ name: 'shop', state: 'in-force', usesLeft: 99 }])
  t.strictSame(
    temporary.map(({ difference }) => difference),
    ['a 1 -> 2'],
  )
})
