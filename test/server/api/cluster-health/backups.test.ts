/** Who can tell a node of a backup, and what the node makes of it. */
import path from 'node:path'
import t from 'tap'
import { composeReadToken } from '../../../../src/client/api/read-token.js'
import type { PresentState } from '../../../../src/server/node/ports/index.js'
import { Backups } from '../../../../src/server/api/cluster-health/backups.js'
import { readBackups } from '../../../../src/server/storage/index.js'
import { backupAgeMsMax, backupAudienceOf, type BackupReport } from '../../../../src/wire/index.js'
import { repositoryRoot } from '../../../support/repository.js'
import { minute, signerOf } from '../../../support/state-machine/harness.js'
import { ReceiptHarness } from '../../../support/state-machine/receipt-harness.js'

const verified: BackupReport = { outcome: 'verified', tookMs: 0, maxAgeMs: minute, failure: '' }

function setup() {
  const harness = new ReceiptHarness({}, 14)
  harness.tick(minute)
  const { clusterId, machine } = harness
  const clock = { now: harness.now }
  const left = new Set<string>()
  const present: PresentState = {
    get: (at, viewer) => (left.has(at) ? undefined : machine.reads.get(at, viewer)),
    list: (...given) => machine.reads.list(...given),
    filterFor: (person) => machine.reads.filterFor(person),
    clusterId: () => clusterId,
    revision: () => 0,
  }
  const backups = new Backups({
    present,
    wallMs: () => clock.now,
    isLogOpen: false,
    saved: [],
    save: () => Promise.resolve(),
  })
  const tokenOf = (person: string, audience: string, key = person): string =>
    composeReadToken({ clusterId, person, signer: signerOf(key), audience }, clock.now)
  function report(person: string, own: Partial<BackupReport> = {}): Promise<void> {
    clock.now += 1000
    const whole = { ...verified, ...own }
    return backups.report(whole, tokenOf(person, backupAudienceOf(whole)))
  }
  return { harness, backups, clock, left, tokenOf, report }
}

await t.test(
  'only somebody who may copy the log can report, by signing that very report',
  async (t) => {
    const { harness, backups, tokenOf, report } = setup()
    for (const token of [
      '',
      tokenOf('bob', 'countersign'),
      tokenOf('bob', backupAudienceOf(verified), 'stranger'),
      tokenOf('bob', backupAudienceOf({ ...verified, maxAgeMs: 1 })),
    ])
      await t.rejects(backups.report(verified, token), { code: 'TOKEN_REFUSED' })
    const malformed = { code: 'MALFORMED_REQUEST' }
    await t.rejects(report('bob', { maxAgeMs: backupAgeMsMax + 1 }), malformed)
    await t.rejects(report('bob', { outcome: 'failed', failure: 'Call me' }), malformed)
    harness.activated(
      { '/sys/readers/bank': { paths: ['/prod/bank/**'], people: ['bob'], groups: [] } },
      { kind: 'policy' },
    )
    await t.rejects(report('carol'), { code: 'NOT_A_READER' })
    await t.rejects(report('carol', { outcome: 'failed', failure: 'BUSY' }), {
      code: 'NOT_A_READER',
    })
    t.same(backups.current(), [])
    await t.resolves(report('bob', { maxAgeMs: backupAgeMsMax }))
  },
)

await t.test('neither another person nor a copy by hand renews or ends a schedule', async (t) => {
  const { backups, clock, report } = setup()
  await report('bob', { tookMs: 500 })
  const schedule = { person: 'bob', verifiedAt: clock.now - 500, maxAgeMs: minute }
  await report('carol', { maxAgeMs: 0 })
  await report('bob', { outcome: 'copied', maxAgeMs: 0 })
  t.has(backups.current()[0], schedule)
})

await t.test('a node that has missed the end of a schedule does not bring it back', async (t) => {
  const { backups, report } = setup()
  await report('bob')
  const old = backups.current()
  await report('bob', { maxAgeMs: 0 })
  await backups.learn(old)
  t.has(backups.current(), [{ maxAgeMs: 0 }])
})

await t.test(
  'the schedule of somebody who has left counts until another backup is verified',
  async (t) => {
    const { backups, left, report } = setup()
    const people = (): string =>
      backups
        .current()
        .map(({ person }) => person)
        .join()
    await report('bob')
    left.add('/sys/people/bob')
    t.equal(people(), 'bob')
    await report('carol')
    t.equal(people(), 'carol')
  },
)

await t.test('a clock that was ahead does not keep a backup young', async (t) => {
  const { backups, clock, report } = setup()
  await report('bob')
  const ahead = backups.current()
  const corrected = (clock.now -= 600 * minute)
  await backups.save()
  clock.now += minute
  await backups.learn(ahead)
  t.has(backups.current(), [{ verifiedAt: corrected }])
})

await t.test('the file that version 0.4 stores opens whole', async (t) => {
  const records = await readBackups(path.join(repositoryRoot, 'test/fixtures/folders/backups'))
  t.strictSame(records, [
    {
      person: 'alice',
      copiedAt: 1798780953760,
      verifiedAt: 0,
      reportedAt: 0,
      maxAgeMs: 0,
      failure: '',
    },
    {
      person: 'backup',
      copiedAt: 1798780950402,
      verifiedAt: 1798780950402,
      reportedAt: 1798780952494,
      maxAgeMs: 10800000,
      failure: '',
    },
    {
      person: 'bob',
      copiedAt: 0,
      verifiedAt: 0,
      reportedAt: 1798780959238,
      maxAgeMs: 86400000,
      failure: 'INTERNAL',
    },
  ])
  const damaged = t.testdir({ 'backups.json': '[null, {"person": "bob"}]' })
  t.same(await readBackups(damaged), [])
})
