// @integration
/**
 * The store of tiles and bundles against the naive tree: whatever the steps in which a log grows, every
 * size that was committed can be read, proven and checked, and what is damaged is named.
 */
import fc from 'fast-check'
import t from 'tap'
import {
  decodeBundle,
  emptyRoot,
  parsePath,
  proveConsistency,
  proveInclusion,
  rangeRoot,
} from '../../../../src/core/audit/index.js'
import { MemoryFiles } from '../../../support/memory-files.js'
import {
  checkTiles,
  TileCache,
  StoredTiles,
} from '../../../../src/server/storage/audit-log/stored-tiles.js'
import { TileStore } from '../../../../src/server/storage/audit-log/tile-store.js'
import '../../../support/property-seed.js'
import { utf8 } from '../../../support/example-log.js'
import { NaiveTree } from '../../../support/naive-tree.js'

const sizeMax = 1400
const tree = NaiveTree.ofSize(sizeMax)
const entries = (from: number, to: number): Uint8Array[] =>
  Array.from({ length: to - from }, (_, i) => utf8(`entry ${from + i}`))
const headAt = (size: number) => ({ size: BigInt(size), root: tree.root(size) })
const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex')
const nothing = (): Promise<void> => Promise.resolve()

/** A log that grew to these sizes, each with a record of its own. */
async function grown(
  sizes: readonly number[],
  options: { readonly reopen?: boolean } = {},
): Promise<MemoryFiles> {
  const files = new MemoryFiles()
  let store = await TileStore.open('log', { size: 0n, root: emptyRoot() }, files)
  let from = 0
  for (const size of sizes) {
    if (options.reopen === true) store = await TileStore.open('log', headAt(from), files)
    await store.append(entries(from, size))
    await store.commit(nothing)
    from = size
  }
  return files
}
const readerAt = (files: MemoryFiles, size: number): StoredTiles =>
  new StoredTiles('log', BigInt(size), files)
const check = (files: MemoryFiles, size: number): Promise<void> =>
  checkTiles(readerAt(files, size), tree.root(size), () => undefined)

const steps = fc
  .array(fc.oneof(fc.nat(40), fc.nat(700), fc.constantFrom(1, 255, 256, 257, 512)), {
    minLength: 1,
    maxLength: 8,
  })
  .map((widths) => {
    const sizes: number[] = []
    for (const width of widths) sizes.push(Math.min(sizeMax, (sizes.at(-1) ?? 0) + width))
    return sizes
  })

await t.test(
  'property: after any steps every entry and proof is that of the naive tree',
  async (t) => {
    await fc.assert(
      fc.asyncProperty(steps, fc.boolean(), fc.nat(), fc.nat(), async (sizes, reopen, a, b) => {
        const files = await grown(sizes, { reopen })
        const size = sizes.at(-1)!
        const tiles = readerAt(files, size)
        const store = await TileStore.open('log', headAt(size), files)
        if (Buffer.compare(store.head.root, tree.root(size)) !== 0) return false
        await check(files, size)
        if (size === 0) return true
        const older = 1 + (a % size)
        const index = b % older
        t.strictSame(Buffer.from(await tiles.entry(BigInt(index))), Buffer.from(`entry ${index}`))
        for (const [found, wanted] of [
          [
            await tiles.read(BigInt(older), (read) =>
              proveInclusion(BigInt(index), BigInt(older), read),
            ),
            tree.path(index, older),
          ],
          [
            await tiles.read(BigInt(size), (read) =>
              proveConsistency(BigInt(older), BigInt(size), read),
            ),
            tree.proof(older, size),
          ],
          [
            [await tiles.read(BigInt(older), (read) => rangeRoot(0n, BigInt(older), read))],
            [tree.root(older)],
          ],
        ] as const) {
          if (JSON.stringify(found.map(hex)) !== JSON.stringify(wanted.map(hex))) return false
        }
        return true
      }),
      { numRuns: 60 },
    )
  },
)

await t.test(
  'hashes that are known serve every size of the log, and an entry is checked',
  async (t) => {
    const files = await grown([1400])
    const tiles = new StoredTiles('log', 1400n, files, { known: new TileCache() })
    const top = files.contents.get('log/tile/1/000.p/5')!
    for (const tile of ['nothing', '0/002', '1/000.p/5']) {
      files.contents.delete(`log/tile/${tile}`)
      for (const size of [701, 768, 1000, 1024, 1400]) {
        const path = await tiles.read(BigInt(size), (read) =>
          proveInclusion(700n, BigInt(size), read),
        )
        t.same(path.map(hex), tree.path(700, size).map(hex), `at ${size} without ${tile}`)
      }
    }
    files.contents.set('log/tile/1/000.p/5', top)
    const bundle = files.contents.get('log/tile/entries/001')!
    // `entry NNN` after two bytes of length.
    bundle[11 * 44 + 10]! ^= 1
    await t.rejects(tiles.entry(300n), { code: 'TILES_DAMAGED', details: { index: '300' } })
    t.equal(Buffer.from(await tiles.entry(301n)).toString(), 'entry 301', 'others are still read')
    files.contents.set('log/tile/entries/001', bundle.subarray(0, 100))
    await t.rejects(tiles.entry(301n), { code: 'TILES_DAMAGED', message: /is not a valid bundle/ })
  },
)

await t.test(
  'a bundle is read whole only for its first entry, and when it has grown',
  async (t) => {
    const known = new TileCache()
    for (const size of [100, 256]) {
      const files = await grown([size])
      const open = files.open.bind(files)
      const lengths: number[] = []
      files.open = async (path, mode) => {
        const file = await open(path, mode)
        const read = file.read.bind(file)
        file.read = (position, length) => {
          if (path.includes('entries')) lengths.push(length)
          return read(position, length)
        }
        return file
      }
      const tiles = new StoredTiles('log', BigInt(size), files, { known })
      const found: Uint8Array[] = []
      for (let index = 0n; index < size; index++) found.push(await tiles.entry(index))
      t.same(found.map(hex), entries(0, size).map(hex))
      t.equal(lengths.filter((length) => length > 'entry 255'.length).length, 1)
    }
  },
)

await t.test('the proofs of all leaves of a full tile read it once', async (t) => {
  const files = await grown([1400])
  const open = files.open.bind(files)
  let reads = 0
  files.open = (path, mode) => {
    if (path === 'log/tile/0/001') reads += 1
    return open(path, mode)
  }
  const tiles = readerAt(files, 1400)
  const paths: (readonly Uint8Array[])[] = []
  for (let index = 256n; index < 512n; index++)
    paths.push(await tiles.read(1400n, (read) => proveInclusion(index, 1400n, read)))
  t.same(paths.at(-1)?.map(hex), tree.path(511, 1400).map(hex))
  t.equal(reads, 1)
  files.contents.get('log/tile/0/001')![0]! ^= 1
  await t.rejects(
    tiles.tile({ level: 0, index: 1n, width: 256 }),
    { code: 'TILES_DAMAGED' },
    'a tile that is served or scrubbed still comes from the disk',
  )
})

await t.test('the folder is laid out as C2SP tlog-tiles has it', async (t) => {
  const files = await grown([3, 300, 520])
  const names = [...files.contents.keys()].map((name) => name.slice('log/'.length)).sort()
  t.same(names, [
    // A reader of the checkpoint at size 300 asks for 44 hashes. The partial tile of size 3 was removed when 000 became
    // full.
    'tile/0/000',
    'tile/0/001',
    'tile/0/002.p/8',
    'tile/1/000.p/1',
    'tile/1/000.p/2',
    'tile/entries/000',
    'tile/entries/001',
    'tile/entries/002.p/8',
  ])
  t.ok(names.every((name) => parsePath(name) !== null))
  const bundle = decodeBundle(files.contents.get('log/tile/entries/002.p/8')!, 8)
  t.same(bundle.kind === 'ok' && bundle.value.map(String), entries(512, 520).map(String))
  const middle = await grown([300])
  t.ok(middle.contents.has('log/tile/0/001.p/44'))
  t.ok(middle.contents.has('log/tile/entries/001.p/44'))
})

await t.test('what lies ahead of the record is ignored, and written over', async (t) => {
  const files = await grown([300])
  const ahead = await TileStore.open('log', headAt(300), files)
  await ahead.append(Array.from({ length: 700 }, (_, i) => utf8(`never recorded ${i}`)))
  await t.rejects(
    ahead.commit(() => Promise.reject(new Error('the record is not written'))),
    /the record is not written/,
  )
  t.ok(files.contents.has('log/tile/0/002'), 'there is something ahead')
  await check(files, 300)
  const store = await TileStore.open('log', headAt(300), files)
  await store.append(entries(300, 1100))
  await store.commit(nothing)
  await check(files, 1100)
})

await t.test('entries that were wrong are taken away again', async (t) => {
  const files = await grown([300])
  const before = new Map(files.contents)
  const store = await TileStore.open('log', headAt(300), files)
  await store.append(Array.from({ length: 700 }, () => utf8('wrong')))
  t.ok(files.contents.size > before.size)
  await store.abandon()
  t.same([...files.contents.keys()].sort(), [...before.keys()].sort())
  await check(files, 300)
})

await t.test('the record is written after everything that it covers', async (t) => {
  const files = new MemoryFiles()
  const store = await TileStore.open('log', { size: 0n, root: emptyRoot() }, files)
  await store.append(entries(0, 600))
  let seen: readonly string[] = []
  await store.commit(async () => {
    seen = [...files.contents.keys()]
    await check(files, 600)
  })
  t.ok(seen.includes('log/tile/entries/002.p/88'))
})

await t.test('files behind the record, or of another tree, are refused', async (t) => {
  const files = await grown([300])
  await t.rejects(TileStore.open('log', headAt(301), files), {
    code: 'TILES_DAMAGED',
    message: /tile\/0\/001\.p\/45 is missing/,
  })
  await t.rejects(TileStore.open('log', { size: 300n, root: tree.root(299) }, files), {
    code: 'TILES_DAMAGED',
    message: /does not match the root/,
  })
  files.contents.set('log/tile/0/001.p/44', files.contents.get('log/tile/0/001.p/44')!.subarray(1))
  await t.rejects(TileStore.open('log', headAt(300), files), {
    code: 'TILES_DAMAGED',
    message: /001\.p\/44 has 1407 bytes, not 1408/,
  })
})

await t.test('the check names the first file and entry that are wrong', async (t) => {
  const size = 1100
  const sound = await grown([size])
  await check(sound, size)
  const flip = (at: number) => (bytes: Buffer) => {
    const bad = Buffer.from(bytes)
    bad[at]! ^= 1
    return bad
  }
  // `entry NNN` after two bytes of length: the last byte of entry 300 stands in the 45th place.
  for (const [file, change, problem, index] of [
    ['entries/001', flip(44 * 11 + 10), 'has an entry 300 that does not match', '300'],
    ['entries/004.p/76', flip(2), 'has an entry 1024 that does not match', '1024'],
    ['entries/002', flip(1), 'is not a valid bundle', undefined],
    ['entries/003', (bytes: Buffer) => bytes.subarray(0, -1), 'is not a valid bundle', undefined],
    ['0/002', flip(100), 'does not match the hash above it', undefined],
    ['0/003', (bytes: Buffer) => bytes.subarray(32), 'has 8160 bytes', undefined],
    ['0/004.p/76', flip(0), 'does not match the root', undefined],
    ['1/000.p/4', flip(40), 'does not match the root', undefined],
    ['entries/000', null, 'is missing', undefined],
    ['0/001', null, 'is missing', undefined],
  ] as const) {
    const files = new MemoryFiles()
    for (const [name, bytes] of sound.contents) files.contents.set(name, bytes)
    const path = `log/tile/${file}`
    if (change === null) files.contents.delete(path)
    else files.contents.set(path, change(files.contents.get(path)!))
    const failure = await check(files, size).then(
      () => null,
      (thrown: unknown) => thrown as { code: string; details: Record<string, unknown> },
    )
    t.equal(failure?.code, 'TILES_DAMAGED', file)
    t.match(failure?.details, { problem: new RegExp(problem) }, file)
    if (!problem.includes('root')) t.equal(failure?.details['file'], path)
    t.equal(failure?.details['index'], index, file)
  }
})

await t.test('the check says how far it is', async (t) => {
  const files = await grown([600])
  const said: bigint[] = []
  await checkTiles(readerAt(files, 600), tree.root(600), (n) => void said.push(n))
  t.same(said, [256n, 512n, 600n])
})
