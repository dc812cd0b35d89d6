import t from 'tap'
import {
  StateMachineHarness,
  day,
  exampleAgent,
  group,
  hour,
  json,
  minute,
  monday,
  person,
  policy,
  rule,
  signerOf,
} from '../../support/state-machine/harness.js'

const five = ['alice', 'bob', 'carol', 'dave', 'erin']

await t.test('genesis stands in the config tree at revision 1', async (t) => {
  const { machine } = new StateMachineHarness()
  t.match(machine.reads.get('/sys/groups/operators'), {
    path: '/sys/groups/operators',
    content: { kind: 'value', value: { members: ['alice', 'bob', 'carol'] } },
    createRevision: 1,
    modRevision: 1,
    changeId: '',
  })
  t.same(
    machine.reads.list('/sys/people', { limit: 10 }).map(({ path }) => path),
    ['/sys/people/agent', '/sys/people/alice', '/sys/people/bob', '/sys/people/carol'],
  )
  t.match(machine.reads.get('/sys/cluster/featureLevel')?.content, { value: 1 })
})

await t.test('list: the path itself, everything below it, in pages', async (t) => {
  const harness = new StateMachineHarness()
  const set = { '/prod': 0, '/prod-x': 1, '/prod/a': 2, '/prod/a/b': 3, '/prod/b': 4 }
  const open = json(policy(rule('all', ['/**'])))
  harness.carry({ by: 'alice', set: { '/sys/policies/all': open } }, ['bob', 'carol'])
  harness.carry({ by: 'alice', set }, ['bob', 'carol'])
  const list = (prefix: string, limit = 10, after?: string): readonly string[] =>
    harness.machine.reads
      .list(prefix, after === undefined ? { limit } : { limit, after })
      .map(({ path }) => path)
  t.same(list('/prod'), ['/prod', '/prod/a', '/prod/a/b', '/prod/b'])
  t.same(list('/prod/'), ['/prod/a', '/prod/a/b', '/prod/b'])
  t.same(list('/prod/a'), ['/prod/a', '/prod/a/b'])
  t.same(list('/prod', 2), ['/prod', '/prod/a'])
  t.same(list('/prod', 2, '/prod/a'), ['/prod/a/b', '/prod/b'])
  t.same(list('/prod', 2, '/prod/b'), [])
  t.same(list('/', 100).length, harness.machine.reads.list('/', { limit: 1000 }).length)
  t.same(list('/pro'), [])
  t.same(list('/prod', 0), [])
})

await t.test('history and watch tell the same story', async (t) => {
  const harness = new StateMachineHarness()
  harness.carry({ by: 'alice', set: { '/prod/a': 1, '/prod/b': 1 } }, ['bob', 'carol'])
  const first = harness.machine.status().appliedIndex
  harness.carry({ by: 'bob', set: { '/prod/a': 2 }, title: 'Two' }, ['alice', 'carol'])
  const second = harness.machine.status().appliedIndex
  const [newest, older, ...none] = harness.machine.reads.history('/prod/a', { limit: 10 })
  t.same(none, [])
  t.match(newest, {
    modRevision: second,
    previousModRevision: first,
    title: 'Two',
    author: 'bob',
    approvers: ['alice', 'carol'],
    content: { kind: 'value', value: 2 },
  })
  t.match(older, { modRevision: first, previousModRevision: 0 })
  t.equal(harness.machine.reads.history('/prod/a', { limit: 10, before: second }).length, 1)
  t.equal(harness.machine.reads.history('/prod/a', { limit: 1 }).length, 1)
  const since = (revision: number, prefix: string) => [
    ...harness.machine.writtenSince(revision, prefix),
  ]
  t.same(
    since(0, '/').map(({ revision, written }) => [revision, written.map(({ path }) => path)]),
    [
      [first, ['/prod/a', '/prod/b']],
      [second, ['/prod/a']],
    ],
  )
  t.equal(since(first, '/prod/').length, 1)
  t.equal(since(second, '/prod/').length, 0)
  t.same(since(0, '/prod/b')[0]?.written, [
    {
      path: '/prod/b',
      modRevision: first,
      previousModRevision: 0,
      createRevision: first,
      content: { kind: 'value', value: 1 },
    },
  ])
  t.same(since(0, '/pro'), [])
})

await t.test('changes: newest first, filtered, in pages', async (t) => {
  const harness = new StateMachineHarness({ humans: five })
  const a = harness.carry({ by: 'alice', set: { '/prod/a': 1 } }, ['bob', 'carol'])
  const b = harness.propose({ by: 'bob', set: { '/prod/b/x': 1 } })
  const c = harness.propose({ by: 'alice', set: { '/prod/c': 1 } })
  const ids = (filter: Partial<Parameters<typeof harness.machine.reads.changes>[0]>) =>
    harness.machine.reads.changes({ limit: 10, ...filter }).map(({ changeId }) => changeId)
  t.same(ids({}), [c.changeId, b.changeId, a.changeId])
  t.same(ids({ states: ['OPEN', 'APPROVED'] }), [c.changeId, b.changeId])
  t.same(ids({ states: ['ACTIVE'] }), [a.changeId])
  t.same(ids({ author: 'alice' }), [c.changeId, a.changeId])
  t.same(ids({ prefix: '/prod/b' }), [b.changeId])
  t.same(ids({ limit: 1 }), [c.changeId])
  const { openedIndex } = harness.change(b.changeId)
  t.same(ids({ before: openedIndex }), [a.changeId])
  t.same(ids({ before: openedIndex, states: ['OPEN'] }), [])
})

await t.test('a new revision has no end before the first Tick after it', async (t) => {
  const harness = new StateMachineHarness()
  const { changeId } = harness.propose({ by: 'alice' })
  const next = () => harness.change(changeId).explanation.next
  harness.tick()
  const first = next()
  t.match(first, { what: 'expires' })
  harness.revise(changeId, { by: 'alice', set: { '/prod/a': 2 } })
  t.equal(next(), undefined, 'the end of its whole life is none')
  harness.tick()
  t.ok((next()?.at ?? Infinity) <= (first?.at ?? 0) + hour)
})

await t.test('an explanation names the empty seats and who can fill them', async (t) => {
  const harness = new StateMachineHarness({
    humans: five,
    groups: [group('platform', ['bob', 'carol', 'dave']), group('security', ['bob', 'erin'])],
    prod: {
      need: [
        { count: 1, group: 'platform' },
        { count: 1, group: 'security' },
      ],
    },
  })
  const { changeId } = harness.propose({ by: 'alice' })
  const explain = () => harness.change(changeId).explanation
  t.match(explain(), {
    blocked: [{ code: 'NOT_APPROVED', details: { candidates: ['bob', 'carol', 'dave', 'erin'] } }],
    floor: { need: 2, have: 0, by: [] },
    mayWithdraw: ['alice', 'bob', 'carol', 'dave', 'erin'],
  })
  t.same(
    explain().seats.map(({ group, candidates }) => [group, candidates]),
    [
      ['platform', ['bob', 'carol', 'dave']],
      ['security', ['bob', 'erin']],
    ],
  )
  harness.approve('bob', changeId)
  t.same(
    explain().seats.map(({ filledBy, candidates }) => [filledBy ?? '', candidates]),
    [
      ['bob', []],
      ['', ['carol', 'dave', 'erin']],
    ],
    'carol and dave would set bob free for the seat of security',
  )
  harness.tick(minute)
  t.match(explain().next, { what: 'expires', at: harness.now + 72 * hour })
  harness.approve('carol', changeId)
  t.same(
    explain().seats.map(({ filledBy }) => filledBy),
    ['carol', 'bob'],
  )
  t.same(explain().blocked, [])
})

await t.test('an explanation lists every obstacle in the order of the guard', async (t) => {
  const harness = new StateMachineHarness({
    humans: five,
    prod: { windows: [{ days: ['tue'], from: '8h', to: '9h' }], bake: { for: '96h' } },
  })
  harness.tick()
  const first = harness.propose({ by: 'alice', set: { '/prod/a': 1 } })
  for (const by of ['bob', 'carol']) harness.approve(by, first.changeId)
  harness.tickTo(monday + day + 8 * hour)
  t.equal(harness.state(first.changeId), 'ACTIVE')
  const other = harness.propose({ by: 'alice', set: { '/prod/b': 1 } })
  const until = monday + 3 * day
  const freeze = { paths: ['/prod/**'], from: monday, until, reason: 'Audit' }
  const set = { '/sys/freezes/audit': freeze }
  harness.carry({ by: 'alice', set }, ['bob', 'carol'])
  harness.tick(2 * hour)
  const { changeId } = harness.propose({
    by: 'alice',
    set: { '/prod/a': 2 },
    dependsOn: [other.changeId],
  })
  t.same(
    harness.change(changeId).explanation.blocked.map(({ code }) => code),
    ['NOT_APPROVED', 'OUTSIDE_WINDOW', 'FROZEN', 'DEP_NOT_READY', 'OVERLAPS_BAKE'],
  )
  t.match(harness.change(changeId).explanation.blocked.slice(1), [
    { details: { next: monday + 8 * day + 8 * hour } },
    {
      message: /\/prod\/a is frozen by \/sys\/freezes\/audit\..* freeze lift audit$/,
      details: { next: until, freezes: [{ freeze: 'audit', path: '/prod/a', until }] },
    },
    { details: { changes: [{ changeId: other.changeId, state: 'OPEN' }] } },
    {
      message: new RegExp(`change ${first.changeId.slice(0, 8)} wrote /prod/a\\. `),
      details: {
        next: monday + day + 8 * hour + 96 * hour,
        bakes: [{ change: first.changeId, path: '/prod/a' }],
      },
    },
  ])
})

await t.test(
  'a closed change says what closed it, an active one who filled its seats',
  async (t) => {
    const harness = new StateMachineHarness({ humans: five })
    const { changeId } = harness.carry({ by: 'alice' }, ['carol', 'bob'])
    const active = harness.change(changeId)
    t.same(active.explanation.blocked, [])
    t.same(
      active.explanation.seats.map(({ filledBy }) => filledBy),
      ['bob', 'carol'],
    )
    t.equal(active.approvals, 2)
    t.same(
      active.decisions.map(({ person: by, counts }) => [by, counts]),
      [
        ['carol', true],
        ['bob', true],
      ],
    )
    const stale = harness.propose({ by: 'alice' })
    harness.carry({ by: 'bob' }, ['carol', 'dave'])
    t.match(harness.change(stale.changeId), {
      state: 'STALE',
      closed: { reason: { code: 'STALE_BASE' } },
      explanation: { blocked: [{ code: 'STALE_BASE' }], mayWithdraw: [] },
    })
  },
)

await t.test('a new key is a candidate only once it can act', async (t) => {
  const harness = new StateMachineHarness({ humans: five, genesis: { coolOff: '1h' } })
  const set = {
    '/sys/people/frank': json(person('frank')),
    [`/sys/keys/${harness.newKey('frank').keyId}`]: json(harness.newKey('frank')),
    '/sys/groups/operators': json(group('operators', [...five, 'frank'])),
  }
  harness.carry({ by: 'alice', set }, ['bob', 'carol'])
  const candidates = (): readonly string[] => {
    const { changeId } = harness.propose({ by: 'alice' })
    return harness.change(changeId).explanation.seats[0]?.candidates ?? []
  }
  harness.tick(minute)
  t.notOk(candidates().includes('frank'))
  harness.tick(hour)
  t.notOk(candidates().includes('frank'), 'it has not acknowledged the log')
  harness.acknowledge('frank')
  t.ok(candidates().includes('frank'))
})

await t.test('the next sequence number of the asker', async (t) => {
  const harness = new StateMachineHarness()
  const { changeId } = harness.propose({ by: 'alice' })
  const next = (asker?: string) => harness.machine.reads.change(changeId, asker)?.nextSeq
  t.equal(next('bob'), 1)
  harness.approve('bob', changeId, { seq: 7 })
  t.equal(next('bob'), 8)
  t.equal(next('carol'), 1)
  t.equal(next(), 1)
})

await t.test(
  'preview shows diff, rules and transitions, and refuses like the real thing',
  async (t) => {
    const harness = new StateMachineHarness()
    harness.carry({ by: 'alice', set: { '/prod/a': 1 } }, ['bob', 'carol'])
    const proposal = harness.proposeCommand({ by: 'alice', set: { '/prod/a': 2, '/prod/b': 3 } })
    t.match(harness.machine.reads.preview(proposal), {
      result: { kind: 'accepted' },
      diff: [
        { path: '/prod/a', before: { value: 1 }, after: { value: 2 } },
        { path: '/prod/b', modRevision: 0, after: { value: 3 } },
      ],
      rules: [{ policy: 'prod', rule: { id: 'prod' } }],
      explanation: { blocked: [{ code: 'NOT_APPROVED' }] },
      events: [{ kind: 'proposed' }],
    })
    const { changeId } = harness.propose({ by: 'alice', set: { '/prod/a': 2 } })
    harness.approve('bob', changeId)
    const last = harness.decisionCommand('approve', 'carol', changeId)
    const preview = harness.machine.reads.preview(last)
    t.match(preview.diff, [{ path: '/prod/a', before: { value: 1 }, after: { value: 2 } }])
    t.same(
      preview.events.map(({ kind }) => kind),
      ['decided', 'stateChanged', 'stateChanged', 'activated'],
    )
    t.equal(harness.state(changeId), 'OPEN')
    t.equal(harness.value('/prod/a'), 1)
    const denied = harness.decisionCommand('approve', 'alice', changeId)
    t.match(harness.machine.reads.preview(denied).result, {
      kind: 'refused',
      refusal: { code: 'SELF_APPROVAL' },
    })
  },
)

await t.test('a key says what it waits for', async (t) => {
  const harness = new StateMachineHarness({ genesis: { coolOff: '24h' } })
  harness.tick(minute)
  const { keyId } = signerOf('frank')
  const path = `/sys/keys/${keyId}`
  const key = () => harness.machine.reads.get(path)?.key
  const of = (name: string) => harness.machine.reads.get(`/sys/keys/${signerOf(name).keyId}`)?.key
  t.match(of('alice'), { state: 'active', registeredAt: undefined }, 'of genesis')
  const document = harness.newKey('frank')
  const set = { '/sys/people/frank': json(person('frank')), [path]: json(document) }
  harness.carry({ by: 'alice', set }, ['bob', 'carol'])
  t.same(key(), { state: 'pending' })
  harness.acknowledge('frank')
  const acknowledgedAt = harness.machine.logTime
  t.same(key(), { state: 'waiting', acknowledgedAt }, 'no Tick since its registration')
  harness.tick(minute)
  const registeredAt = harness.machine.logTime
  const waiting = { registeredAt, acknowledgedAt, countsFrom: registeredAt + day }
  t.same(key(), { state: 'waiting', ...waiting })
  harness.tick(day)
  t.same(key(), { state: 'active', ...waiting })
  t.same(
    harness.machine.reads.list('/sys/keys', { limit: 99 }).find((one) => one.path === path)?.key,
    {
      state: 'active',
      ...waiting,
    },
  )
  t.equal(harness.machine.reads.get('/sys/people/frank')?.key, undefined)
  const revoked = json({ ...document, status: 'revoked' })
  harness.carry({ by: 'alice', set: { [path]: revoked } }, ['bob', 'carol'])
  t.match(key(), { state: 'revoked', registeredAt })
})

await t.test('a preview on an idle cluster knows that a new day has begun', async (t) => {
  const agent = { ...exampleAgent, quota: { open: 5, perDay: 1 } }
  const people = [agent, ...['alice', 'bob', 'carol'].map((name) => person(name))]
  const harness = new StateMachineHarness({ people })
  const fields = {
    by: 'agent',
    sponsor: 'alice',
    provenance: { model: 'some-model', promptDigest: '00'.repeat(32), tool: 'some-tool' },
  }
  harness.propose({ ...fields, set: { '/prod/a': 1 } })
  const resultAt = (nowMs: number) => {
    const second = { ...fields, set: { '/prod/b': 1 }, notAfter: nowMs + hour }
    return harness.machine.reads.preview(harness.proposeCommand(second), nowMs).result
  }
  t.match(resultAt(harness.now), { refusal: { code: 'QUOTA_EXCEEDED' } })
  t.same(resultAt(harness.now + day), { kind: 'accepted' })
})

await t.test('a preview on an idle cluster knows that a cool-off has ended', async (t) => {
  const harness = new StateMachineHarness({ genesis: { coolOff: '1h' } })
  const set = {
    '/sys/people/frank': json(person('frank')),
    [`/sys/keys/${signerOf('frank').keyId}`]: json(harness.newKey('frank')),
    '/sys/groups/operators': json(group('operators', ['alice', 'bob', 'frank'])),
  }
  harness.carry({ by: 'alice', set }, ['bob', 'carol'])
  harness.acknowledge('frank')
  harness.tick(minute)
  const resultAt = (nowMs: number) => {
    const fields = { by: 'alice', set: { '/prod/a': 1 }, notAfter: nowMs + hour }
    return harness.machine.reads.preview(harness.proposeCommand(fields), nowMs).result
  }
  t.match(resultAt(harness.now + minute), { refusal: { code: 'POLICY_UNSATISFIABLE' } })
  t.same(resultAt(harness.now + 2 * hour), { kind: 'accepted' })
})
