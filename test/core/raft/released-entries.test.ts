/** Applied entries leave memory, and the disk gives them back to a peer that needs them. */
import t from 'tap'
import { initialSnapshot, term, type Entry, type Message } from '../../../src/core/raft/index.js'
import { Log } from '../../../src/core/raft/log.js'
import { optionsOf } from './group.js'
import { at, hardStateOf, LoneNode, only } from './lone-node.js'

const payloadBytes = 100

/** A new term begins every 700 entries. */
const entriesUpTo = (last: number): Entry[] =>
  Array.from({ length: last }, (_, n) => ({
    index: at(n + 1),
    term: term(1 + Math.floor(n / 700)),
    kind: 'command',
    payload: new Uint8Array(payloadBytes).fill(n),
  }))

class Disk {
  readonly entries: readonly Entry[]
  reads = 0

  constructor(last: number) {
    this.entries = entriesUpTo(last)
  }

  readonly read = (index: number, inTerm: number): Entry => {
    this.reads += 1
    const entry = this.entries[index - 1]
    if (entry?.term !== inTerm) throw new Error(`no entry ${index} of that term`)
    return entry
  }
}

function restarted(disk: Disk): LoneNode {
  const { entries } = disk
  const { limits } = optionsOf('a', [])
  return new LoneNode({
    entries,
    readEntry: disk.read,
    applied: at(entries.length),
    hardState: hardStateOf(entries.at(-1)?.term ?? 0, null, entries.length),
    limits: { ...limits, appendBytesMax: 100_000, inflightBytesMax: 2 ** 30, keptEntries: 0 },
  })
}

await t.test('a log that has released entries answers as one that holds them', (t) => {
  const disk = new Disk(3000)
  const released = new Log(disk.entries, undefined, disk.read)
  const whole = new Log(disk.entries)
  for (const log of [released, whole]) {
    log.release(at(2500), 10 * payloadBytes)
    log.purge(at(701))
    log.truncateAfter(at(2900))
  }
  t.same(
    [2490, 2491].map((index) => released.isReleased(at(index))),
    [true, false],
  )
  t.notOk(whole.isReleased(at(702)))
  const termsOf = (log: Log) => disk.entries.map(({ index }) => log.termAt(index))
  t.same(termsOf(released), termsOf(whole))
  t.same([released.lastIndex, released.lastTerm], [whole.lastIndex, whole.lastTerm])
  t.equal(released.payloadBytes(at(701), at(2900)), whole.payloadBytes(at(701), at(2900)))
  t.equal(disk.reads, 0, 'only payloads need the disk')
  for (const first of [702, 1395, 2485, 2895].map(at)) {
    t.same(released.rangeWithin(first, 2000), whole.rangeWithin(first, 2000))
  }
  t.end()
})

await t.test('a follower far behind gets every entry, one read of the disk for each drain', (t) => {
  const disk = new Disk(5000)
  const node = restarted(disk)
  node.becomeLeader()
  node.outWithSessions()
  const { term: now, lastIndex } = node.status
  node.hear({
    kind: 'appendReply',
    from: 'b',
    term: now,
    session: node.sessionOf('b'),
    result: { kind: 'rejected', rejectedIndex: at(5000), hintIndex: at(0), hintTerm: term(0) },
  })
  const sent: Entry[] = []
  const toB = (messages: readonly Message[]) =>
    only(messages, 'append').filter(({ to }) => to === 'b')
  for (let drains = 0; sent.length < lastIndex && drains < 100; drains += 1) {
    const before = disk.reads
    sent.push(...toB(node.take().send).flatMap(({ entries }) => entries))
    t.ok(disk.reads - before <= 512)
    node.acknowledge('b', sent.length)
  }
  t.same(sent.slice(0, 5000), disk.entries)
  t.equal(disk.reads, 4000, 'the newest were in memory')
  t.end()
})

await t.test('a long log is purged in several writes', (t) => {
  const node = restarted(new Disk(5000))
  const snapshot = { ...initialSnapshot(['a', 'b', 'c']), index: at(5000), term: term(8) }
  node.step({ kind: 'snapshotSaved', snapshot })
  const purges = Array.from({ length: 4 }, () => node.take().persist?.purgeTo)
  t.same(purges, [2048, 4096, 5000, undefined])
  t.end()
})
