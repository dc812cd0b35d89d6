// @integration
/**
 * Proofs of every leaf of every tree up to `sizeMax` leaves, and between any two such trees, against a naive
 * tree. Every single bit is flipped in trees up to 9 leaves; above, one bit of each proof, another one
 * each time.
 */
import fc from 'fast-check'
import t from 'tap'
import {
  appendLeaf,
  emptyFrontier,
  makeFrontier,
  nodeHash,
  proveConsistency,
  proveInclusion,
  rangeRoot,
  computeRoot,
  verifyConsistency,
  verifyConsistencyByShape,
  verifyInclusion,
  verifyInclusionByShape,
  type ConsistencyProof,
  type InclusionProof,
} from '../../../../src/core/audit/index.js'
import '../../../support/property-seed.js'
import { isThorough } from '../../../support/thorough.js'
import { NaiveTree } from '../../../support/naive-tree.js'

const sizeMax = isThorough ? 256 : 64
const everyBitUpTo = 9
const tree = NaiveTree.ofSize(sizeMax)

/** Both forms; fails when they differ. */
function inclusion(proof: InclusionProof): boolean {
  const verdict = verifyInclusion(proof)
  if (verifyInclusionByShape(proof) !== verdict) throw new Error('the two forms differ')
  return verdict
}
function consistency(proof: ConsistencyProof): boolean {
  const verdict = verifyConsistency(proof)
  if (verifyConsistencyByShape(proof) !== verdict) throw new Error('the two forms differ')
  return verdict
}

function inclusionOf(m: number, n: number): InclusionProof {
  return {
    index: BigInt(m),
    size: BigInt(n),
    leafHash: tree.leaf(m),
    path: tree.path(m, n),
    root: tree.root(n),
  }
}
function consistencyOf(m: number, n: number): ConsistencyProof {
  return {
    first: BigInt(m),
    second: BigInt(n),
    firstRoot: tree.root(m),
    secondRoot: tree.root(n),
    path: tree.proof(m, n),
  }
}

/** The hashes of a proof with one bit flipped. */
function flipped(hashes: readonly Uint8Array[], bit: number): Uint8Array[] {
  const copy = hashes[bit >> 8]!.slice()
  copy[(bit & 255) >> 3]! ^= 1 << (bit & 7)
  return hashes.with(bit >> 8, copy)
}
function flippedInclusion(proof: InclusionProof, bit: number): InclusionProof {
  const [leafHash, root, ...path] = flipped([proof.leafHash, proof.root, ...proof.path], bit)
  return { ...proof, leafHash: leafHash!, root: root!, path }
}
function flippedConsistency(proof: ConsistencyProof, bit: number): ConsistencyProof {
  const { firstRoot, secondRoot } = proof
  const [first, second, ...path] = flipped([firstRoot, secondRoot, ...proof.path], bit)
  return { ...proof, firstRoot: first!, secondRoot: second!, path }
}

await t.test('the frontier has the root of every size', (t) => {
  let frontier = emptyFrontier
  for (let n = 0; n < sizeMax; n++) {
    if (!Buffer.from(computeRoot(frontier)).equals(tree.root(n))) t.fail(`size ${n}`)
    t.ok(makeFrontier(frontier.size, frontier.hashes))
    frontier = appendLeaf(frontier, tree.leaf(n))
  }
  t.equal(makeFrontier(5n, frontier.hashes), null, 'as many hashes as ones in the size')
  t.equal(makeFrontier(1n, [new Uint8Array(31)]), null, 'of 32 bytes')
  t.equal(makeFrontier(-1n, []), null)
  t.throws(() => appendLeaf(frontier, new Uint8Array(31)), RangeError)
  t.throws(() => appendLeaf({ ...frontier, size: 2n ** 64n - 1n }, tree.leaf(0)), RangeError)
  t.end()
})

await t.test(
  `inclusion, all leaves of all sizes up to ${sizeMax}: made, accepted, one bit refused`,
  (t) => {
    let proofs = 0
    let mutations = 0
    for (let n = 1; n <= sizeMax; n++) {
      for (let m = 0; m < n; m++) {
        const proof = inclusionOf(m, n)
        const made = proveInclusion(BigInt(m), BigInt(n), tree.read)
        if (!Buffer.concat(made).equals(Buffer.concat(proof.path))) t.fail(`made: ${m} of ${n}`)
        if (!inclusion(proof)) t.fail(`refused: ${m} of ${n}`)
        const bits = (proof.path.length + 2) * 256
        const [from, step] = n <= everyBitUpTo ? [0, 1] : [(proofs * 97) % bits, bits]
        for (let bit = from; bit < bits; bit += step, mutations++) {
          if (inclusion(flippedInclusion(proof, bit))) t.fail(`accepted: ${m} of ${n}, bit ${bit}`)
        }
        proofs++
      }
    }
    t.equal(proofs, (sizeMax * (sizeMax + 1)) / 2)
    t.ok(mutations > proofs + 52_000, `${mutations} mutations`)
    t.end()
  },
)

await t.test(`consistency, all pairs up to ${sizeMax}: made, accepted, one bit refused`, (t) => {
  let proofs = 0
  for (let n = 1; n <= sizeMax; n++) {
    for (let m = 1; m <= n; m++) {
      const proof = consistencyOf(m, n)
      const made = proveConsistency(BigInt(m), BigInt(n), tree.read)
      if (!Buffer.concat(made).equals(Buffer.concat(proof.path))) t.fail(`made: ${m} to ${n}`)
      if (!consistency(proof)) t.fail(`refused: ${m} to ${n}`)
      const bits = (proof.path.length + 2) * 256
      const [from, step] = n <= everyBitUpTo ? [0, 1] : [(proofs * 97) % bits, bits]
      for (let bit = from; bit < bits; bit += step) {
        if (consistency(flippedConsistency(proof, bit))) {
          t.fail(`accepted: ${m} to ${n}, bit ${bit}`)
        }
      }
      proofs++
    }
  }
  t.equal(proofs, (sizeMax * (sizeMax + 1)) / 2)
  t.end()
})

await t.test('a path that is longer, shorter or in another order is refused', (t) => {
  for (let n = 2; n <= 40; n++) {
    for (let m = 0; m < n; m++) {
      const proof = inclusionOf(m, n)
      const { path } = proof
      for (const other of [
        path.slice(1),
        path.slice(0, -1),
        [...path, path[0]!],
        [proof.root, ...path],
      ]) {
        if (inclusion({ ...proof, path: other })) t.fail(`${m} of ${n}`)
      }
      if (path.length > 1 && inclusion({ ...proof, path: path.toReversed() })) {
        t.fail(`reversed: ${m} of ${n}`)
      }
      const older = consistencyOf(m + 1, n)
      for (const other of [older.path.slice(1), [...older.path, proof.root]]) {
        if (other.length !== older.path.length && consistency({ ...older, path: other })) {
          t.fail(`${m + 1} to ${n}`)
        }
      }
    }
  }
  t.pass()
  t.end()
})

await t.test('what is no proof at all is refused before anything is hashed', (t) => {
  const good = inclusionOf(2, 3)
  const uint64Over = 2n ** 64n
  const hash = good.root
  for (const bad of [
    { ...good, index: 3n },
    { ...good, index: -1n },
    { ...good, size: uint64Over },
    { ...good, index: uint64Over, size: uint64Over + 1n },
    { ...good, size: 0n },
    { ...good, root: hash.slice(1) },
    { ...good, leafHash: new Uint8Array() },
    { ...good, path: [new Uint8Array(33)] },
    { ...good, size: 2n ** 64n - 1n, path: Array<Uint8Array>(65).fill(hash) },
  ]) {
    t.notOk(inclusion(bad))
  }
  const older = consistencyOf(3, 7)
  for (const bad of [
    { ...older, first: 0n },
    { ...older, first: 0n, path: [] },
    { ...older, first: 0n, second: 0n, path: [] },
    { ...older, first: -1n },
    { ...older, first: 8n },
    { ...older, second: uint64Over },
    { ...older, path: [] },
    { ...older, firstRoot: hash.slice(1) },
    { ...older, path: Array<Uint8Array>(64).fill(hash) },
    { ...older, second: 3n },
    { ...consistencyOf(4, 4), path: [hash] },
    { ...consistencyOf(4, 4), secondRoot: hash },
  ]) {
    t.notOk(consistency(bad))
  }
  t.throws(() => proveInclusion(3n, 3n, tree.read), RangeError)
  t.throws(() => proveInclusion(0n, uint64Over, tree.read), RangeError)
  t.throws(() => proveConsistency(0n, 3n, tree.read), RangeError)
  t.throws(() => proveConsistency(4n, 3n, tree.read), RangeError)
  t.end()
})

await t.test(
  'property: sizes up to 2^64-1 have paths of at most 64 hashes, and they verify',
  (t) => {
    // Every subtree of equal leaves has a root that depends on its level alone.
    const roots = [tree.leaf(0)]
    const level = (l: number): Uint8Array => (roots[l] ??= nodeHash(level(l - 1), level(l - 1)))
    const uint64 = fc.bigInt({ min: 1n, max: 2n ** 64n - 1n })
    fc.assert(
      fc.property(uint64, fc.bigInt({ min: 0n, max: 2n ** 64n }), (size, any) => {
        const index = any % size
        const read = (l: number): Uint8Array => level(l)
        const path = proveInclusion(index, size, read)
        const root = rangeRoot(0n, size, read)
        t.ok(path.length <= 64)
        t.ok(inclusion({ index, size, leafHash: level(0), path, root }))
        const first = index + 1n
        const consistent = proveConsistency(first, size, read)
        const firstRoot = rangeRoot(0n, first, read)
        const proof = { first, second: size, firstRoot, secondRoot: root, path: consistent }
        t.equal(consistency(proof), consistent.length <= 63)
      }),
    )
    t.end()
  },
)

await t.test('property: whatever is given, both forms say the same', (t) => {
  const small = fc.bigInt({ min: -1n, max: 20n })
  const hash = fc.nat(31).map((at) => tree.root(at + 1))
  const path = fc.array(hash, { maxLength: 6 })
  fc.assert(
    fc.property(small, small, hash, hash, path, (a, b, x, y, any) => {
      inclusion({ index: a, size: b, leafHash: x, root: y, path: any })
      consistency({ first: a, second: b, firstRoot: x, secondRoot: y, path: any })
      // A good proof under another index or size: some still verify, since a root does not hold them.
      if (a < 0n || b <= 0n) return
      const good = inclusionOf(Number(a) % Number(b), Number(b))
      inclusion({ ...good, size: a + 1n })
      inclusion({ ...good, index: a })
      const older = consistencyOf((Number(a) % Number(b)) + 1, Number(b))
      consistency({ ...older, first: a })
      consistency({ ...older, second: a })
    }),
    { numRuns: 5000 },
  )
  t.end()
})
