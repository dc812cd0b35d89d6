// @integration
import { pino } from 'pino'
import t from 'tap'
import {
  cosignatureVerifier,
  cosignedAt,
  renderCheckpoint,
} from '../../../../src/core/audit/index.js'
import type { AuditFacts } from '../../../../src/core/state-machine/index.js'
import {
  NodeCosigner,
  keysOf,
  logKeysOf,
} from '../../../../src/server/node/certification/cosignatures.js'
import type { AuditKeys } from '../../../../src/server/node/membership/identity.js'
import type { SignedRoot } from '../../../../src/server/node/ports/index.js'
import { ed25519NoteVerifier } from '../../../../src/core/signing/index.js'
import { generateSigner } from '../../../../src/core/signing/key-file.js'
import type { SignedTreeStore } from '../../../../src/server/storage/index.js'
import { MemorySignedTreeDisk } from '../../../support/memory-stores.js'
import { until } from '../../../support/in-process-cluster.js'
import { ManualClock, startMs } from '../../../support/manual-clock.js'
import { factsOf, keysOfNodes, origin, rootAt } from './facts.js'

const keys = keysOfNodes(['a', 'b'])

class Fixture {
  readonly clock = new ManualClock()
  readonly answers: (SignedRoot & { readonly to: string })[] = []
  readonly auditLog = {
    size: 10,
    branch: 'main',
    rootAt: (size: number) => Promise.resolve(rootAt(size, this.auditLog.branch)),
  }
  facts: AuditFacts = factsOf(keys)
  failure: unknown = null

  async start(
    disk: MemorySignedTreeDisk,
    change: { readonly keys?: AuditKeys; readonly store?: SignedTreeStore } = {},
  ): Promise<NodeCosigner> {
    return new NodeCosigner({
      nodeId: 'a',
      keys: change.keys ?? keys.get('a') ?? null,
      machine: { audit: () => this.facts },
      auditLog: this.auditLog,
      signedTrees: change.store ?? (await disk.open()),
      clock: this.clock,
      log: pino({ level: 'silent' }),
      answer: (to, signed) => this.answers.push({ to, ...signed }),
      failed: (thrown) => (this.failure = thrown),
    })
  }

  /** Sizes that were signed; whatever could be answered is. */
  async signed(): Promise<readonly number[]> {
    await settled()
    return this.answers.splice(0).map(({ size }) => size)
  }
}

/** The disk is in memory, so all its work is done within one iteration of the event loop. */
const settled = () => new Promise(setImmediate)

await t.test('it signs the root that it has made, as soon as it has made it', async (t) => {
  const fixture = new Fixture()
  const cosigner = await fixture.start(new MemorySignedTreeDisk())
  cosigner.requested('b', 12)
  t.same(await fixture.signed(), [])
  fixture.auditLog.size = 13
  cosigner.leavesStored()
  await until(() => fixture.answers.length === 1)
  const [answer] = fixture.answers
  t.match(answer, { to: 'b', size: 12, root: rootAt(12) })
  const text = renderCheckpoint({ origin, size: 12n, root: rootAt(12) })
  const key = keysOf(fixture.facts, ['a']).get('a')
  const signature = answer?.signature ?? new Uint8Array()
  t.ok(key !== undefined && cosignatureVerifier(key).verify(text, signature))
  t.equal(cosignedAt(signature), BigInt(startMs / 1000))
  const logKey = logKeysOf(fixture.facts).get('a')
  const logSignature = answer?.logSignature ?? new Uint8Array()
  t.ok(logKey !== undefined && ed25519NoteVerifier(logKey).verify(text, logSignature))
})

await t.test('never a smaller tree, nor another root, also after a power cut', async (t) => {
  const fixture = new Fixture()
  const disk = new MemorySignedTreeDisk()
  const first = await fixture.start(disk)
  first.requested('b', 9)
  t.same(await fixture.signed(), [9])
  first.requested('b', 8)
  t.same(await fixture.signed(), [], 'smaller')
  first.stop()

  await disk.cut(() => 0)
  const second = await fixture.start(disk)
  second.requested('b', 8)
  t.same(await fixture.signed(), [], 'smaller, by the next process')
  fixture.clock.pass(60_000)
  second.requested('b', 9)
  t.same(await fixture.signed(), [9], 'the same again, with a new time')
  fixture.auditLog.branch = 'other'
  second.requested('b', 9)
  t.same(await fixture.signed(), [], 'another root')
  t.equal(fixture.failure, null)
})

await t.test('requests that wait together are all answered, the smaller first', async (t) => {
  const fixture = new Fixture()
  const cosigner = await fixture.start(new MemorySignedTreeDisk())
  cosigner.requested('b', 12)
  cosigner.requested('c', 11)
  fixture.auditLog.size = 12
  cosigner.leavesStored()
  await until(() => fixture.answers.length === 2)
  t.same(await fixture.signed(), [11, 12])
})

await t.test('nothing below what is certified, whatever its own record says', async (t) => {
  const fixture = new Fixture()
  fixture.facts = factsOf(keys, { certified: { size: 7, root: rootAt(7), note: '' } })
  const cosigner = await fixture.start(new MemorySignedTreeDisk())
  cosigner.requested('b', 6)
  t.same(await fixture.signed(), [])
  cosigner.requested('b', 7)
  t.same(await fixture.signed(), [7])
})

await t.test('no signature leaves before it is written down, or when it cannot be', async (t) => {
  const fixture = new Fixture()
  const disk = new MemorySignedTreeDisk()
  let write: (thrown?: Error) => void = () => undefined
  const store: SignedTreeStore = {
    last: () => null,
    replace: () =>
      new Promise((resolve, reject) => {
        write = (thrown) => {
          if (thrown === undefined) resolve()
          else reject(thrown)
        }
      }),
    reliance: null,
    rely: () => Promise.resolve(),
    close: () => Promise.resolve(),
  }
  const cosigner = await fixture.start(disk, { store })
  cosigner.requested('b', 5)
  t.same(await fixture.signed(), [])
  write()
  t.same(await fixture.signed(), [5])
  cosigner.requested('b', 6)
  await settled()
  write(new Error('no space'))
  t.same(await fixture.signed(), [])
  t.match(fixture.failure, { message: 'no space' })
})

await t.test('nothing while the state rests on the word of one node', async (t) => {
  const fixture = new Fixture()
  const disk = new MemorySignedTreeDisk()
  await (await disk.open()).rely({ on: 'b', size: 4 })
  await disk.cut(() => 0)
  const store = await disk.open()
  const cosigner = await fixture.start(disk, { store })
  cosigner.requested('b', 5)
  t.same(await fixture.signed(), [])
  await store.rely(null)
  cosigner.requested('b', 5)
  t.same(await fixture.signed(), [5])
})

await t.test('a key that the cluster does not know signs nothing', async (t) => {
  const fixture = new Fixture()
  const cosigner = await fixture.start(new MemorySignedTreeDisk(), {
    keys: { log: generateSigner(), cosigner: generateSigner() },
  })
  cosigner.requested('b', 5)
  t.same(await fixture.signed(), [])
})
