// @slow
/** A machine on a store, with hardly any cache and across restarts, against one that has everything in memory. */
import assert from 'node:assert/strict'
import { readdirSync } from 'node:fs'
import fc from 'fast-check'
import t from 'tap'
import { attemptBytesMax, paced, spend } from '../../../../src/base/pacing.js'
import { atOnce } from '../../../../src/base/steps.js'
import {
  indexStore,
  replaceStore,
  sourceIn,
} from '../../../../src/server/node/recovery/fill-store.js'
import { createMachine, openMachine, type Machine } from '../../../../src/domain/queries/machine.js'
import type { Applied, Command } from '../../../../src/core/state-machine/index.js'
import type { StateWrite } from '../../../../src/core/state-machine/state/record-reader.js'
import type { AppliedPoint } from '../../../../src/server/storage/index.js'
import { MemoryStateDisk } from '../../../support/memory-stores.js'
import { casesOf } from '../../../support/property-seed.js'
import { AuditHarness, quorum } from '../../../support/state-machine/audit-harness.js'
import { move, Story } from '../../../support/state-machine/random-story.js'
import { applyTo, recorded, type History } from './histories.js'

/** What happens to the store after an entry. `late`: a write is under way while the next entries are applied. */
const turn = fc.constantFrom(
  'gather',
  'gather',
  'write',
  'write',
  'late',
  'restart',
  'index',
  'install',
)
const turns = fc.array(turn, { minLength: 7, maxLength: 23 })

/** Paced work whose attempts have room for nothing. */
function brokenOffAtEachRow<T>(work: () => T): T {
  let attempts = 0
  return atOnce(
    paced(() => {
      spend(`attempt ${++attempts}`, attemptBytesMax)
      return work()
    }),
  )
}

class StoredMachine {
  machine: Machine
  readonly #history: History
  readonly #store = new MemoryStateDisk().open()
  #applied: AppliedPoint
  #gathered: StateWrite[] = []
  #underWay = (): Promise<void> => Promise.resolve()

  constructor(history: History) {
    this.#history = history
    this.machine = createMachine(history.genesis, history.clusterId)
    this.#applied = { index: 0, term: 1, digest: this.machine.recomputeDigest() }
  }

  async found(): Promise<void> {
    await replaceStore(this.#store, [[...this.machine.records()]], this.#applied)
    this.#open()
  }

  apply(index: number, command: Command | null): Applied {
    // A draft that is dropped leaves nothing behind.
    if (command?.kind === 'submit') this.machine.reads.preview(command)
    const apply = () => applyTo(this.machine, index, command)
    const applied = index % 3 === 0 ? brokenOffAtEachRow(apply) : apply()
    this.#gathered.push(...applied.writes)
    this.#applied = { index, term: 1, digest: applied.digest }
    return applied
  }

  async take(turn: string, whole: Machine): Promise<void> {
    if (turn === 'gather') return
    await this.#underWay()
    const derived = this.machine.unsaved()
    const applied = this.#applied
    const writes = [...this.#gathered.splice(0), ...derived.writes]
    this.#underWay = async () => {
      this.#underWay = () => Promise.resolve()
      await this.#store.write(writes, applied)
      derived.saved()
    }
    if (turn === 'late') return
    await this.#underWay()
    if (turn === 'index') assert.ok(await indexStore(this.#store, applied))
    if (turn === 'install') {
      await replaceStore(this.#store, [[...whole.records()].reverse()], applied)
      assert.equal(this.machine.recomputeDigest(), applied.digest, 'the old state still answers')
      this.machine.replaceState(sourceIn(this.#store), applied)
    } else if (turn !== 'write') this.#open()
  }

  #open(): void {
    const { genesis, clusterId } = this.#history
    const stored = { source: sourceIn(this.#store), digest: this.#applied.digest, cacheShare: 0 }
    this.machine = openMachine(genesis, clusterId, stored)!
  }
}

/** All that can be asked. */
function answersOf(machine: Machine): unknown {
  const { reads } = machine
  const page = { limit: 1000 }
  const changes = reads.changes(page)
  const paths = [...new Set(changes.flatMap((change) => change.paths))]
  const middle = changes[changes.length >> 1]?.openedIndex ?? 0
  const filters = [
    { states: ['OPEN'] },
    { states: ['ACTIVE', 'STALE'] },
    { author: 'bob' },
  ] as const
  return plain([
    [changes, reads.changes({ limit: 2, before: middle }), reads.incidents(page)],
    [...filters, { prefix: '/prod/a' }].map((filter) => reads.changes({ ...page, ...filter })),
    changes.map(({ changeId: id }) => [
      reads.change(id, 'bob'),
      reads.incident(id),
      reads.evidence(id),
    ]),
    changes.slice(0, 2).map(({ changeId }) => atOnce(reads.subject(changeId))),
    paths.map((path) => [reads.history(path, page), machine.proveRecord(`entry/${path}`)]),
    [0, middle].map((from) => [...machine.writtenSince(from, '/', { unit: 'shop-1' })]),
    [reads.list('/', page), reads.live(), reads.settledServices(), reads.blameRecord()],
    [reads.healing(), machine.status(), machine.timedPending(), machine.membership()],
    [machine.audit(), machine.retention()],
  ])
}

/** Bytes and lists come in several classes. */
function plain(value: unknown): unknown {
  if (value instanceof Uint8Array) return Buffer.from(value).toString('base64')
  if (typeof value === 'function') return value.name
  if (typeof value !== 'object' || value === null) return value
  if (Symbol.iterator in value) return [...(value as Iterable<unknown>)].map(plain)
  const members = Object.entries(value).filter(([, member]) => member !== undefined)
  return Object.fromEntries(members.map(([name, member]) => [name, plain(member)]))
}

async function compare(history: History, turns: readonly string[]): Promise<void> {
  const whole = createMachine(history.genesis, history.clusterId)
  const stored = new StoredMachine(history)
  await stored.found()
  // The answers cover all earlier entries, so a fixed distance would take quadratic time.
  const answersEvery = Math.max(25, Math.ceil(history.log.length / 8))
  for (const [at, command] of history.log.entries()) {
    const own = stored.apply(at + 1, command)
    const other = applyTo(whole, at + 1, command)
    assert.equal(own.digest, other.digest)
    assert.deepEqual(plain([own.result, own.events]), plain([other.result, other.events]))
    await stored.take(turns[at % turns.length] ?? '', whole)
    if ((history.log.length - 1 - at) % answersEvery > 0) continue
    assert.deepEqual(answersOf(stored.machine), answersOf(whole))
  }
  assert.ok([...stored.machine.verifyStored()].length > 0)
}

function raisedToAudit(): History {
  const harness = new AuditHarness({}, 2)
  harness.carry({ by: 'alice', set: { '/prod/a': 1 } }, quorum)
  harness.carry({ by: 'alice', set: { '/sys/cluster/featureLevel': 3 } }, quorum)
  harness.carry({ by: 'alice', set: { '/prod/a': 2 } }, quorum)
  assert.ok(harness.machine.audit())
  return harness
}

/** One run of a longer log already repeats its turns many times. */
const longLogEntries = 300

const histories = [
  ...readdirSync('test/fixtures/logs')
    .filter((name) => name.endsWith('.ndjson'))
    .map((name) => [name, recorded(name)] as const),
  ['a log in which the state map begins', raisedToAudit()] as const,
]

for (const [name, history] of histories) {
  await t.test(`the same results and answers for ${name}`, () =>
    fc.assert(
      fc.asyncProperty(turns, (each) => compare(history, each)),
      { numRuns: history.log.length > longLogEntries ? 1 : casesOf(3) },
    ),
  )
}

await t.test('the same results and answers in random stories', () =>
  fc.assert(
    fc.asyncProperty(fc.array(move, { minLength: 15, maxLength: 30 }), turns, (moves, each) => {
      const story = new Story()
      for (const one of moves) story.play(one)
      return compare(story.harness, each)
    }),
    { numRuns: casesOf(9) },
  ),
)
