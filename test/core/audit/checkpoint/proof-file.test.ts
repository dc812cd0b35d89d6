/** Proof files, C2SP tlog-proof, and what is said of them under a trust policy. */
import t from 'tap'
import {
  checkProof,
  leafHash,
  parseProofFile,
  parseTrustPolicy,
  renderProofFile,
  type ProofFile,
  type TrustPolicy,
} from '../../../../src/core/audit/index.js'
import { encodeVerifierKey, noteKeyTypes, verifierKey } from '../../../../src/core/signing/index.js'
import { readRepositoryFile } from '../../../support/repository.js'
import { ExampleLog, exampleCosigner, utf8, vkeyOf } from '../../../support/example-log.js'
import { NaiveTree } from '../../../support/naive-tree.js'

const tree = NaiveTree.ofSize(20)
const log = new ExampleLog(1)
const [w1, w2, w3] = [11, 12, 13].map((seed) => exampleCosigner(seed)) as [
  ReturnType<typeof exampleCosigner>,
  ReturnType<typeof exampleCosigner>,
  ReturnType<typeof exampleCosigner>,
]
const file = log.proofFile(tree, 5, 20, [w1, w2])
const leaf = leafHash(utf8('entry 5'))

function proofOf(text: string): ProofFile {
  const proof = parseProofFile(utf8(text))
  if (proof.kind === 'refused') throw new Error(proof.why)
  return proof.value
}
function policyOf(...lines: string[]): TrustPolicy {
  const policy = parseTrustPolicy(utf8(lines.join('\n')))
  if (policy.kind === 'refused') throw new Error(policy.why)
  return policy.value
}
const witnesses = [
  `witness w1 ${vkeyOf(w1)}`,
  `witness w2 ${vkeyOf(w2)}`,
  `witness w3 ${vkeyOf(w3)}`,
]
const twoOfThree = policyOf(
  `log ${log.vkey}`,
  ...witnesses,
  'group all-of-them 2 w1 w2 w3',
  'quorum all-of-them',
)
/** Verdict of the whole and of each step: leaf, log, cosignatures, inclusion. */
function verdicts(
  text: string,
  policy = twoOfThree,
  hash: Uint8Array | null = leaf,
): readonly string[] {
  const report = checkProof(proofOf(text), policy, hash)
  return [report.verdict, ...report.findings.map(({ verdict }) => verdict)]
}
const valid = ['valid', 'valid', 'valid', 'valid', 'valid']

await t.test('what is rendered is parsed to the same, with and without extra', (t) => {
  const proof = proofOf(file)
  t.equal(renderProofFile(proof), file)
  t.match(proof, { index: 5n, checkpoint: { origin: log.origin, size: 20n } })
  const withExtra = { ...proof, extra: Uint8Array.of(1, 2, 3) }
  t.match(renderProofFile(withExtra), '\nextra AQID\nindex 5\n')
  t.same(proofOf(renderProofFile(withExtra)), withExtra)
  const alone = log.proofFile(tree, 0, 1, [])
  t.same(proofOf(alone).path, [], 'a tree of one entry needs no hash')
  t.end()
})

await t.test('refused proof files', (t) => {
  const hash = Buffer.alloc(32, 7).toString('base64')
  const firstHash = /\n[^\n]{44}\n/.exec(file)![0]
  for (const [why, bad] of [
    ['nothing', ''],
    ['wrong header', file.replace('@v1', '@v2')],
    ['header with a space', file.replace('@v1', '@v1 ')],
    ['CRLF', file.replace('@v1\n', '@v1\r\n')],
    ['extra is not base64', file.replace('index', 'extra !!\nindex')],
    ['extra is not padded', file.replace('index', 'extra YQ\nindex')],
    ['extra is empty', file.replace('index', 'extra \nindex')],
    ['extra twice', file.replace('index', 'extra YQ==\nextra YQ==\nindex')],
    ['extra below the index', file.replace('index 5\n', 'index 5\nextra YQ==\n')],
    ['no index line', file.replace('index 5\n', '')],
    ['index is a word', file.replace('index 5', 'index five')],
    ['index is negative', file.replace('index 5', 'index -5')],
    ['index has a leading zero', file.replace('index 5', 'index 05')],
    ['index is above 2^64-1', file.replace('index 5', 'index 18446744073709551616')],
    ['hash is not base64', file.replace(firstHash, firstHash.replace(/.=/, '!='))],
    ['hash of 31 bytes', file.replace(firstHash, `\n${Buffer.alloc(31).toString('base64')}\n`)],
    ['hash of 33 bytes', file.replace(firstHash, `\n${Buffer.alloc(33).toString('base64')}\n`)],
    ['65 hashes', file.replace('index 5\n', `index 5\n${`${hash}\n`.repeat(60)}`)],
    ['no empty line', file.replace('\n\n', '\n')],
    ['no checkpoint', file.slice(0, file.indexOf('\n\n') + 2)],
    ['no signature', file.slice(0, file.indexOf('\u2014'))],
    ['a checkpoint that is none', file.replace('\n20\n', '\n020\n')],
    ['not UTF-8 in the checkpoint', file.replace(log.origin, 'example\ud800')],
    ['signatures cut out', readRepositoryFile('test/fixtures/c2sp/tlog-proof-example-elided.txt')],
  ] as const) {
    const bytes = why.startsWith('not UTF-8')
      ? Buffer.from(bad.replace('\ud800', '\u00ff'), 'latin1')
      : utf8(bad)
    t.equal(parseProofFile(bytes).kind, 'refused', why)
  }
  const most = file.replace('index 5\n', `index 5\n${`${hash}\n`.repeat(59)}`)
  t.equal(proofOf(most).path.length, 64, '64 hashes are as many as a tree can need')
  t.end()
})

await t.test('a proof is valid when log, quorum and path all say so', (t) => {
  t.same(verdicts(file), valid)
  const report = checkProof(proofOf(file), twoOfThree, leaf)
  t.same(report.cosignatures, [
    { witness: 'w1', seconds: 1_700_000_000n },
    { witness: 'w2', seconds: 1_700_000_000n },
  ])
  t.same(
    verdicts(log.proofFile(tree, 5, 20, []), policyOf(`log ${log.vkey}`, 'quorum none')),
    valid,
  )
  for (let n = 1; n <= 20; n++) {
    for (let m = 0; m < n; m++) {
      const each = log.proofFile(tree, m, n, [w1, w3])
      if (verdicts(each, twoOfThree, tree.leaf(m))[0] !== 'valid') t.fail(`${m} of ${n}`)
      if (verdicts(each, twoOfThree, tree.leaf((m + 1) % 20))[0] !== 'invalid') {
        t.fail(`${m} of ${n}, another leaf`)
      }
    }
  }
  t.end()
})

await t.test('what is missing makes it undecided, never valid', (t) => {
  t.same(verdicts(file, twoOfThree, null), [
    'undecided',
    'undecided',
    'valid',
    'valid',
    'undecided',
  ])
  const one = log.proofFile(tree, 5, 20, [w1])
  t.same(verdicts(one), ['undecided', 'valid', 'valid', 'undecided', 'valid'])
  const twice = log.proofFile(tree, 5, 20, [w1, w1])
  t.same(verdicts(twice), ['undecided', 'valid', 'valid', 'undecided', 'valid'], 'w1 counts once')
  const stranger = log.proofFile(tree, 5, 20, [w1, exampleCosigner(99, w2.name)])
  t.same(verdicts(stranger)[0], 'undecided', 'the name of w2 under another key')
  const elsewhere = new ExampleLog(1, 'example.com/other', 'example.com/log')
  t.same(
    verdicts(elsewhere.proofFile(tree, 5, 20, [w1, w2])),
    ['undecided', 'valid', 'undecided', 'valid', 'valid'],
    'a known key does not vouch for an origin of another name',
  )
  const otherKey = new ExampleLog(2)
  t.same(verdicts(otherKey.proofFile(tree, 5, 20, [w1, w2]))[2], 'undecided')
  t.same(verdicts(file, policyOf('quorum none'))[0], 'undecided', 'a policy without logs')
  t.end()
})

await t.test('what contradicts itself or a known key is invalid, whatever else holds', (t) => {
  const spoil = (name: string): string =>
    file.replace(
      new RegExp(`(\u2014 ${name} .{30})(.)`),
      (_, head: string, at: string) => head + (at === 'A' ? 'B' : 'A'),
    )
  t.same(verdicts(spoil(log.origin)), ['invalid', 'valid', 'invalid', 'valid', 'valid'])
  t.same(
    verdicts(spoil(w2.name))[3],
    'invalid',
    'a bad line of a known witness spoils the good one',
  )
  const three = log.proofFile(tree, 5, 20, [w1, w2, w3])
  const spoilt = three.replace(
    /(w13 .{40})(.)/,
    (_, head: string, at: string) => head + (at === 'A' ? 'B' : 'A'),
  )
  t.equal(verdicts(spoilt)[0], 'invalid', 'also when the others would be enough')
  t.same(verdicts(file.replace('index 5', 'index 6')), [
    'invalid',
    'valid',
    'valid',
    'valid',
    'invalid',
  ])
  t.same(verdicts(file.replace('index 5', 'index 20'))[4], 'invalid')
  t.same(verdicts(file.replace('index 5', 'index 20'), twoOfThree, null)[0], 'invalid')
  t.same(verdicts(file, twoOfThree, tree.leaf(6))[4], 'invalid')
  t.end()
})

await t.test('an ML-DSA-44 witness is read, never counts, and the finding says so', (t) => {
  const key = verifierKey('pq.example/w', noteKeyTypes.mlDsa44, new Uint8Array(1312).fill(1))
  const policy = policyOf(`log ${log.vkey}`, `witness pq ${encodeVerifierKey(key)}`, 'quorum pq')
  const signature = { name: key.name, keyId: key.keyId, signature: new Uint8Array(8 + 2420) }
  const proof = proofOf(file)
  const note = { ...proof.note, signatures: [...proof.note.signatures, signature] }
  const report = checkProof({ ...proof, note }, policy, leaf)
  t.equal(report.verdict, 'undecided')
  t.match(report.findings[2]?.found, /ML-DSA-44 signatures \(pq\.example\/w\) are not verified/)
  t.end()
})
