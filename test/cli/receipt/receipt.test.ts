// @integration
/** `countersign receipt`, `audit verify` of what it gives, and the verifier that needs nothing of ours. */
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import type { CountersignClient } from '../../../src/client/api/index.js'
import { CountersignError } from '../../../src/base/errors.js'
import { encodeCanonical, type Json } from '../../../src/core/signing/index.js'
import { exampleCosigner, vkeyOf } from '../../support/example-log.js'
import { readRepositoryFile } from '../../support/repository.js'
import { minute } from '../../support/state-machine/harness.js'
import { quorum, ReceiptHarness } from '../../support/state-machine/receipt-harness.js'
import { renderReceipt } from '../../../src/core/audit/receipt/index.js'
import {
  bringingTheKey,
  signedStep,
  withInventedKey,
  withSteps,
} from '../../core/audit/receipt/lineage-cases.js'
import { run } from '../terminal.js'

const harness = new ReceiptHarness()
harness.tick(minute)
const changeId = 'b634dc4bee5098af36caa39eda6757e2'
harness.activated({ '/prod/limit': 25 }, { changeId, title: 'Raise the limit' })
const receipt = new TextDecoder().decode(await harness.receiptBytes(changeId))
const genesis = new TextDecoder().decode(encodeCanonical(harness.genesis as unknown as Json))
const other = new ReceiptHarness({ genesis: { name: 'other' } })

const invented = await withInventedKey()
const older = await withInventedKey({}, 10)
const brought = withSteps(invented.receipt, signedStep(invented.harness, bringingTheKey))

const workingDirectory = t.testdir({
  'invented.receipt.json': renderReceipt(invented.receipt),
  'brought.receipt.json': renderReceipt(brought),
  'level-11.json': Buffer.from(encodeCanonical(invented.receipt.genesis)),
  'older.receipt.json': renderReceipt(older.receipt),
  'level-10.json': Buffer.from(encodeCanonical(older.receipt.genesis)),
  'strict-policy': `${older.harness.trustPolicy()}require lineage\n`,
  'change.receipt.json': receipt,
  'forged.receipt.json': receipt
    .replace('Raise the limit', 'Lower the limit')
    .replace('"bob"', '"eve"'),
  'cut.receipt.json': receipt.slice(0, 5000),
  'genesis.json': genesis,
  'other.json': new TextDecoder().decode(encodeCanonical(other.genesis as unknown as Json)),
  policy: 'quorum none\n',
})
const verify = (line: string) => run(['audit', 'verify', ...line.split(' ')], { workingDirectory })

const cases = [
  ['invented.receipt.json --genesis level-11.json', 10, 'PROOF_UNDECIDED'],
  ['brought.receipt.json --genesis level-11.json', 0, null],
  ['older.receipt.json --genesis level-10.json', 0, null],
  ['older.receipt.json --policy strict-policy', 10, 'PROOF_UNDECIDED'],
  ['change.receipt.json --genesis genesis.json', 0, null],
  ['change.receipt.json --genesis other.json', 9, 'PROOF_INVALID'],
  ['forged.receipt.json --genesis genesis.json', 9, 'PROOF_INVALID'],
  ['cut.receipt.json --genesis genesis.json', 3, 'PROOF_MALFORMED'],
  ['change.receipt.json --policy policy', 10, 'PROOF_UNDECIDED'],
  ['change.receipt.json --genesis genesis.json --level witnessed', 8, 'UNWITNESSED'],
  ['change.receipt.json --genesis missing', 2, 'INPUT_INVALID'],
  ['change.receipt.json --genesis genesis.json --policy policy', 2, 'USAGE'],
  ['change.receipt.json', 2, 'USAGE'],
  ['change.receipt.json --genesis other.json --genesis genesis.json', 2, 'USAGE'],
] as const

await t.test('a receipt is judged offline, and each ending has its own code', async (t) => {
  for (const [line, exit, code] of cases) {
    const ran = await verify(`${line} --json`)
    t.equal(ran.exit, exit, line)
    if (code !== null) t.match(ran.json, { ok: false, error: { code } }, line)
  }
  const { stdout } = await verify('change.receipt.json --genesis genesis.json')
  t.match(stdout, /^valid {2}change\.receipt\.json\n {2}cluster {7}good/)
  t.match(stdout, /"Raise the limit" by alice, approved by bob, carol\n/)
  t.match(stdout, / {2}\/prod\/limit = 25\n$/)
  const { json } = await verify('change.receipt.json --genesis genesis.json --json')
  t.match(json, {
    result: {
      verdict: 'valid',
      level: 'certified',
      index: '5',
      size: '6',
      change: { changeId, author: 'alice', approvers: quorum, written: [{ path: '/prod/limit' }] },
    },
  })
})

await t.test('the verdict says whose word the keys rest on', async (t) => {
  for (const [line, keysFrom, text] of [
    ['older.receipt.json --genesis level-10.json', 'nodes', 'rest on the word of the nodes'],
    [
      'brought.receipt.json --genesis level-11.json',
      'genesis',
      'proven from genesis, by 1 approved',
    ],
  ] as const) {
    t.match((await verify(line)).stdout, text)
    t.match((await verify(`${line} --json`)).json, { result: { keysFrom } })
  }
})

await t.test('a trust policy can be had from genesis, with and without outsiders', async (t) => {
  const policy = (...more: readonly string[]) =>
    run(['audit', 'policy', '--genesis', 'genesis.json', ...more], { workingDirectory })
  const verdictFor = async ({ stdout }: { readonly stdout: string }) => {
    await writeFile(path.join(workingDirectory, 'made-policy'), stdout)
    return (await verify('change.receipt.json --policy made-policy')).exit
  }
  t.equal(await verdictFor(await policy()), 0)
  const outsider = vkeyOf(exampleCosigner(11))
  t.equal(await verdictFor(await policy('--witness', outsider)), 8, 'the outsider has not cosigned')
  const twice = await policy('--witness', outsider, '--witness', outsider)
  t.match(twice, { exit: 2, stderr: /The trust policy would not be valid/ })
})

await t.test('the example of docs/reference/receipts.md gives what stands there', async (t) => {
  const page = readRepositoryFile('docs/reference/receipts.md')
  const example = page.slice(page.indexOf('$ countersign audit verify change.receipt.json'))
  const [command = '', ...said] = (example.split('```', 1)[0] ?? '').trimEnd().split('\n')
  const ran = await run(command.split(' ').slice(2), { workingDirectory })
  t.same(ran.stdout.trimEnd().split('\n'), said)
})

await t.test('the verifier of one file says the same, in a folder with nothing else', async (t) => {
  const { stdout: program, exit } = await run(['audit', 'verifier'], { workingDirectory })
  t.equal(exit, 0)
  const imports = [...program.matchAll(/^import .* from "(.*)";$/gm)].map(([, from]) => from)
  t.ok(imports.length > 0 && imports.every((from) => from?.startsWith('node:')), 'Node alone')
  const folder = t.testdir({ 'verify.mjs': program })
  for (const [line, code] of cases) {
    const argv = [path.join(folder, 'verify.mjs'), ...line.split(' ')]
    const ran = spawnSync(process.execPath, argv, { cwd: workingDirectory, encoding: 'utf8' })
    t.equal(ran.status, code, `${line}\n${ran.stderr}`)
    const own = await verify(line)
    if (code === 0) t.same(ran.stdout.split('\n').slice(1), own.stdout.split('\n').slice(1))
  }
})

/** A node that answers with this. */
function clientOf(answer: () => Promise<Uint8Array>): CountersignClient {
  const client: Partial<CountersignClient> = { receipt: answer, close: () => undefined }
  return client as CountersignClient
}

await t.test('what a node gives is judged before it is handed on', async (t) => {
  const files = { 'genesis.json': genesis, 'ca.pem': '' }
  const cluster = {
    format: 1,
    clusterId: harness.clusterId,
    name: 'example',
    ca: 'ca.pem',
    nodes: [],
  }
  const folder = t.testdir({
    '.countersign': { ...files, 'cluster.json': JSON.stringify(cluster) },
  })
  const bytes = new TextEncoder().encode(receipt)
  const good = { workingDirectory: folder, client: clientOf(() => Promise.resolve(bytes)) }
  const written = await run(['receipt', changeId, '--out', 'it.json'], good)
  t.equal(written.exit, 0, written.stderr)
  t.equal(readFileSync(path.join(folder, 'it.json'), 'utf8'), receipt)
  t.equal((await run(['receipt', changeId], good)).stdout, receipt)
  const { json } = await run(['receipt', changeId, '--json'], good)
  t.match(json, { result: { verdict: 'valid', receipt, file: null } })
  const forged = new TextEncoder().encode(receipt.replace('"bob"', '"eve"'))
  const lying = { workingDirectory: folder, client: clientOf(() => Promise.resolve(forged)) }
  const refused = await run(['receipt', changeId, '--out', 'forged.json', '--json'], lying)
  t.match(refused, { exit: 9, json: { error: { code: 'PROOF_INVALID' } } })
  t.throws(() => readFileSync(path.join(folder, 'forged.json')))
  const early = new CountersignError('NOT_CERTIFIED', 'not yet')
  const waiting = { workingDirectory: folder, client: clientOf(() => Promise.reject(early)) }
  t.match(await run(['receipt', changeId, '--json'], waiting), {
    json: { error: { retryable: true } },
  })
})
