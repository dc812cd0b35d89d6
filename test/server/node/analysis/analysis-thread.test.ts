// @slow
/** The thread gives the same report as the analyses here, out of the portions that it is sent. */
import fc from 'fast-check'
import t from 'tap'
import { AnalysisThread } from '../../../../src/server/node/analysis/analysis-thread.js'
import { analysesWith } from '../../../../src/server/node/analysis/analyses.js'
import {
  DeltaReceiver,
  DeltaSender,
  headOf,
  SubjectReceiver,
  SubjectSender,
  type Named,
} from '../../../../src/server/node/analysis/subject-data.js'
import { assess, type PastChange, type Subject } from '../../../../src/domain/risk/index.js'
import type { Json } from '../../../../src/core/signing/index.js'
import { casesOf } from '../../../support/property-seed.js'
import { viewOf } from '../../../domain/risk/view.js'

const tree = new Map<string, Json>([
  ...Array.from({ length: 60 }, (_, n) => [`/prod/other/host-${n}`, n] as const),
  ['/prod/api/skip_tls_verify', false],
  ['/prod/api/port', 8443],
  ['/prod/ledger/timeout_ms', 200],
  ['/shared/ledger_timeout', 500],
  [
    '/sys/services/api',
    {
      name: 'api',
      reads: ['/prod/api/**'],
      calls: [
        { service: 'ledger', timeoutMs: '/shared/ledger_timeout', retries: 5, milliCalls: 1000 },
      ],
      milliRequestsPerSecond: 90_000,
    },
  ],
  [
    '/sys/services/ledger',
    {
      name: 'ledger',
      reads: ['/prod/ledger/**'],
      capacity: { servers: 1, microsPerRequest: 10_000 },
    },
  ],
])

const configuration = viewOf(Object.fromEntries(tree))

const names = ['port', 'pool_min', 'pool_max', 'tls_enabled', 'mode', 'timeout_ms', 'host', 'retry']

const subject: Subject = {
  changeId: '01'.repeat(16),
  title: 'Move the port',
  author: 'alice',
  dependsOn: [],
  now: Date.UTC(2026, 0, 5),
  edits: [
    { path: '/prod/api/skip_tls_verify', before: false, after: true },
    { path: '/prod/api/port', before: 8443, after: 84_430 },
  ],
  open: [
    {
      changeId: '02'.repeat(16),
      title: 'Another port',
      dependsOn: [],
      edits: [{ path: '/prod/api/port', before: 8443, after: 9443 }],
    },
  ],
  history: [],
  configuration,
}

await t.test('what the thread finds is what the analyses find here', async (t) => {
  const thread = new AnalysisThread('test')
  t.teardown(() => thread.close())
  const here = assess(subject, analysesWith([]), 'test')
  const rules = here.findings.map(({ ruleId }) => ruleId)
  for (const rule of ['security.certificate-off', 'values.range', 'conflict.same-path']) {
    t.ok(rules.includes(rule), rule)
  }
  const [first, second] = await Promise.all([thread.assess(subject), thread.assess(subject)])
  t.same(first, here)
  t.same(second, here)
})

await t.test('a report does not depend on what was analysed before', (t) => {
  const sender = new SubjectSender()
  const listener = new SubjectReceiver()
  const path = fc.integer({ min: 0, max: 7 }).map((n) => `/prod/api/${names[n] ?? ''}`)
  const value = fc.oneof(fc.integer({ max: 70_000 }), fc.boolean(), fc.constantFrom('on', 'slow'))
  const edits = fc.uniqueArray(fc.tuple(path, value), { selector: ([at]) => at, maxLength: 6 })
  const stands = new Map(tree)
  const history: PastChange[] = []
  fc.assert(
    fc.property(edits, fc.boolean(), (written, isActivated) => {
      const change = {
        ...subject,
        edits: written.map(([at, after]) => ({ path: at, before: stands.get(at), after })),
        history: history.slice(-12),
        configuration: viewOf(Object.fromEntries(stands)),
      }
      // As it stands in a thread that has seen all before it, and as one that begins with it has it.
      for (const portion of sender.portionsOf(change)) listener.receive(structuredClone(portion))
      const { configuration } = change
      const copy = { ...structuredClone({ ...change, configuration: null }), configuration }
      const [warm, fresh] = [listener.subjectOf(headOf(change)), copy].map((each) =>
        assess(each, analysesWith([]), 'test'),
      )
      t.equal(JSON.stringify(warm), JSON.stringify(fresh))
      if (!isActivated) return
      for (const [at, after] of written) stands.set(at, after)
      const outcome = written.length === 3 ? 'rolled-back' : 'quiet'
      const past = { changeId: String(history.length), author: 'bob', activatedAt: history.length }
      history.push({ ...past, outcome, edits: change.edits })
    }),
    { numRuns: casesOf(150) },
  )
  t.ok(history.length > 12)
  t.end()
})

await t.test('threads begin anew once too much was told', (t) => {
  const sender = new DeltaSender<Json>(() => 10, 25)
  const listener = new DeltaReceiver<Json>()
  const numbersOf = (things: Named<Json>): readonly number[] => {
    const told = [...sender.send(things)]
    for (const delta of told) listener.receive(delta)
    t.same(listener.take(), things)
    return told.flatMap(({ numbers }) => [...numbers])
  }
  t.same(numbersOf([['a', 1], ['b', 2]]), [0, 1]) // prettier-ignore
  t.same(numbersOf([['b', 2], ['a', 3]]), [1, 2]) // prettier-ignore
  t.same(numbersOf([['b', 2]]), [0])
  t.end()
})

await t.test('it looks for secrets of known form, too', async (t) => {
  const thread = new AnalysisThread('test')
  t.teardown(() => thread.close())
  const path = '/prod/api/robot'
  // Written in parts, so that nobody who searches this file takes it for one.
  const after = ['xoxb', '123456789012', '123456789012', 'abcdefghijklmnopqrstuvwx'].join('-')
  const { findings } = await thread.assess({ ...subject, edits: [{ path, before: 'none', after }] })
  t.match(
    findings.filter(({ ruleId }) => ruleId === 'security.secret'),
    [{ path }],
  )
  t.notMatch(JSON.stringify(findings), after)
})

await t.test('a reference in a URL is no secret, unless its default is one', async (t) => {
  const thread = new AnalysisThread('test')
  t.teardown(() => thread.close())
  const passwords = [
    '${PW:-Zk3uW8pr41Tq}',
    '${PW:?required}',
    '${PW:-}',
    '%(pw)s',
    '${env:PW}',
    '$PW',
    '{{.Values.pw}}',
  ]
  const edits = passwords.map((password, at) => ({
    path: `/prod/api/url${at}`,
    before: undefined,
    after: `postgres://\${DB_USER:-shop}:${password}@db.internal:5432/shop`,
  }))
  const { findings } = await thread.assess({ ...subject, edits })
  t.same(
    findings.flatMap(({ ruleId, path }) => (ruleId === 'security.secret' ? path : [])),
    ['/prod/api/url0'],
  )
})

await t.test('each portion stays small, however large the subject is', (t) => {
  const edits = Array.from({ length: 100 }, (_, n) => ({
    path: `/prod/texts/${n}`,
    before: 'x'.repeat(60_000),
    after: undefined,
  }))
  const configuration = viewOf(Object.fromEntries(edits.map(({ path, before }) => [path, before])))
  const large = { ...subject, edits, plan: { edits: edits.slice(50) }, configuration }
  const listener = new SubjectReceiver()
  const sizes = [JSON.stringify(headOf(large)).length]
  for (const portion of new SubjectSender().portionsOf(large)) {
    sizes.push(JSON.stringify(portion).length)
    listener.receive(portion)
  }
  t.ok(Math.max(...sizes) < 200_000)
  const heard = listener.subjectOf(headOf(large))
  t.same({ ...heard, configuration }, large)
  t.same([...heard.configuration.under('/')], configuration.under('/'))
  t.end()
})

await t.test(
  'an analysis that fails takes neither the node nor the next one with it',
  async (t) => {
    const thread = new AnalysisThread('test')
    t.teardown(() => thread.close())
    const unreadable = { ...subject, now: () => 0 } as unknown as Subject
    await t.rejects(thread.assess(unreadable), { code: 'INTERNAL' })
    const broken = { ...subject, title: null, dependsOn: null } as unknown as Subject
    await t.rejects(thread.assess(broken), { code: 'INTERNAL' })
    t.equal((await thread.assess(subject)).analyser, 'test')
  },
)
