/** Proof cases of others: test/fixtures/merkle-proofs/SOURCE.md. */
import t from 'tap'
import {
  appendLeaf,
  emptyFrontier,
  emptyRoot,
  leafHash,
  nodeHash,
  computeRoot,
  verifyConsistency,
  verifyConsistencyByShape,
  verifyInclusion,
  verifyInclusionByShape,
} from '../../../../src/core/audit/index.js'
import { fromHex, toHex } from '../../../../src/core/signing/index.js'
import { readRepositoryFile } from '../../../support/repository.js'

const fixture = (name: string): string => readRepositoryFile(`test/fixtures/merkle-proofs/${name}`)
const bytes = (base64: string): Uint8Array => new Uint8Array(Buffer.from(base64, 'base64'))

interface Case {
  readonly case: string
  readonly proof: readonly string[] | null
  readonly wantErr: boolean
}
interface InclusionCase extends Case {
  readonly leafIdx: string
  readonly treeSize: string
  readonly root: string
  readonly leafHash: string
}
interface ConsistencyCase extends Case {
  readonly size1: string
  readonly size2: string
  readonly root1: string
  readonly root2: string
}
const cases = <Kind>(name: string): Kind[] =>
  fixture(name)
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line) as Kind)

/** Roots of 12 bytes, which the source accepts and we do not. */
const otherwise: ReadonlySet<string> = new Set([
  'additional/sizes-are-equal-one-and-proof-is-empty',
])

await t.test('98 inclusion cases: both verifiers say what the source says', (t) => {
  const all = cases<InclusionCase>('inclusion.ndjson')
  t.equal(all.length, 98)
  for (const each of all) {
    const proof = {
      index: BigInt(each.leafIdx),
      size: BigInt(each.treeSize),
      leafHash: bytes(each.leafHash),
      path: (each.proof ?? []).map(bytes),
      root: bytes(each.root),
    }
    t.equal(verifyInclusion(proof), !each.wantErr, each.case)
    t.equal(verifyInclusionByShape(proof), !each.wantErr, `${each.case}, second form`)
  }
  t.end()
})

await t.test('98 consistency cases: the same, but for roots of 12 bytes', (t) => {
  const all = cases<ConsistencyCase>('consistency.ndjson')
  t.equal(all.length, 98)
  for (const each of all) {
    const proof = {
      first: BigInt(each.size1),
      second: BigInt(each.size2),
      firstRoot: bytes(each.root1),
      secondRoot: bytes(each.root2),
      path: (each.proof ?? []).map(bytes),
    }
    const expected = !each.wantErr && !otherwise.has(each.case)
    t.equal(verifyConsistency(proof), expected, each.case)
    t.equal(verifyConsistencyByShape(proof), expected, `${each.case}, second form`)
  }
  t.end()
})

await t.test('hashes, leaves and roots of RFC 6962', (t) => {
  const constants = JSON.parse(fixture('rfc6962-constants.json')) as {
    readonly leafInputsHex: readonly string[]
    readonly rootHashesHexBySize: readonly string[]
    readonly hasher: Readonly<Record<string, string>>
  }
  let tree = emptyFrontier
  for (const [size, root] of constants.rootHashesHexBySize.entries()) {
    t.equal(toHex(computeRoot(tree)), root, `size ${size}`)
    const input = constants.leafInputsHex[size]
    if (input !== undefined) tree = appendLeaf(tree, leafHash(fromHex(input)!))
  }
  const text = (word: string): Uint8Array => Buffer.from(word)
  t.equal(toHex(emptyRoot()), constants.rootHashesHexBySize[0])
  t.equal(toHex(leafHash(text(''))), constants.hasher['emptyLeaf'])
  t.equal(toHex(leafHash(text('L123456'))), constants.hasher['leaf_L123456'])
  t.equal(toHex(nodeHash(text('N123'), text('N456'))), constants.hasher['node_N123_N456'])
  t.end()
})
