/** The state map against an obvious slow one, and its proofs against everything that they must refuse. */
import t from 'tap'
import { verifyAbsence, verifyPresence, type MapProof } from '../../../src/core/audit/index.js'
import { MapExtract } from '../../../src/core/audit/state-map-proof.js'
import { StateMap } from '../../../src/core/audit/state-map.js'
import { sha256 } from '../../../src/core/signing/index.js'
import { SeededRandom } from '../../support/random.js'

const text = (value: string): Uint8Array => new TextEncoder().encode(value)
const hashOf = (value: string): Uint8Array => sha256(text(value))
const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex')
const nibble = (kh: Uint8Array, depth: number): number => parseInt(hex(kh)[depth] ?? '', 16)

/** By the definition, from all records at once. */
function slowRoot(records: ReadonlyMap<string, Uint8Array>): Uint8Array {
  const leaves = [...records].map(([key, recordHash]) => {
    const kh = hashOf(key)
    return { kh, hash: sha256(Uint8Array.of(0x10), kh, recordHash) }
  })
  const rootOf = (some: typeof leaves, depth: number): Uint8Array => {
    const [first] = some
    if (first === undefined) return new Uint8Array(32)
    if (some.length === 1) return first.hash
    const children = Array.from({ length: 16 }, (_, at) =>
      some.filter(({ kh }) => nibble(kh, depth) === at),
    )
    const bitmap = children.reduce((bits, each, at) => bits | (each.length > 0 ? 1 << at : 0), 0)
    const hashes = children.filter((each) => each.length > 0).map((each) => rootOf(each, depth + 1))
    return sha256(Uint8Array.of(0x11, bitmap >> 8, bitmap & 0xff), ...hashes)
  }
  return rootOf(leaves, 0)
}

await t.test('the root is that of the definition, after any writes and deletions', (t) => {
  for (const seed of [1, 2, 3, 4, 5]) {
    const random = new SeededRandom(seed)
    const map = new StateMap()
    const records = new Map<string, Uint8Array>()
    const keys = Array.from({ length: 5 * 4 ** seed }, (_, at) => `entry/${at}`)
    for (let step = 0; step < 400; step += 1) {
      const key = random.pick(keys)
      if (random.chance(0.35)) {
        map.delete(key)
        records.delete(key)
      } else {
        const recordHash = hashOf(`${key} ${step}`)
        map.set(key, recordHash)
        records.set(key, recordHash)
      }
      if (step % 20 === 0) t.same(hex(map.root()), hex(slowRoot(records)), `${seed} ${step}`)
    }
    t.same(hex(map.root()), hex(slowRoot(records)))
    for (const key of keys) map.delete(key)
    t.same(hex(map.root()), '00'.repeat(32), 'empty again')
  }
  t.end()
})

await t.test('the order of the writes does not matter, nor what was deleted since', (t) => {
  const shuffled = (some: readonly string[]): readonly string[] =>
    some
      .map((key) => ({ key, at: hex(hashOf(`shuffled ${key}`)) }))
      .sort((a, b) => (a.at < b.at ? -1 : 1))
      .map(({ key }) => key)
  const keys = Array.from({ length: 300 }, (_, at) => `write//prod/${at}`)
  const one = new StateMap()
  const other = new StateMap()
  for (const key of keys) one.set(key, hashOf(key))
  for (const key of shuffled([...keys, ...keys.map((key) => `${key}-gone`)])) {
    other.set(key, hashOf(key))
  }
  for (const key of shuffled(keys)) other.delete(`${key}-gone`)
  t.same(hex(one.root()), hex(other.root()))
  t.end()
})

/** Keys whose hashes begin with the same 16 bits. */
function neighbours(): readonly [string, string] {
  const seen = new Map<string, string>()
  for (let at = 0; ; at += 1) {
    const key = `key/${at}`
    const start = hex(hashOf(key)).slice(0, 4)
    const earlier = seen.get(start)
    if (earlier !== undefined) return [earlier, key]
    seen.set(start, key)
  }
}

await t.test('a long way that two keys have in common', (t) => {
  const [a, b] = neighbours()
  const map = new StateMap()
  map.set(a, hashOf('a'))
  map.set(b, hashOf('b'))
  const records = new Map([
    [a, hashOf('a')],
    [b, hashOf('b')],
  ])
  t.same(hex(map.root()), hex(slowRoot(records)))
  t.ok(map.prove(a).levels.length >= 5)
  t.ok(verifyPresence(map.root(), a, hashOf('a'), map.prove(a)))
  map.delete(b)
  t.same(map.prove(a).levels, [], 'a lone record has no way to go')
  t.ok(verifyPresence(map.root(), a, hashOf('a'), map.prove(a)))
  t.ok(verifyAbsence(map.root(), b, map.prove(b)), 'another leaf stands on its way')
  t.end()
})

function filled(count: number): { map: StateMap; keys: readonly string[] } {
  const map = new StateMap()
  const keys = Array.from({ length: count }, (_, at) => `entry//prod/${at}`)
  for (const key of keys) map.set(key, hashOf(key))
  return { map, keys }
}

await t.test('every key has a proof, present or absent, and never both', (t) => {
  for (const count of [0, 1, 2, 17, 300]) {
    const { map, keys } = filled(count)
    const root = map.root()
    for (const key of keys) {
      const proof = map.prove(key)
      if (!verifyPresence(root, key, hashOf(key), proof)) t.fail(`present ${key}`)
      if (verifyAbsence(root, key, proof)) t.fail(`absent ${key}`)
    }
    for (const key of keys.concat('none').map((each) => `${each}!`)) {
      const proof = map.prove(key)
      if (!verifyAbsence(root, key, proof)) t.fail(`absent ${key}`)
      if (verifyPresence(root, key, hashOf(key), proof)) t.fail(`present ${key}`)
    }
    t.pass(`${count} records`)
  }
  t.end()
})

await t.test('a proof moved to another key, root or value fails', (t) => {
  const { map, keys } = filled(60)
  const { map: later } = filled(61)
  const root = map.root()
  for (const key of keys) {
    const proof = map.prove(key)
    t.notOk(verifyPresence(later.root(), key, hashOf(key), proof), 'another root')
    t.notOk(verifyPresence(root, key, hashOf('other'), proof), 'another value')
  }
  const [a = '', b = ''] = keys
  t.notOk(verifyPresence(root, b, hashOf(b), map.prove(a)), 'another key')
  t.notOk(verifyAbsence(root, `${a}?`, map.prove(a)) && verifyAbsence(root, a, map.prove(a)))
  t.end()
})

await t.test('an inner node passed off as a leaf does not hide the keys below it', (t) => {
  const { map, keys } = filled(300)
  const [key = ''] = keys
  const { levels } = map.prove(key)
  const cut = levels.slice(0, -1)
  const other = hashOf('x')
  const forged = Uint8Array.from(hashOf(key).map((byte, at) => (at < 8 ? byte : (other[at] ?? 0))))
  for (const recordHash of [hashOf(key), other]) {
    t.notOk(verifyAbsence(map.root(), key, { levels: cut, found: { keyHash: forged, recordHash } }))
  }
  t.notOk(verifyAbsence(map.root(), key, { levels: cut }))
  t.end()
})

await t.test('every single bit of a proof counts', (t) => {
  const { map, keys } = filled(40)
  const root = map.root()
  const flips = (proof: MapProof): MapProof[] => {
    const flipped: MapProof[] = []
    const withBit = (bytes: Uint8Array, bit: number): Uint8Array =>
      bytes.map((byte, at) => (at === bit >> 3 ? byte ^ (1 << (bit & 7)) : byte))
    proof.levels.forEach((level, depth) => {
      const put = (changed: typeof level): void => {
        flipped.push({ ...proof, levels: proof.levels.with(depth, changed) })
      }
      for (let bit = 0; bit < 16; bit += 1) put({ ...level, bitmap: level.bitmap ^ (1 << bit) })
      level.siblings.forEach((hash, at) => {
        for (let bit = 0; bit < 256; bit += 17) {
          put({ ...level, siblings: level.siblings.with(at, withBit(hash, bit)) })
        }
      })
      put({ ...level, siblings: level.siblings.slice(1) })
      put({ ...level, siblings: [...level.siblings, hashOf('more')] })
    })
    if (proof.levels.length > 0) flipped.push({ ...proof, levels: proof.levels.slice(1) })
    const { found } = proof
    if (found !== undefined) {
      for (let bit = 0; bit < 256; bit += 5) {
        flipped.push({ ...proof, found: { ...found, keyHash: withBit(found.keyHash, bit) } })
        flipped.push({ ...proof, found: { ...found, recordHash: withBit(found.recordHash, bit) } })
      }
    }
    return flipped
  }
  let tried = 0
  for (const key of keys.slice(0, 6)) {
    for (const proof of flips(map.prove(key))) {
      tried += 1
      if (verifyPresence(root, key, hashOf(key), proof)) t.fail(`present ${key}`)
    }
    const absent = `${key}!`
    for (const proof of flips(map.prove(absent))) {
      tried += 1
      if (verifyAbsence(root, absent, proof)) t.fail(`absent ${absent}`)
    }
  }
  t.ok(tried > 1000)
  t.end()
})

await t.test('an extract shows its records, and every node of it is needed', (t) => {
  const map = new StateMap()
  const keys = Array.from({ length: 500 }, (_, at) => `entry/${at}`)
  for (const key of keys) map.set(key, hashOf(`value of ${key}`))
  const shown = keys.slice(0, 12)
  const holds = (nodes: readonly Uint8Array[], key: string, value = `value of ${key}`): boolean =>
    new MapExtract(map.root(), nodes).holds(key, hex(hashOf(value)))
  const nodes = map.extract(shown)
  t.ok(shown.every((key) => holds(nodes, key)))
  t.notOk(holds(nodes, 'entry/1', 'another value'))
  t.notOk(holds(nodes, 'entry/none'), 'a key that is not there')
  t.notOk(
    keys.slice(12).every((key) => holds(nodes, key)),
    'the others are not shown',
  )
  for (const [at, node] of nodes.entries()) {
    const less = nodes.toSpliced(at, 1)
    t.notOk(
      shown.every((key) => holds(less, key)),
      'without a node',
    )
    for (const bit of [0, 9, node.length * 8 - 1]) {
      const bytes = node.slice()
      bytes[bit >> 3] = (bytes[bit >> 3] ?? 0) ^ (1 << (bit & 7))
      t.notOk(
        shown.every((key) => holds(nodes.with(at, bytes), key)),
        'with a bit flipped',
      )
    }
  }
  const alone = new StateMap()
  alone.set('one', hashOf('1'))
  t.same(alone.extract(['one']), [], 'a single leaf is the root')
  t.ok(new MapExtract(alone.root(), []).holds('one', hex(hashOf('1'))))
  t.end()
})
