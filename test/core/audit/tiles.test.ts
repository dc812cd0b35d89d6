// @slow
/**
 * Tiles and bundles, C2SP tlog-tiles. A log grows entry by entry to 70,000; at each size exactly what
 * `tilesToWrite` says is written. Roots out of the tiles are compared with a naive tree at every size
 * up to 1,100, around every multiple of 256, and at every 97th.
 */
import fc from 'fast-check'
import t from 'tap'
import {
  decodeBundle,
  encodeBundle,
  hashReaderOver,
  leafHash,
  parseCheckpoint,
  parsePath,
  pathOf,
  proveConsistency,
  proveInclusion,
  rangeRoot,
  renderCheckpoint,
  tileAt,
  tileOfEntry,
  tilesToWrite,
  verifyConsistency,
  verifyInclusion,
  type Tile,
} from '../../../src/core/audit/index.js'
import '../../support/property-seed.js'
import { utf8 } from '../../support/example-log.js'
import { sha256 } from '../../support/naive-tree.js'

const hashBytes = 32
const sizeMax = 70_000

/** Every perfect subtree, in arrays a level, hashed as entries come. */
class NaiveLevels {
  readonly levels: Uint8Array[][] = []

  append(entry: Uint8Array): void {
    this.#push(0, sha256(Uint8Array.of(0), entry))
  }

  root(size: number): Uint8Array {
    let root: Uint8Array | undefined
    for (let level = 0, rest = size; rest > 0; level++, rest >>= 1) {
      if ((rest & 1) === 0) continue
      const left = this.levels[level]![rest - 1]!
      root = root === undefined ? left : sha256(Uint8Array.of(1), left, root)
    }
    return root ?? sha256()
  }

  #push(level: number, hash: Uint8Array): void {
    const hashes = (this.levels[level] ??= [])
    hashes.push(hash)
    if (hashes.length % 2 === 0) {
      this.#push(level + 1, sha256(Uint8Array.of(1), hashes.at(-2)!, hash))
    }
  }
}

/** What a log keeps: the widest version of each tile and bundle. */
class NaiveStore {
  readonly naive = new NaiveLevels()
  readonly entries: Uint8Array[] = []
  readonly tiles = new Map<string, Uint8Array>()
  readonly bundles = new Map<bigint, Uint8Array>()

  append(): void {
    const size = this.entries.length
    const entry = utf8(`entry ${size}`)
    this.naive.append(entry)
    this.entries.push(entry)
    for (const tile of tilesToWrite(BigInt(size), BigInt(size + 1))) this.#write(tile)
  }

  readonly readTile = ({ level, index }: Tile): Uint8Array =>
    this.tiles.get(`${level}/${index}`) ?? new Uint8Array()

  reader(size: number) {
    return hashReaderOver(BigInt(size), this.readTile)
  }

  #write({ level, index, width }: Tile): void {
    const first = Number(index) * 256
    const hashes = this.naive.levels[8 * level]!.slice(first, first + width)
    if (hashes.length !== width) throw new Error('a tile of hashes that are not there')
    this.tiles.set(`${level}/${index}`, Buffer.concat(hashes))
    const isLast = this.entries.length === sizeMax
    if (level === 0 && (width === 256 || isLast))
      this.bundles.set(index, encodeBundle(this.entries.slice(first, first + width)))
  }
}

const store = new NaiveStore()

await t.test('growing to 70,000: bundle, tile, root, checkpoint', (t) => {
  let compared = 0
  for (let size = 0; size <= sizeMax; size++) {
    const isLooked = size <= 1100 || Math.abs(((size + 2) % 256) - 2) <= 2 || size % 97 === 0
    if (isLooked || size === sizeMax) {
      const root = rangeRoot(0n, BigInt(size), store.reader(size))
      if (!Buffer.from(root).equals(store.naive.root(size))) t.fail(`size ${size}`)
      const checkpoint = { origin: 'example.com/log', size: BigInt(size), root }
      if (parseCheckpoint(renderCheckpoint(checkpoint)).kind !== 'ok') t.fail(`text of ${size}`)
      compared++
    }
    if (size < sizeMax) store.append()
  }
  t.ok(compared > 2500, `${compared} sizes`)
  let entries = 0
  for (const [index, bundle] of store.bundles) {
    const tile = tileAt(0, index, BigInt(sizeMax))!
    const decoded = decodeBundle(bundle, tile.width)
    if (decoded.kind === 'refused') throw new Error(decoded.why)
    const hashes = Buffer.concat(decoded.value.map(leafHash))
    if (!hashes.equals(store.readTile(tile))) t.fail(`bundle ${index}`)
    entries += decoded.value.length
  }
  t.equal(entries, sizeMax, 'every entry hashes to its place in a tile')
  t.end()
})

await t.test('what is there at 256 and 70,000, as the specification counts it', (t) => {
  const widths = (size: bigint, level: number): number[] => {
    const found: number[] = []
    for (let index = 0n; ; index++) {
      const tile = tileAt(level, index, size)
      if (tile === null) return found
      found.push(tile.width)
    }
  }
  t.same(widths(256n, 0), [256])
  t.same(widths(256n, 1), [1])
  t.same(widths(256n, 2), [])
  t.same(widths(70_000n, 0), [...Array<number>(273).fill(256), 112])
  t.same(widths(70_000n, 1), [256, 17])
  t.same(widths(70_000n, 2), [1])
  t.same(widths(70_000n, 3), [])
  t.same(widths(0n, 0), [])
  t.equal(store.tiles.size, 274 + 2 + 1)
  t.end()
})

await t.test('proofs out of tiles', (t) => {
  const size = BigInt(sizeMax)
  const read = store.reader(sizeMax)
  const root = store.naive.root(sizeMax)
  for (let index = 0n; index < size; index += 997n) {
    const path = proveInclusion(index, size, read)
    const leaf = store.naive.levels[0]![Number(index)]!
    t.ok(verifyInclusion({ index, size, leafHash: leaf, path, root }), `entry ${index}`)
    const first = index + 1n
    const firstRoot = store.naive.root(Number(first))
    const consistent = proveConsistency(first, size, read)
    const proof = { first, second: size, firstRoot, secondRoot: root, path: consistent }
    t.ok(verifyConsistency(proof), `from ${first}`)
  }
  t.throws(() => read(0, size), RangeError, 'a leaf beyond the tree')
  t.throws(() => read(8, 273n), RangeError, 'a subtree that is not complete')
  t.throws(() => read(-1, 0n), RangeError)
  const short = hashReaderOver(size, (tile) => store.readTile(tile).slice(0, hashBytes))
  t.throws(() => short(0, 1n), RangeError, 'a tile that is too short')
  t.end()
})

await t.test('paths', (t) => {
  const tile = (level: number, index: bigint, width = 256) => ({
    kind: 'hashes' as const,
    tile: { level, index, width },
  })
  for (const [path, named] of [
    ['tile/15/x123/x456/789.p/41', tile(15, 123456789n, 41)],
    ['tile/15/x455/667', tile(15, 455667n)],
    ['tile/0/000', tile(0, 0n)],
    ['tile/1/000.p/1', tile(1, 0n, 1)],
    ['tile/0/x001/x234/067', tile(0, 1234067n)],
    ['tile/63/999.p/255', tile(63, 999n, 255)],
    ['tile/0/x018/x446/x744/x073/x709/x551/615', tile(0, 2n ** 64n - 1n)],
    ['tile/entries/x123/x456/789', { kind: 'entries', tile: tile(0, 123456789n).tile }],
    ['tile/entries/001.p/1', { kind: 'entries', tile: tile(0, 1n, 1).tile }],
  ] as const) {
    t.same(parsePath(path), named, path)
    t.equal(pathOf(named), path)
  }
  for (const bad of [
    '',
    '/tile/0/000',
    'tile/0/000/',
    'tile/0/',
    'tile/00/000',
    'tile/01/000',
    'tile/64/000',
    'tile/-1/000',
    'tile/0/0',
    'tile/0/1234',
    'tile/0/x000/001',
    'tile/0/x001',
    'tile/0/001/002',
    'tile/0/x001/x002',
    'tile/0/000.p/0',
    'tile/0/000.p/256',
    'tile/0/000.p/01',
    'tile/0/000.p/1000',
    'tile/0/000.p/',
    'tile/0/000.p/1/',
    'tile/0/x018/x446/x744/x073/x709/x551/616',
    'tile/entry/000',
    'tile/entries/0/000',
    'tile/entries/000\n',
    '../tile/0/000',
  ]) {
    t.equal(parsePath(bad), null, bad)
  }
  t.end()
})

await t.test('where an entry lies', (t) => {
  const where = (index: bigint, size: bigint): string | null => {
    const found = tileOfEntry(index, size)
    return found && `${pathOf({ kind: 'entries', tile: found.tile })} at ${found.at}`
  }
  t.equal(where(31_604_937_984n, 31_604_938_240n), 'tile/entries/x123/x456/789 at 0')
  t.equal(where(256n, 257n), 'tile/entries/001.p/1 at 0')
  t.equal(where(3n, 257n), 'tile/entries/000 at 3')
  t.equal(where(251n, 255n), 'tile/entries/000.p/255 at 251')
  t.equal(where(257n, 257n), null)
  t.equal(where(-1n, 257n), null)
  t.end()
})

await t.test('bundles that are none', (t) => {
  const entries = [utf8(''), utf8('one'), new Uint8Array(65_535)]
  const bundle = encodeBundle(entries)
  t.same(decodeBundle(bundle, 3), { kind: 'ok', value: entries })
  t.equal(decodeBundle(bundle, 2).kind, 'refused', 'more entries')
  t.equal(decodeBundle(bundle, 4).kind, 'refused', 'fewer entries')
  t.equal(decodeBundle(bundle.subarray(0, -1), 3).kind, 'refused', 'ends inside an entry')
  t.equal(decodeBundle(Uint8Array.of(...bundle, 0), 4).kind, 'refused', 'ends inside a length')
  t.equal(decodeBundle(new Uint8Array(), 1).kind, 'refused')
  t.throws(() => encodeBundle([]), RangeError)
  t.throws(() => encodeBundle([new Uint8Array(65_536)]), RangeError)
  t.throws(() => encodeBundle(Array<Uint8Array>(257).fill(utf8('x'))), RangeError)
  t.end()
})

await t.test('property: what is new is what the larger tree has and the smaller has not', (t) => {
  const namesAt = (size: bigint): string[] => {
    const names: string[] = []
    for (let level = 0; level <= 7; level++) {
      for (let index = 0n; ; index++) {
        const tile = tileAt(level, index, size)
        if (tile === null) break
        names.push(pathOf({ kind: 'hashes', tile }))
      }
    }
    return names
  }
  const size = fc.bigInt({ min: 0n, max: 140_000n })
  fc.assert(
    fc.property(size, size, (a, b) => {
      const [before, after] = a < b ? [a, b] : [b, a]
      const known = new Set(namesAt(before))
      const expected = namesAt(after).filter((name) => !known.has(name))
      const written = tilesToWrite(before, after).map((tile) => pathOf({ kind: 'hashes', tile }))
      t.same(written, expected)
    }),
    { numRuns: 60 },
  )
  t.same(tilesToWrite(5n, 5n), [])
  t.equal(tilesToWrite(2n ** 64n - 2n, 2n ** 64n - 1n).length, 1)
  t.throws(() => tilesToWrite(2n, 1n), RangeError)
  t.throws(() => tilesToWrite(-1n, 1n), RangeError)
  t.throws(() => tilesToWrite(0n, 2n ** 64n), RangeError)
  t.end()
})

await t.test('property: a path has one spelling, and comes back', (t) => {
  const named = fc.record({
    kind: fc.constant('hashes' as const),
    tile: fc.record({
      level: fc.nat(63),
      index: fc.bigInt({ min: 0n, max: 2n ** 64n - 1n }),
      width: fc.integer({ min: 1, max: 256 }),
    }),
  })
  fc.assert(fc.property(named, (any) => t.same(parsePath(pathOf(any)), any)))
  t.end()
})
