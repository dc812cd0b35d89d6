/** The contract suite that every store of the audit log must pass. */
import type { Test } from 'tap'
import {
  appendLeaf,
  decodeBundle,
  emptyFrontier,
  leafHash,
  pathOf,
  computeRoot,
  tileAt,
  verifyConsistency,
  verifyInclusion,
  type Frontier,
} from '../../../../src/core/audit/index.js'
import { detachedDigest } from '../../../../src/core/signing/index.js'
import type { AuditLeaf, AuditLogStore, TreePoint } from '../../../../src/server/storage/index.js'

export interface AuditLogDisk {
  open(): Promise<AuditLogStore>
}

export type AuditLogCase = readonly [
  name: string,
  run: (t: Test, disk: AuditLogDisk) => Promise<void>,
]

/** Leaves are cached, because the same few hundred are compared many times. */
const leaves: AuditLeaf[] = []

/** Returns the leaf at this index. Every third leaf has a detached part. */
export function leafAt(index: number): AuditLeaf {
  return (leaves[index] ??= {
    bytes: Buffer.from(`leaf ${index} ${'.'.repeat(index % 40)}`),
    parts: index % 3 === 0 ? [partOf(index)] : [],
  })
}

const hashes: Uint8Array[] = []
const hashAt = (index: number): Uint8Array => (hashes[index] ??= leafHash(leafAt(index).bytes))

export const partOf = (index: number): Uint8Array => Buffer.from(`part of ${index}`)

export function leavesOf(from: number, to: number): readonly AuditLeaf[] {
  return Array.from({ length: to - from }, (_, at) => leafAt(from + at))
}

/** The tree of the first n leaves, at index n. */
const trees: Frontier[] = [emptyFrontier]

export function treeOf(size: number): Frontier {
  for (let at = trees.length - 1; at < size; at += 1) {
    trees.push(appendLeaf(trees[at]!, hashAt(at)))
  }
  return trees[size]!
}

export const pointAt = (size: number): TreePoint => ({ size, frontier: treeOf(size).hashes })

async function begun(disk: AuditLogDisk, size = 0): Promise<AuditLogStore> {
  const store = await disk.open()
  if ((await store.continueAt(pointAt(size))) === 'behind') throw new Error('behind')
  return store
}

/**
 * Asserts that the store's answers about the first `size` leaves are right, and that only removed entries are missing.
 */
export async function isWhole(t: Test, store: AuditLogStore, size: number): Promise<void> {
  t.same(await wrongIn(store, size), [])
}

/** Lists the store's wrong answers about the first `size` leaves. */
export async function wrongIn(store: AuditLogStore, size: number): Promise<readonly string[]> {
  const root = computeRoot(treeOf(size))
  const wrong: string[] = []
  if (store.size !== size) wrong.push(`size of ${store.size}`)
  if (store.gap !== null) wrong.push(`gap from ${store.gap.from}`)
  const mayLack = (end: number): boolean => end <= store.entriesFrom
  for (const at of new Set([0, 1, size >> 1, size - 2, size - 1, size])) {
    if (at < 0 || at > size) continue
    if (!same(await store.rootAt(at), computeRoot(treeOf(at)))) wrong.push(`root at ${at}`)
    const frontier = await store.frontierAt(at)
    if (frontier === null || !same(Buffer.concat(frontier), Buffer.concat(treeOf(at).hashes))) {
      wrong.push(`frontier at ${at}`)
    }
    if (at < size) {
      const entry = await store.entry(at)
      if (!same(entry, leafAt(at).bytes) && !(entry === null && mayLack(at + 1))) {
        wrong.push(`entry ${at}`)
      }
      const path = await store.inclusion(at, size)
      const proof = { index: BigInt(at), size: BigInt(size), path: path ?? [] }
      if (!verifyInclusion({ ...proof, leafHash: hashAt(at), root })) {
        wrong.push(`inclusion of ${at}`)
      }
    }
    if (at > 0) {
      const path = await store.consistency(at, size)
      const proof = { first: BigInt(at), second: BigInt(size), path: path ?? [] }
      const roots = { firstRoot: computeRoot(treeOf(at)), secondRoot: root }
      if (!verifyConsistency({ ...proof, ...roots })) wrong.push(`consistency of ${at}`)
    }
  }
  for (let index = 0; index * 256 < size; index += 1) {
    const tile = tileAt(0, BigInt(index), BigInt(size))!
    const bundle = await store.resource(pathOf({ kind: 'entries', tile }))
    const entries = bundle && decodeBundle(bundle, tile.width)
    const right = leavesOf(index * 256, index * 256 + tile.width)
    const isRight =
      entries?.kind === 'ok' && entries.value.every((each, at) => same(each, right[at]!.bytes))
    const isGone = bundle === null && mayLack(index * 256 + 256)
    if (!isRight && !isGone) wrong.push(`bundle ${index}`)
    const hashes = await store.resource(pathOf({ kind: 'hashes', tile }))
    const expected = Buffer.concat(right.map((_, at) => hashAt(index * 256 + at)))
    if (!same(hashes, expected)) wrong.push(`tile ${index}`)
  }
  for (let index = 0; index < size; index += 1) {
    for (const part of mayLack(index + 1) ? [] : leafAt(index).parts) {
      const held = await store.resource(`parts/${detachedDigest(part)}`)
      if (!same(held, part)) wrong.push(`part of ${index}`)
    }
  }
  return wrong
}

function same(found: Uint8Array | null, right: Uint8Array): boolean {
  return found !== null && Buffer.from(found).equals(right)
}

const rest = (): Promise<void> => Promise.resolve()

const hashesOf = (from: number, to: number): readonly Uint8Array[] =>
  leavesOf(from, to).map(({ bytes }) => leafHash(bytes))

/** Returns those of the bundles that exist. */
async function bundlesIn(store: AuditLogStore, paths: readonly string[]): Promise<string> {
  const found = await Promise.all(paths.map((path) => store.resource(`tile/entries/${path}`)))
  return paths.filter((_, at) => found[at] !== null).join(' ')
}

export const auditLogCases: readonly AuditLogCase[] = [
  [
    'entries that nobody has to keep are removed, and are still proven',
    async (t, disk) => {
      const paths = ['000', '001', '002', '003']
      let store = await begun(disk)
      await store.append(leavesOf(0, 1100))
      t.equal(store.entriesFrom, 0)
      await store.removeEntries(255, [])
      t.equal(store.entriesFrom, 0, 'no bundle lies wholly below')
      await store.removeEntries(800, [{ first: 300, last: 301 }])
      for (let life = 0; life < 2; life += 1) {
        t.equal(store.entriesFrom, 768)
        t.equal(await bundlesIn(store, paths), '001 003')
        t.equal(await store.entry(5), null)
        t.ok(same(await store.entry(300), leafAt(300).bytes))
        await isWhole(t, store, 1100)
        t.equal(await store.verify(rest), null, 'it is no damage')
        await store.close()
        store = await begun(disk, 1100)
      }
      await store.removeEntries(256, [])
      t.equal(store.entriesFrom, 768, 'it never falls')
      await store.removeEntries(1100, [{ first: 300, last: 520 }])
      t.equal(await bundlesIn(store, paths), '001')
      await store.close()
    },
  ],
  [
    'a gap is closed by hashes where nobody has the leaves any more',
    async (t, disk) => {
      let store = await begun(disk)
      await store.append(leavesOf(0, 70))
      await store.startAt(pointAt(700))
      await store.append(leavesOf(700, 720))
      await store.fillHashes(70, hashesOf(70, 256))
      t.equal(store.entriesFrom, 256)
      await store.fill(256, leavesOf(256, 512))
      // The snapshot ends within a bundle that is gone.
      await store.fillHashes(512, hashesOf(512, 700))
      t.equal(store.entriesFrom, 768)
      await isWhole(t, store, 720)
      t.ok(same(await store.entry(400), leafAt(400).bytes))
      await store.close()
      store = await begun(disk, 720)
      await store.append(leavesOf(720, 1000))
      await store.flush()
      await isWhole(t, store, 1000)
      t.equal(await bundlesIn(store, ['000', '001', '002']), '001')
      t.equal(await store.verify(rest), null)
      await store.close()
    },
  ],
  [
    'an empty log has the empty tree and nothing else',
    async (t, disk) => {
      const store = await begun(disk)
      await isWhole(t, store, 0)
      t.equal(await store.entry(0), null)
      t.equal(await store.rootAt(1), null)
      t.equal(await store.inclusion(0, 0), null)
      t.equal(await store.consistency(0, 0), null)
      t.equal(await store.resource('tile/0/000'), null)
      t.equal(await store.resource(`parts/${'ab'.repeat(32)}`), null)
      await store.durable(0)
      await store.flush()
      await store.close()
      await (await begun(disk)).close()
    },
  ],
  [
    'leaves are read as soon as they are appended, and after they are durable',
    async (t, disk) => {
      const store = await begun(disk)
      let size = 0
      for (const next of [1, 2, 3, 250, 256, 257, 600, 601]) {
        await store.append(leavesOf(size, next))
        size = next
        await isWhole(t, store, size)
        if (size % 2 === 1) continue
        await store.durable(size)
        t.equal(store.flushedTo, size)
        await isWhole(t, store, size)
      }
      await store.flush()
      t.equal(store.flushedTo, 601)
      await isWhole(t, store, 601)
      await store.close()
    },
  ],
  [
    'leaves and parts come back after a clean end',
    async (t, disk) => {
      let store = await begun(disk)
      await store.append(leavesOf(0, 300))
      await store.close()
      store = await begun(disk, 300)
      t.equal(store.flushedTo, 300)
      await isWhole(t, store, 300)
      await store.append(leavesOf(300, 310))
      await isWhole(t, store, 310)
      await store.close()
    },
  ],
  [
    'a killed process finds what was appended',
    async (t, disk) => {
      let store = await begun(disk)
      await store.append(leavesOf(0, 100))
      await store.durable(100)
      await store.append(leavesOf(100, 120))
      await store.append(leavesOf(120, 121))
      store = await begun(disk, 121)
      await isWhole(t, store, 121)
      await store.append(leavesOf(121, 130))
      store = await begun(disk, 130)
      await isWhole(t, store, 130)
      await store.flush()
      await isWhole(t, store, 130)
      await store.close()
    },
  ],
  [
    'what is held beyond the state is made again, pending or durable',
    async (t, disk) => {
      let store = await begun(disk)
      await store.append(leavesOf(0, 300))
      await store.flush()
      await store.append(leavesOf(300, 320))
      for (const at of [310, 300, 280, 0]) {
        store = await begun(disk, at)
        await isWhole(t, store, at)
        for (let next = at; next < 330; next += 7) {
          await store.append(leavesOf(next, Math.min(330, next + 7)))
        }
        await isWhole(t, store, 330)
      }
      await store.close()
      store = await begun(disk, 330)
      await isWhole(t, store, 330)
      await store.close()
    },
  ],
  [
    'leaves made again that are others than before are refused',
    async (t, disk) => {
      let store = await begun(disk)
      await store.append(leavesOf(0, 10))
      await store.close()
      store = await begun(disk, 5)
      await t.rejects(store.append([leafAt(7)]), { code: 'TILES_DAMAGED' })
      await store.close()
    },
  ],
  [
    'a state beyond what is held is told, and its tree may be a gap',
    async (t, disk) => {
      let store = await begun(disk)
      await store.append(leavesOf(0, 10))
      await store.close()
      store = await disk.open()
      t.equal(await store.continueAt(pointAt(20)), 'behind')
      await store.startAt(pointAt(10))
      await isWhole(t, store, 10)
      await store.startAt(pointAt(20))
      t.same(store.gap, { from: 10, to: pointAt(20) })
      await store.close()
    },
  ],
  [
    'another tree than that of the state is damage, which can be set aside',
    async (t, disk) => {
      let store = await begun(disk)
      await store.append(leavesOf(0, 10))
      await store.append(leavesOf(100, 110))
      await store.close()
      store = await disk.open()
      await t.rejects(store.continueAt(pointAt(20)), { code: 'TILES_DAMAGED' })
      await store.setAside()
      await store.startAt(pointAt(20))
      t.same(store.gap, { from: 0, to: pointAt(20) })
      await store.fill(0, leavesOf(0, 20))
      await isWhole(t, store, 20)
      await store.close()
      store = await begun(disk, 20)
      await isWhole(t, store, 20)
      await store.close()
    },
  ],
  [
    'a gap is filled while the log grows, also across kills',
    async (t, disk) => {
      let store = await begun(disk)
      await store.append(leavesOf(0, 70))
      await store.startAt(pointAt(900))
      t.same(store.gap, { from: 70, to: pointAt(900) })
      t.equal(store.size, 900)
      await store.append(leavesOf(900, 905))
      await store.durable(905)
      t.equal(store.flushedTo, 70)
      t.ok(same(await store.rootAt(904), computeRoot(treeOf(904))))
      t.ok(same(await store.rootAt(900), computeRoot(treeOf(900))))
      t.ok(same(await store.rootAt(70), computeRoot(treeOf(70))))
      t.equal(await store.rootAt(71), null)
      t.equal(await store.entry(70), null)
      t.equal(await store.inclusion(1, 904), null)
      t.equal(await store.resource('tile/0/001'), null)
      t.ok(same(await store.entry(903), leafAt(903).bytes))
      await store.fill(70, leavesOf(70, 512))
      await store.fill(70, leavesOf(70, 512))
      t.equal(store.gap?.from, 512, 'what is there is not taken twice')
      store = await begun(disk, 905)
      t.same(store.gap, { from: 512, to: pointAt(900) })
      await store.append(leavesOf(905, 910))
      await store.fill(512, leavesOf(512, 900))
      await isWhole(t, store, 910)
      await store.flush()
      store = await begun(disk, 910)
      await isWhole(t, store, 910)
      await store.close()
    },
  ],
  [
    'a later snapshot makes a gap wider, and one that is covered none',
    async (t, disk) => {
      const store = await begun(disk)
      await store.append(leavesOf(0, 10))
      await store.startAt(pointAt(20))
      await store.append(leavesOf(20, 25))
      await store.startAt(pointAt(25))
      t.same(store.gap, { from: 10, to: pointAt(20) })
      await store.startAt(pointAt(40))
      t.same(store.gap, { from: 10, to: pointAt(40) })
      await store.fill(10, leavesOf(10, 60))
      await isWhole(t, store, 40)
      await store.append(leavesOf(40, 41))
      await isWhole(t, store, 41)
      await store.close()
    },
  ],
  [
    'leaves that do not lead to what stands behind the gap end the store',
    async (t, disk) => {
      const store = await begun(disk)
      await store.append(leavesOf(1, 11))
      await store.startAt(pointAt(20))
      let told: unknown = null
      store.onFailed((thrown) => (told = thrown))
      await t.rejects(store.fill(10, leavesOf(10, 20)), { code: 'TILES_DAMAGED' })
      t.match(told, { code: 'TILES_DAMAGED' })
      await t.rejects(store.append([leafAt(20)]), { code: 'TILES_DAMAGED' })
      await store.close()
      const again = await disk.open()
      await t.rejects(again.continueAt(pointAt(20)), { code: 'TILES_DAMAGED' })
      await again.close()
    },
  ],
  [
    'no resource is wider than a published tree has it, and no path has two spellings',
    async (t, disk) => {
      const store = await begun(disk)
      await store.append(leavesOf(0, 300))
      await store.durable(300)
      await store.append(leavesOf(300, 310))
      t.equal((await store.resource('tile/0/000', 270))?.length, 256 * 32)
      t.equal((await store.resource('tile/0/001.p/14', 270))?.length, 14 * 32)
      t.equal((await store.resource('tile/0/001.p/3', 270))?.length, 3 * 32)
      t.equal(await store.resource('tile/0/001.p/15', 270), null)
      t.equal((await store.resource('tile/0/001.p/54'))?.length, 54 * 32)
      t.equal(await store.resource('tile/0/001.p/55'), null)
      t.equal((await store.resource('tile/1/000.p/1'))?.length, 32)
      t.ok(await store.resource('tile/entries/001.p/52'))
      const hostile = ['', '/', 'head', '../head', 'tile/0/1', 'tile/0/001', 'tile/../head']
      const others = ['tile/0/000.p/256', 'tile/0/x000/000', 'parts/', 'parts/..', 'parts/AB']
      for (const path of [...hostile, ...others, `parts/${'AB'.repeat(32)}`, 'tile/0/000/']) {
        t.equal(await store.resource(path), null, path)
      }
      for (const size of [-1, 0.5, NaN, 2 ** 60]) {
        t.equal(await store.rootAt(size), null)
        t.equal(await store.entry(size), null)
        t.equal(await store.inclusion(size, 10), null)
        t.equal(await store.inclusion(1, size), null)
        t.equal(await store.consistency(size, 10), null)
        t.equal(await store.consistency(1, size), null)
      }
      await store.close()
    },
  ],
]
