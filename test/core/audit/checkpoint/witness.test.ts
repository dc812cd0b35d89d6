/** What a witness answers, C2SP tlog-witness: one story in order, then each check. */
import fc from 'fast-check'
import t from 'tap'
import {
  answerSubmission,
  cosignatureVerifier,
  makeCosignerKey,
  parseSubmission,
  renderCheckpoint,
  witnessedOf,
  type Witnessed,
  type WitnessAnswer,
  type WitnessedLog,
} from '../../../../src/core/audit/index.js'
import {
  ed25519NoteVerifier,
  parseNote,
  renderNote,
  verifyNote,
} from '../../../../src/core/signing/index.js'
import { parseSignatureLines } from '../../../../src/core/signing/note.js'
import { readRepositoryFile } from '../../../support/repository.js'
import '../../../support/property-seed.js'
import { ExampleLog, exampleCosigner, submissionOf, utf8 } from '../../../support/example-log.js'
import { NaiveTree } from '../../../support/naive-tree.js'

const tree = NaiveTree.ofSize(40)
/** The first 10 entries are the same, the others are not. */
const fork = new NaiveTree([
  ...Array.from({ length: 10 }, (_, i) => utf8(`entry ${i}`)),
  ...Array.from({ length: 30 }, (_, i) => utf8(`forged ${i}`)),
])
const log = new ExampleLog(1)
const cosigner = exampleCosigner(5, 'witness.example/w')
const own = cosignatureVerifier(makeCosignerKey(cosigner.name, cosigner.signer))
const logs: ReadonlyMap<string, WitnessedLog> = new Map([
  [log.origin, { origin: log.origin, keys: [log.key] }],
])

/** Keeps what it has cosigned, as a server does, but in memory. */
class Witness {
  stored: Witnessed | null = null

  ask(body: string, seconds = 1_700_000_000n): WitnessAnswer {
    const submission = parseSubmission(utf8(body))
    if (submission.kind === 'refused') return { status: 400, body: submission.why, next: null }
    const known = logs.get(submission.value.checkpoint.origin)
    const context = { log: known, stored: this.stored, cosigner, seconds }
    const answer = answerSubmission(submission.value, context)
    if (answer.status === 200) this.stored = answer.next
    return answer
  }
}

/** One that has cosigned the tree at this size. */
function witnessAt(size: number): Witness {
  const witness = new Witness()
  t.equal(witness.ask(log.submission(tree, 0, size)).status, 200)
  return witness
}

await t.test('the story of a log and its witness', (t) => {
  const witness = new Witness()
  const first = witness.ask(log.submission(tree, 0, 10))
  t.equal(first.status, 200, 'first checkpoint, old 0')
  const lines = parseSignatureLines(first.body)
  const signatures = lines.kind === 'ok' ? lines.value : []
  t.match(verifyNote({ text: log.text(tree, 10), signatures }, [own]), { kind: 'ok' })

  const forged = log.note(tree, 20)
  const other = { ...forged, text: log.text(fork, 20) }
  t.equal(witness.ask(log.submission(tree, 10, 20, other)).status, 403, 'bad signature')
  const stranger = new ExampleLog(2, 'unknown.example/log')
  t.equal(witness.ask(stranger.submission(tree, 0, 10)).status, 404, 'unknown log')
  const note = renderNote(log.note(tree, 20))
  t.equal(witness.ask(submissionOf('10', [], note)).status, 422, 'missing proof')
  const wrong = tree.proof(9, 20)
  t.equal(witness.ask(submissionOf('10', wrong, note)).status, 422, 'wrong proof')
  t.equal(witness.stored?.size, 10n, 'nothing of it was stored')
  t.equal(witness.ask(log.submission(tree, 10, 20)).status, 200, 'right proof')
  const behind = witness.ask(log.submission(tree, 10, 30))
  t.match(behind, { status: 409, body: '20\n' }, 'old is behind: the answer is what is known')
  t.equal(witness.ask(log.submission(tree, 20, 30)).status, 200, 'right old')
  t.match(witness.ask(log.submission(tree, 0, 30)), { status: 409, body: '30\n' }, 'old 0 again')
  t.equal(witness.stored?.size, 30n)
  t.end()
})

await t.test('the same checkpoint again is cosigned with the new time', (t) => {
  const witness = witnessAt(20)
  const again = witness.ask(log.submission(tree, 20, 20), 1_800_000_000n)
  t.equal(again.status, 200)
  const served = witness.stored
  t.match(verifyNote(served!.note, [own]), { kind: 'ok' })
  const hash = tree.root(1)
  const note = renderNote(log.note(tree, 20))
  t.equal(witness.ask(submissionOf('20', [hash], note)).status, 422, 'with a proof it is not')
  t.end()
})

await t.test('never a second root, never a smaller size', (t) => {
  const witness = witnessAt(20)
  t.equal(witness.ask(log.submission(fork, 20, 20)).status, 422, 'another root of the same size')
  t.equal(witness.ask(log.submission(fork, 20, 30)).status, 422, 'a fork that goes on')
  t.equal(witness.ask(log.submission(fork, 10, 30)).status, 409, 'a fork before what is known')
  t.equal(witness.ask(log.submission(tree, 10, 10)).status, 409, 'a smaller tree')
  const ahead = witness.ask(log.submission(tree, 30, 40))
  t.match(ahead, { status: 409, body: '20\n' }, 'a tree that it has not seen: it says what it has')
  t.match(new Witness().ask(log.submission(tree, 30, 40)), { status: 409, body: '0\n' })
  t.equal(
    witness.ask(submissionOf('20', [], renderNote(log.note(tree, 10)))).status,
    400,
    'old > size',
  )
  t.end()
})

await t.test('the first check that fails is the answer', (t) => {
  const stranger = new ExampleLog(2, 'unknown.example/log')
  const witness = witnessAt(20)
  const ask = (old: string, path: Uint8Array[], note: string): number =>
    witness.ask(submissionOf(old, path, note)).status
  const strange = renderNote(stranger.note(tree, 10))
  t.equal(ask('30', [], strange), 404, 'unknown before anything of its content')
  const unsigned = renderNote({
    text: log.text(tree, 10),
    signatures: stranger.note(tree, 10).signatures,
  })
  t.equal(ask('30', [], unsigned), 403, 'the signature before the sizes')
  t.equal(ask('30', [], renderNote(log.note(tree, 10))), 400, 'old > size before a conflict')
  t.equal(ask('5', [], renderNote(log.note(tree, 30))), 409, 'a conflict before the proof')
  t.end()
})

await t.test('a known key whose signature is bad spoils a good one; strangers do not', (t) => {
  const text = log.text(tree, 10)
  const good = log.sign(text)
  const bad = { ...good, signature: good.signature.map((byte) => byte ^ 1) }
  const theirs = new ExampleLog(2).sign(text)
  const ask = (...signatures: (typeof good)[]): number =>
    new Witness().ask(submissionOf('0', [], renderNote({ text, signatures }))).status
  t.equal(ask(good, bad), 403)
  t.equal(ask(bad), 403)
  t.equal(ask(theirs), 403)
  t.equal(ask(theirs, good), 200)
  const witness = new Witness()
  witness.ask(submissionOf('0', [], renderNote({ text, signatures: [theirs, good] })))
  const served = witness.stored!.note
  t.same(
    served.signatures.map(({ name, keyId }) => `${name} ${keyId}`),
    [`${log.key.name} ${log.key.keyId}`, `${own.name} ${own.keyId}`],
    'what is served has the verified signatures and the own one',
  )
  t.match(verifyNote(served, [ed25519NoteVerifier(log.key)]), { kind: 'ok' })
  t.end()
})

await t.test('trees without entries', (t) => {
  const empty = { origin: log.origin, size: 0n }
  const noteOf = (root: Uint8Array): string => {
    const text = renderCheckpoint({ ...empty, root })
    return renderNote({ text, signatures: [log.sign(text)] })
  }
  t.equal(new Witness().ask(submissionOf('0', [], noteOf(tree.root(1)))).status, 422)
  const witness = new Witness()
  t.equal(witness.ask(submissionOf('0', [], noteOf(tree.root(0)))).status, 200)
  t.equal(witness.ask(submissionOf('0', [], noteOf(tree.root(0)))).status, 200, 'and again')
  const note = renderNote(log.note(tree, 10))
  t.equal(witness.ask(submissionOf('0', [tree.root(1)], note)).status, 422, 'a proof from nothing')
  t.equal(witness.ask(submissionOf('0', [], note)).status, 200)
  t.end()
})

await t.test('requests that are none', (t) => {
  const good = log.submission(tree, 3, 7)
  t.equal(parseSubmission(utf8(good)).kind, 'ok')
  const example = readRepositoryFile(
    'test/fixtures/c2sp/witness-add-checkpoint-request-example.txt',
  )
  t.match(parseSubmission(utf8(example)), {
    value: { old: 20852014n, path: { length: 4 }, checkpoint: { size: 20852163n } },
  })
  for (const [why, bad] of [
    ['nothing', ''],
    ['no old line', good.slice(good.indexOf('\n') + 1)],
    ['an old line of another word', good.replace('old', 'Old')],
    ['old without a size', good.replace('old 3', 'old')],
    ['two spaces', good.replace('old 3', 'old  3')],
    ['a leading zero', good.replace('old 3', 'old 03')],
    ['a negative size', good.replace('old 3', 'old -3')],
    ['a size above 2^64-1', good.replace('old 3', 'old 18446744073709551616')],
    ['CRLF', good.replace('old 3\n', 'old 3\r\n')],
    [
      '64 hashes',
      submissionOf(
        '3',
        Array<Uint8Array>(64).fill(new Uint8Array(32)),
        renderNote(log.note(tree, 7)),
      ),
    ],
    [
      'a hash of 31 bytes',
      good.replace('old 3\n', `old 3\n${Buffer.alloc(31).toString('base64')}\n`),
    ],
    ['a hash that is not base64', good.replace('old 3\n', 'old 3\n!\n')],
    ['no empty line', good.replace('\n\n', '\n')],
    ['no checkpoint', good.slice(0, good.indexOf('\n\n') + 2)],
    ['a checkpoint that is none', good.replace('\n7\n', '\n7.\n')],
  ] as const) {
    t.equal(parseSubmission(utf8(bad)).kind, 'refused', why)
  }
  t.end()
})

await t.test('a stored note vouches for itself by the own cosignature', (t) => {
  const { note, ...state } = witnessAt(20).stored!
  const bytes = utf8(renderNote(note))
  t.match(witnessedOf(bytes, cosigner), { value: { ...state, origin: log.origin } })
  const changed = Uint8Array.from(bytes)
  for (let at = 0; at < bytes.length; at++) {
    changed[at]! ^= 1
    const read = witnessedOf(changed, cosigner)
    // The witness does not cover the log's own signature line, only the origin, size and root.
    if (read.kind === 'ok' && (read.value.size !== 20n || read.value.origin !== log.origin)) {
      t.fail(`byte ${at}`)
    }
    changed[at]! ^= 1
  }
  t.equal(witnessedOf(bytes.subarray(0, -1), cosigner).kind, 'refused')
  t.equal(witnessedOf(bytes, exampleCosigner(6, cosigner.name)).kind, 'refused', 'of another key')
  t.equal(witnessedOf(utf8(renderNote(log.note(tree, 20))), cosigner).kind, 'refused')
  t.end()
})

await t.test('property: whatever comes, the cosigned trees are prefixes of each other', (t) => {
  const size = fc.integer({ min: 1, max: 40 })
  const request = fc.record({ old: fc.nat(40), size, isFork: fc.boolean(), isHonest: fc.boolean() })
  fc.assert(
    fc.property(fc.array(request, { maxLength: 25 }), (requests) => {
      const witness = new Witness()
      const cosigned: { size: number; tree: NaiveTree }[] = []
      for (const { old, size, isFork, isHonest } of requests) {
        const grown = isFork ? fork : tree
        const from = isHonest ? Number(witness.stored?.size ?? 0n) : old
        const path = from === 0 || from > size ? [] : grown.proof(from, size)
        const body = submissionOf(String(from), path, renderNote(log.note(grown, size)))
        if (witness.ask(body).status === 200) cosigned.push({ size, tree: grown })
      }
      for (const [at, { size, tree: grown }] of cosigned.entries()) {
        const before = cosigned[at - 1]
        if (before === undefined) continue
        t.ok(before.size <= size)
        const known = before.tree.root(before.size)
        t.same(grown.root(before.size), known, 'the tree before is a prefix of this one')
      }
    }),
  )
  t.end()
})

await t.test('the served note can be parsed by anybody', (t) => {
  const bytes = utf8(renderNote(witnessAt(7).stored!.note))
  t.match(parseNote(bytes), { kind: 'ok', value: { text: log.text(tree, 7) } })
  t.end()
})
