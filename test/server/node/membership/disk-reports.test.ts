import t from 'tap'
import { pino } from 'pino'
import { IdentityWatch } from '../../../../src/server/node/membership/identity-watch.js'
import { ManualClock } from '../../../support/manual-clock.js'

/** Node `a`. */
function started(voters: readonly string[]) {
  const clock = new ManualClock()
  const disk = { writes: 1, lastTerm: 1, lastIndex: 1 }
  const connected = new Set<string>()
  const seen = { reports: 0, present: 0 }
  const watch = new IdentityWatch({
    nodeId: 'a',
    clock,
    log: pino({ level: 'silent' }),
    peers: {
      sendFrame: () => {
        seen.reports += 1
        return true
      },
      links: () =>
        [...connected].map((id) => ({
          id,
          address: id,
          connected: true,
          hello: null,
          lastError: null,
        })),
    },
    written: () => disk,
    members: () => [],
    voters: () => voters,
    votersPresent: () => (seen.present += 1),
  })
  watch.start()
  return {
    clock,
    disk,
    seen,
    apply: (): void => {
      disk.writes += 1
      disk.lastIndex += 1
      watch.applied(disk.lastIndex)
    },
    connect: (id: string): void => {
      connected.add(id)
      watch.sendDiskReport(id)
    },
    hear: (id: string): void => {
      watch.diskReportReceived(id, { ...disk, setBack: [] })
    },
  }
}

await t.test('the voters are present once each has told and been told of the disks', (t) => {
  const { seen, connect, hear } = started(['a', 'b', 'c'])
  connect('b')
  hear('b')
  hear('c')
  t.equal(seen.present, 0)
  connect('c')
  t.equal(seen.present, 1)
  hear('b')
  t.equal(seen.present, 1)
  t.equal(started(['a']).seen.present, 1, 'a sole voter waits for nobody')
  t.end()
})

await t.test('a disk is reported each second while it changes, and seldom otherwise', (t) => {
  const { clock, disk, seen, connect } = started(['a', 'b'])
  connect('b')
  clock.pass(1_000)
  seen.reports = 0
  clock.pass(20_000)
  t.equal(seen.reports, 2)
  disk.writes += 1
  clock.pass(1_000)
  t.equal(seen.reports, 3)
  t.end()
})

await t.test('the first entry after a report is reported at once, the rest by the round', (t) => {
  const { clock, seen, connect, apply } = started(['a', 'b'])
  connect('b')
  for (const when of ['after the connection', 'after a round']) {
    seen.reports = 0
    apply()
    t.equal(seen.reports, 1, when)
    apply()
    apply()
    t.equal(seen.reports, 1)
    clock.pass(1_000)
    t.equal(seen.reports, 2)
  }
  t.end()
})
