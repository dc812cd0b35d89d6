// @integration
/** `countersign audit proof` and `audit fsck`: what a mirror can show, and what it shows of itself. */
import { cp, readFile, rm, writeFile } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import { verifyConsistency, verifyInclusion } from '../../../src/core/audit/index.js'
import { ExampleLog, exampleCosigner, vkeyOf } from '../../support/example-log.js'
import { NaiveTree } from '../../support/naive-tree.js'
import { madeMirror } from '../made-mirror.js'
import { run, type Ran } from '../terminal.js'

const tree = NaiveTree.ofSize(600)
const log = new ExampleLog(1)
const witness = exampleCosigner(11)
const policy = `log ${log.vkey}\nwitness w ${vkeyOf(witness)}\nquorum w\n`
const workingDirectory = t.testdir({
  policy,
  other: `log ${new ExampleLog(2, 'example.com/other').vkey}\nquorum none\n`,
  leaf: 'entry 299',
  empty: {},
})
const at = (...parts: string[]): string => path.join(workingDirectory, ...parts)
const audit = (line: string): Promise<Ran> =>
  run(['audit', ...line.split(' ')], { workingDirectory })
const bytes = (hex: unknown): Uint8Array => new Uint8Array(Buffer.from(String(hex), 'hex'))

const hexOf = (hash: Uint8Array): string => Buffer.from(hash).toString('hex')

await madeMirror(at('mirror'), log.note(tree, 600, [witness]), 600)

await t.test('a proof out of a mirror is accepted by `audit verify`', async (t) => {
  const ran = await audit('proof mirror --index 299 --out entry.tlog-proof --json')
  t.equal(ran.exit, 0, ran.stdout)
  t.match(ran.json.result, { index: '299', size: '600', file: at('entry.tlog-proof') })
  t.equal((await audit('verify entry.tlog-proof --policy policy --leaf leaf')).exit, 0)
  t.equal((await audit('verify entry.tlog-proof --policy policy --leaf policy')).exit, 9)
  const printed = await audit('proof mirror --index 299')
  t.equal(printed.stdout, await readFile(at('entry.tlog-proof'), 'utf8'))
})

await t.test('a smaller size gives a path and a root, and no proof file', async (t) => {
  const { json } = await audit('proof mirror --index 299 --size 300 --json')
  t.match(json.result, { size: '300', proof: null, file: null })
  const { root, leafHash, path: hashes } = json.result as Record<string, unknown>
  const proof = { index: 299n, size: 300n, leafHash: bytes(leafHash), root: bytes(root) }
  t.same(proof.root, tree.root(300))
  t.ok(verifyInclusion({ ...proof, path: (hashes as string[]).map(bytes) }))
  const refused = await audit('proof mirror --index 299 --size 300 --out x --json')
  t.match(refused.json.error, { code: 'USAGE' })
})

await t.test('a consistency proof leads from one size to another', async (t) => {
  for (const [line, first, second] of [
    ['proof mirror --consistency 299 --json', 299, 600],
    ['proof mirror --consistency 256 300 --json', 256, 300],
    ['proof mirror --consistency 300 300 --json', 300, 300],
  ] as const) {
    const { result } = (await audit(line)).json
    t.match(result, { first: String(first), second: String(second) })
    t.same(bytes(result['firstRoot']), tree.root(first))
    t.ok(
      verifyConsistency({
        first: BigInt(first),
        second: BigInt(second),
        firstRoot: bytes(result['firstRoot']),
        secondRoot: bytes(result['secondRoot']),
        path: (result['path'] as string[]).map(bytes),
      }),
      line,
    )
  }
  const { stdout } = await audit('proof mirror --consistency 300')
  t.equal(stdout.split('\n')[0], 'example.com/log grew from 300 to 600')
})

await t.test('what cannot be proven is refused', async (t) => {
  for (const [line, code] of [
    ['proof mirror', 'USAGE'],
    ['proof mirror --index 1 --consistency 1', 'USAGE'],
    ['proof mirror --index 1x', 'USAGE'],
    ['proof mirror --index 600', 'INPUT_INVALID'],
    ['proof mirror --index 1 --size 601', 'INPUT_INVALID'],
    ['proof mirror --index 300 --size 300', 'INPUT_INVALID'],
    ['proof mirror --consistency 0', 'INPUT_INVALID'],
    ['proof mirror --consistency 9 8', 'INPUT_INVALID'],
    ['proof mirror --consistency 9 601', 'INPUT_INVALID'],
    ['proof mirror --consistency 1 2 3', 'USAGE'],
    ['proof mirror --consistency 1 --out x', 'USAGE'],
    ['proof empty --index 0', 'INPUT_INVALID'],
    ['proof mirror --index 0 --out missing/x', 'INPUT_INVALID'],
    ['fsck empty --policy policy', 'INPUT_INVALID'],
    ['fsck mirror', 'USAGE'],
  ] as const) {
    const ran = await audit(`${line} --json`)
    t.match(ran.json, { ok: false, error: { code } }, line)
    t.equal(ran.exit, 2, line)
  }
})

await t.test('fsck says what it has found sound', async (t) => {
  const ran = await audit('fsck mirror --policy policy')
  t.equal(ran.exit, 0, ran.stderr)
  t.same(ran.stdout.trimEnd().split('\n'), [
    'intact  mirror: 600 entries of example.com/log',
    '  log           good         signed by the log example.com/log',
    '  cosignatures  good         cosigned by w (quorum "w")',
    '  w cosigned at 2023-11-14 22:13:20Z',
  ])
  const { json } = await audit('fsck mirror --policy policy --json')
  t.match(json.result, { origin: log.origin, size: '600', root: hexOf(tree.root(600)) })
})

await t.test('a checkpoint that the policy does not accept is not passed', async (t) => {
  const unknown = await audit('fsck mirror --policy other --json')
  t.equal(unknown.exit, 10)
  t.match(unknown.json.error, { code: 'CHECKPOINT_UNDECIDED' })
  await cp(at('mirror'), at('forged'), { recursive: true })
  const note = await readFile(at('forged', 'checkpoint'), 'utf8')
  await writeFile(at('forged', 'checkpoint'), note.replace('\n600\n', '\n599\n'))
  const forged = await audit('fsck forged --policy policy --json')
  t.equal(forged.exit, 9)
  t.match(forged.json.error, { code: 'CHECKPOINT_INVALID' })
})

await t.test('a mirror that has rotted proves nothing, and fsck names where', async (t) => {
  await cp(at('mirror'), at('rotten'), { recursive: true })
  const file = at('rotten', 'tile', 'entries', '001')
  const bundle = await readFile(file)
  // Entry 299: `entry NNN` after two bytes of length.
  bundle[43 * 11 + 10]! ^= 1
  await writeFile(file, bundle)
  const checked = await audit('fsck rotten --policy policy --json')
  t.equal(checked.exit, 9)
  t.match(checked.json.error, { code: 'TILES_DAMAGED', details: { file, index: '299' } })
  t.equal((await audit('proof rotten --index 299 --json')).exit, 9)
  t.equal((await audit('proof rotten --index 0 --json')).exit, 0, 'others still can be proven')
  const upper = at('rotten', 'tile', '1', '000.p', '2')
  const roots = await readFile(upper)
  roots[40]! ^= 1
  await writeFile(upper, roots)
  t.match((await audit('proof rotten --index 0 --json')).json.error, { code: 'TILES_DAMAGED' })
  roots[40]! ^= 1
  await writeFile(upper, roots)
  const tile = at('rotten', 'tile', '0', '000')
  const hashes = await readFile(tile)
  hashes[32 * 7]! ^= 1
  await writeFile(tile, hashes)
  t.match((await audit('proof rotten --index 0 --json')).json.error, { code: 'TILES_DAMAGED' })
  await rm(tile)
  t.match((await audit('proof rotten --index 0 --json')).json.error, { code: 'TILES_DAMAGED' })
})
