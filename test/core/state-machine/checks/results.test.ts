/** Which results of checks are accepted, which of them count, and what one service's key can do alone. */
import t from 'tap'
import { limits } from '../../../../src/core/approval/index.js'
import { openCheckResult } from '../../../../src/domain/changes/open-messages.js'
import { encodeCanonical, verifyStrict } from '../../../../src/core/signing/index.js'
import { outdatedOnArrival } from '../../../../src/core/state-machine/checks/outdating.js'
import { activationRowId } from '../../../../src/core/state-machine/state/records.js'
import { stateFrom } from '../../../../src/core/state-machine/state/restore.js'
import { quorum } from '../../../support/state-machine/audit-harness.js'
import {
  approved,
  baked,
  check,
  checkCommand,
  checkedHarness,
  nginx,
  statesOf,
  type CheckFields,
} from '../../../support/state-machine/checks.js'
import {
  day,
  json,
  minute,
  outcome,
  policy,
  signerOf,
  type StateMachineHarness,
} from '../../../support/state-machine/harness.js'
import { revoking, suspending } from '../../../support/state-machine/safeguards.js'

const blocked = (harness: StateMachineHarness, changeId: string): string =>
  harness
    .change(changeId)
    .explanation.blocked.map(({ code }) => code)
    .join()

const open = (harness: StateMachineHarness, path = '/prod/a'): string =>
  harness.propose({ by: 'alice', set: { [path]: 1 } }).changeId

await t.test('a missing or failed check blocks visibly, and the last pass activates', (t) => {
  const harness = checkedHarness()
  const changeId = approved(harness)
  const { reads } = harness.machine
  t.same([harness.state(changeId), blocked(harness, changeId)], ['APPROVED', 'CHECK_PENDING'])
  t.same(reads.changes({ limit: 1 })[0]?.checks, [{ name: 'nginx', state: 'missing' }])
  t.same(reads.blockedByChecks(), { failed: 0, pending: 1 })
  t.match(reads.waiting({ limit: 10 }).changes, [{ needs: 'check' }])
  t.match(reads.preview(harness.proposeCommand({ by: 'bob' })).explanation?.blocked.at(-1), {
    code: 'CHECK_PENDING',
    details: { checks: [{ name: 'nginx', by: ['runner', 'spare'] }] },
  })

  const report = { text: 'unknown directive "lisen"', link: 'https://ci.example/run/7?a=1#log' }
  t.equal(outcome(check(harness, changeId, 'fail', report)), 'APPROVED')
  harness.tick(minute)
  t.same([statesOf(harness, changeId), blocked(harness, changeId)], ['failed', 'CHECK_FAILED'])
  t.same(reads.blockedByChecks(), { failed: 1, pending: 0 })
  t.match(harness.change(changeId).checks?.[0]?.results.map(openCheckResult), [report])
  t.notMatch(JSON.stringify(harness.change(changeId).explanation), 'lisen')

  const pass = checkCommand(harness, changeId, 'pass')
  const { result } = harness.apply(pass)
  t.match(result, { state: 'ACTIVE', activatedAt: harness.index })
  t.same(harness.apply(pass).result, { ...result, repeated: true })
  t.match(harness.change(changeId).checks, [{ state: 'passed', results: [{ attempt: 2 }] }])
  t.same(
    harness.change(changeId).activation?.counted.map(({ person }) => person),
    quorum,
  )
  t.same(
    harness.fields.filter(({ type }) => type === 'checked').map(({ body }) => body['outcome']),
    ['fail', 'pass'],
  )
  t.equal(outcome(check(harness, changeId, 'fail')), 'NOT_OPEN')
  t.end()
})

await t.test('a pass is no approval, and its key can do nothing else', (t) => {
  const harness = checkedHarness()
  const changeId = open(harness)
  harness.approve('bob', changeId)
  t.equal(outcome(check(harness, changeId, 'pass')), 'OPEN')
  t.equal(harness.change(changeId).approvals, 1)
  const tried = [
    harness.approve('runner', changeId),
    harness.reject('runner', changeId),
    harness.withdraw('runner', changeId),
    harness.activate('runner', changeId),
    harness.report('runner', changeId, 'low'),
    harness.detect('runner', changeId),
    harness.propose({ by: 'runner' }),
  ]
  t.same([...new Set(tried.map(outcome))], ['AGENT_CANNOT_APPROVE', 'KEY_USE'])
  t.equal(outcome(harness.approve('carol', changeId)), 'ACTIVE')
  t.end()
})

await t.test('a result is refused unless it is well formed and asked for', (t) => {
  const harness = checkedHarness()
  const changeId = open(harness)
  const link = (length: number): string => 'https://ci.example/'.padEnd(length, 'a')
  const paths = (length: number) => Array.from({ length }, (_, n) => `/p${100 + n}`)
  const rows: readonly (readonly [CheckFields, string])[] = [
    [{ by: 'stranger' }, 'NOT_A_CHECKER'],
    [{ name: 'other' }, 'NOT_A_CHECKER'],
    [{ by: 'alice' }, 'KEY_USE'],
    [{ by: 'analyser' }, 'KEY_USE'],
    [{ body: { contentDigest: 'ab'.repeat(32) } }, 'CONTENT_MISMATCH'],
    [{ body: { revision: 2 } }, 'WRONG_REVISION'],
    [{ body: { attempt: 2 } }, 'REPLAYED'],
    [{ body: { outcome: 'maybe' } }, 'BODY_INVALID'],
    [{ body: { reportDigest: 'ab'.repeat(32) } }, 'BODY_INVALID'],
    [{ basedOn: 1_000_000 }, 'BODY_INVALID'],
    [{ body: { reads: ['prod'] } }, 'BODY_INVALID'],
    [{ body: { reads: paths(limits.checkReadsMax + 1) } }, 'BODY_INVALID'],
    [{ reads: paths(limits.checkReadsMax) }, 'OPEN'],
    [{ report: 'only a text' }, 'BODY_INVALID'],
    [{ report: { text: 'a', more: 1 } }, 'BODY_INVALID'],
    [{ text: 'é'.repeat(limits.checkTextBytesMax / 2) }, 'OPEN'],
    [{ text: `${'é'.repeat(limits.checkTextBytesMax / 2)}.` }, 'BODY_INVALID'],
    [{ link: link(limits.checkLinkBytesMax) }, 'OPEN'],
    [{ link: link(limits.checkLinkBytesMax + 1) }, 'BODY_INVALID'],
    [{ link: 'http://[::1]:8080/job/a%20b' }, 'OPEN'],
    ...[
      'javascript:alert(1)',
      'file:///etc/hosts',
      '//ci.example',
      'https://',
      'https:///a',
      'https://ci.example@other.example/',
      'https://ci.example/a b',
      'https://ci.example/\n',
      'https://ci.example/"><b>',
      'https://ci.example\\other.example',
    ].map((each) => [{ link: each }, 'BODY_INVALID'] as const),
  ]
  for (const [fields, wanted] of rows) {
    const name = JSON.stringify(fields).slice(0, 60)
    t.equal(outcome(check(harness, changeId, 'pass', fields)), wanted, name)
  }
  const long = checkCommand(harness, changeId, 'pass', { text: 'a'.repeat(100_000) })
  t.equal(harness.machine.check(long, verifyStrict).kind, 'noise', 'it never reaches the log')
  t.end()
})

await t.test('a revision voids the results', (t) => {
  const harness = checkedHarness()
  const changeId = open(harness)
  const late = checkCommand(harness, changeId, 'pass', { by: 'spare' })
  check(harness, changeId, 'pass', { reads: ['/prod'] })
  harness.revise(changeId, { by: 'alice', set: { '/prod/a': 2 } })
  t.match(harness.change(changeId).checks, [{ state: 'missing', results: { length: 0 } }])
  t.equal(outcome(harness.apply(late)), 'WRONG_REVISION')
  t.end()
})

await t.test('no earlier pass can undo a fail', (t) => {
  const harness = checkedHarness()
  const changeId = open(harness)
  const notAfter = harness.machine.logTime + 20 * day
  const pass = checkCommand(harness, changeId, 'pass')
  const heldBack = checkCommand(harness, changeId, 'pass', { body: { notAfter } })
  harness.apply(pass)
  check(harness, changeId, 'fail')
  t.match(harness.apply(pass).result, { repeated: true })
  t.equal(outcome(harness.apply(heldBack)), 'REPLAYED')
  harness.tick(2 * day)
  t.equal(outcome(harness.apply(pass)), 'EXPIRED')
  check(harness, changeId, 'pass', { by: 'spare' })
  t.equal(statesOf(harness, changeId), 'failed', 'nor can the pass of another service')
  t.end()
})

await t.test('attempts are bounded, and the last pass can still be taken back', (t) => {
  const harness = checkedHarness()
  const changeId = open(harness)
  for (let n = 0; n < limits.checkAttemptsMax; n++) check(harness, changeId, 'pass')
  const more = (...words: readonly ('pass' | 'fail')[]): string[] =>
    words.map((word) => outcome(check(harness, changeId, word, { reads: ['/sys/people'] })))
  t.same(more('pass', 'fail', 'fail'), ['QUOTA_EXCEEDED', 'OPEN', 'QUOTA_EXCEEDED'])
  const basedOn = harness.index
  harness.carry({ by: 'alice', set: suspending(harness, 'stranger') }, quorum)
  t.equal(outcome(check(harness, changeId, 'pass', { basedOn })), 'QUOTA_EXCEEDED')
  t.same(more('pass', 'pass'), ['OPEN', 'QUOTA_EXCEEDED'], 'a write allows one more')
  t.equal([...harness.records.keys()].filter((key) => key.startsWith('check/')).length, 1)
  t.end()
})

await t.test('a result stops counting with its key or its service', (t) => {
  for (const removal of [revoking, suspending]) {
    const harness = checkedHarness()
    const passed = open(harness)
    const failed = approved(harness, { '/prod/b': 1 })
    check(harness, passed, 'pass')
    check(harness, failed, 'fail')
    check(harness, failed, 'pass', { by: 'spare' })
    harness.carry({ by: 'alice', set: removal(harness, 'runner') }, quorum)
    for (const by of quorum) harness.approve(by, passed)
    t.match(harness.change(passed), {
      state: 'APPROVED',
      checks: [{ state: 'missing', results: [{ counts: false, whyNot: Object }] }],
    })
    t.match(harness.change(failed), {
      state: 'ACTIVE',
      checks: [{ results: [{ counts: false }, { counts: true }] }],
    })
  }
  t.end()
})

await t.test('a service goes on with a new key, once that has acknowledged the log', (t) => {
  const harness = checkedHarness()
  const changeId = approved(harness)
  // The old key also uses up the attempts, as a thief could.
  for (let n = 0; n < limits.checkAttemptsMax; n++) check(harness, changeId, 'fail')
  const signer = signerOf('second key of runner')
  const key = { ...harness.newKey('runner', signer), uses: ['check'] }
  const set = { ...revoking(harness, 'runner'), [`/sys/keys/${signer.keyId}`]: json(key) }
  harness.carry({ by: 'alice', set }, quorum)
  t.equal(outcome(check(harness, changeId, 'pass')), 'KEY_REVOKED')
  t.equal(outcome(check(harness, changeId, 'pass', { signer })), 'KEY_PENDING')
  harness.acknowledge('runner', signer)
  t.equal(outcome(check(harness, changeId, 'pass', { signer })), 'ACTIVE')
  t.end()
})

await t.test('the checks of overlapping rules add up', (t) => {
  const checks = [
    { name: 'nginx', by: ['stranger'] },
    { name: 'staging', by: ['spare'] },
  ]
  const document = policy(
    { id: 'web', paths: ['/prod/web/**'], checks },
    { id: 'same', paths: ['/prod/**'], checks: [{ name: 'nginx', by: ['spare', 'runner'] }] },
  )
  const harness = checkedHarness(nginx, { policies: [{ name: 'web', document }] })
  const changeId = approved(harness, { '/prod/web/a': 1 })
  const seen = [{}, { by: 'spare', name: 'staging' }, { by: 'stranger' }].map((fields) => {
    check(harness, changeId, 'pass', fields)
    return `${statesOf(harness, changeId)} ${harness.state(changeId)}`
  })
  t.same(seen, [
    'passed,missing,missing APPROVED',
    'passed,missing,passed APPROVED',
    'passed,passed,passed ACTIVE',
  ])
  t.end()
})

await t.test('a write to what a check has read outdates its pass', (t) => {
  const rows = [
    [['/free/web'], '/free/web/b', 'outdated'],
    [['/free/web/'], '/free/web', 'outdated'],
    [['/a', '/free/web/b'], '/free/web/b', 'outdated'],
    [['/'], '/free/b', 'outdated'],
    [['/free/web'], '/free/website', 'passed'],
    [['/free/web/b'], '/free/web', 'passed'],
    [['/'], '/sys/freezes/far', 'passed'],
    [[], '/free/web/b', 'passed'],
  ] as const
  const free = policy({
    id: 'free',
    paths: ['/free/**'],
    propose: { groups: ['operators'] },
    need: [{ count: 2, group: 'operators' }],
  })
  const harness = checkedHarness(nginx, { policies: [{ name: 'free', document: free }] })
  const before = open(harness)
  const after = open(harness)
  for (const [reads, path, wanted] of rows) {
    const basedOn = harness.index
    check(harness, before, 'pass', { reads })
    const value = { paths: ['/far/**'], from: 0, until: basedOn, reason: 'x' }
    harness.carry({ by: 'alice', set: { [path]: value } }, quorum)
    check(harness, after, 'pass', { reads, basedOn })
    const states = [before, after].map((changeId) => statesOf(harness, changeId))
    t.same(states, [wanted, wanted], `${reads.join()} and ${path}`)
  }
  t.end()
})

await t.test('a result that is too far behind is outdated, whatever was written', (t) => {
  const harness = checkedHarness()
  const basedOn = harness.index
  // The rows are made up, because a thousand real activations would take seconds.
  const rows = (count: number) =>
    Array.from({ length: count }, (_, n) => {
      const row = encodeCanonical({ index: basedOn + 1, written: [{ path: '/other' }] })
      return [`activation/${activationRowId(basedOn + 1, n)}`, row] as const
    })
  const body = { basedOn, reads: ['/prod'] }
  const found = [0, 1].map((more) => {
    const records = [...harness.records, ...rows(limits.checkActivationsBehindMax + more)]
    return outdatedOnArrival(stateFrom(records), body)
  })
  t.same(found, [undefined, basedOn + 1])
  t.end()
})

await t.test('two changes that pass alone do not take effect together unchecked', (t) => {
  const harness = checkedHarness({ ...nginx, ...baked })
  const schedule = { notBefore: harness.now + minute }
  const [first = '', second = '', third = ''] = ['/prod/a', '/prod/b', '/prod/c'].map((path) =>
    approved(harness, { [path]: 1 }, { schedule }),
  )
  const reads = ['/prod']
  for (const changeId of [first, second]) check(harness, changeId, 'pass', { reads })
  check(harness, third, 'fail', { reads })
  const { events } = harness.tick(minute)
  const outdatedIndex = harness.index
  t.same(
    events.flatMap((event) => (event.kind === 'checksOutdated' ? event.changeId : [])),
    [second, third],
  )
  t.same([harness.state(first), blocked(harness, second)], ['ACTIVE', 'CHECK_PENDING'])
  t.match(harness.change(second), { updatedIndex: outdatedIndex, checks: [{ state: 'outdated' }] })
  t.match(harness.change(third).checks, [{ state: 'failed', results: [{ outdatedIndex }] }])
  t.equal(harness.machine.reads.milestones(second).waitsForCheckSince, harness.now)
  t.equal(outcome(check(harness, second, 'pass', { reads })), 'ACTIVE')

  const later = open(harness, '/prod/d')
  check(harness, later, 'pass', { reads })
  harness.askRollback('dave', second)
  t.equal(statesOf(harness, later), 'outdated', 'a rollback is a write too')
  t.end()
})
