// @integration
/** `countersign witness` and `witness init`: founding, configuration, and what is served over HTTP. */
import { readFile, stat, writeFile } from 'node:fs/promises'
import path from 'node:path'
import t, { type Test } from 'tap'
import { readWitnessConfig } from '../../../src/daemons/witness/config.js'
import {
  createWitnessServer,
  originHash,
  WitnessService,
} from '../../../src/daemons/witness/server.js'
import {
  cosignatureVerifier,
  makeCosignerKey,
  checkProof,
  parseProofFile,
  parseTrustPolicy,
} from '../../../src/core/audit/index.js'
import type { NodeConfig } from '../../../src/server/node/config/index.js'
import { configuredWitnesses } from '../../../src/server/node/certification/witness-link.js'
import {
  ed25519NoteVerifier,
  encodeCanonical,
  parseNote,
  renderNote,
  encodeSpki,
  toBase64,
  verifyNote,
  type Json,
} from '../../../src/core/signing/index.js'
import { parseSignatureLines } from '../../../src/core/signing/note.js'
import { readKeyFile } from '../../../src/core/signing/key-file.js'
import { WitnessState } from '../../../src/server/storage/index.js'
import { ExampleLog, submissionOf, utf8 } from '../../support/example-log.js'
import { NaiveTree } from '../../support/naive-tree.js'
import { StateMachineHarness } from '../../support/state-machine/harness.js'
import { run, type Ran } from '../../cli/terminal.js'

const tree = NaiveTree.ofSize(40)
const fork = new NaiveTree(Array.from({ length: 40 }, (_, i) => utf8(`forged ${i}`)))
const log = new ExampleLog(1)
const workingDirectory = t.testdir({ secret: 'open sesame\n' })
const cs = (...argv: string[]): Promise<Ran> => run(argv, { workingDirectory })
const at = (...parts: string[]): string => path.join(workingDirectory, ...parts)

await t.test('init makes key, configuration and state, once', async (t) => {
  const ran = await cs(
    'witness',
    'init',
    'w',
    '--name',
    'witness.example/w',
    '--log',
    log.vkey,
    '--json',
  )
  t.equal(ran.exit, 0, ran.stdout)
  t.match(ran.json, {
    command: 'witness init',
    result: { name: 'witness.example/w', config: at('w', 'witness.yaml'), logs: [log.origin] },
  })
  const config = await readWitnessConfig(at('w', 'witness.yaml'))
  t.match(config, {
    name: 'witness.example/w',
    keyFile: at('w', 'cosigner.key.pem'),
    data: at('w', 'data'),
    listen: '127.0.0.1:7400',
    prefix: '',
  })
  t.same([...config.logs.values()], [{ origin: log.origin, keys: [log.key] }])
  t.equal((await stat(config.keyFile)).mode & 0o777, 0o600)
  const before = await readFile(config.keyFile)
  const again = await cs('witness', 'init', 'w', '--name', 'witness.example/w', '--json')
  t.match(again.json.error, { code: 'ALREADY_INITIALISED' })
  t.same(await readFile(config.keyFile), before)
})

await t.test(
  'init for a cluster takes the log keys of its nodes, and says what they need',
  async (t) => {
    const { genesis, clusterId } = new StateMachineHarness({ genesis: { featureLevel: 3 } })
    const old = new StateMachineHarness().genesis
    await writeFile(at('genesis.json'), encodeCanonical(genesis as unknown as Json))
    await writeFile(at('old.json'), encodeCanonical(old as unknown as Json))
    const named = ['witness', 'init', 'c', '--name', 'witness.example/c', '--genesis']
    const refused = await cs(...named, 'old.json', '--json')
    t.match(refused.json.error, { code: 'INPUT_INVALID', message: /before feature level 3/ })
    const ran = await cs(...named, 'genesis.json', '--listen', '10.0.0.9:7400')
    t.equal(ran.exit, 0, ran.stderr)
    const { logs } = await readWitnessConfig(at('c', 'witness.yaml'))
    const known = logs.get(`example/${clusterId}`)
    const expected = genesis.nodes.map(({ logKey }) => logKey)
    t.same(
      known?.keys.map(({ publicKey }) => toBase64(encodeSpki(publicKey))),
      expected,
    )
    const [, element = ''] = /"witnesses": (.*)/.exec(ran.stderr) ?? []
    const [link] = configuredWitnesses({
      witnesses: JSON.parse(element) as NodeConfig['witnesses'],
    })
    t.match(link, { key: { name: 'witness.example/c' }, url: 'http://10.0.0.9:7400' })
  },
)

await t.test('init refuses what could not be a witness, and leaves nothing', async (t) => {
  for (const [code, ...argv] of [
    ['USAGE', 'v'],
    ['INPUT_INVALID', 'v', '--name', 'a b'],
    ['INPUT_INVALID', 'v', '--name', 'a+b'],
    ['INPUT_INVALID', 'v', '--name', 'a', '--log', 'x'],
    ['INPUT_INVALID', 'v', '--name', 'a', '--listen', '7400'],
  ] as const) {
    const ran = await cs('witness', 'init', ...argv, '--json')
    t.match(ran.json, { ok: false, error: { code } }, argv.join(' '))
    t.equal(ran.exit, 2)
  }
  await t.rejects(stat(at('v')), { code: 'ENOENT' })
  const sealed = await cs('witness', 'init', 'sealed', '--name', 'a', '--passphrase-file', 'secret')
  t.equal(sealed.exit, 0, sealed.stderr)
  await t.rejects(readKeyFile(at('sealed', 'cosigner.key.pem')), { code: 'KEY_FILE' })
  await readKeyFile(at('sealed', 'cosigner.key.pem'), { passphrase: 'open sesame' })
})

await t.test('a configuration that is wrong says where', async (t) => {
  const good = { name: 'n', keyFile: 'k', data: 'd', listen: '127.0.0.1:0' }
  const other = new ExampleLog(2, 'example.com/log')
  for (const [said, bad] of [
    [/name is missing/, { ...good, name: undefined }],
    [/"nowhere" is not host:port/, { ...good, listen: 'nowhere' }],
    [/prefix/, { ...good, prefix: 'w/' }],
    [/unknown is not a known field/, { ...good, unknown: 1 }],
    [/logs\[0\] has no keys/, { ...good, logs: [{ keys: [] }] }],
    [/logs\[0\]\.keys/, { ...good, logs: [{ keys: ['x'] }] }],
    [
      /is not a valid log origin/,
      { ...good, logs: [{ origin: 'cosignature/v1', keys: [log.vkey] }] },
    ],
    [/is listed twice/, { ...good, logs: [{ keys: [log.vkey] }, { keys: [other.vkey] }] }],
  ] as const) {
    await writeFile(at('bad.yaml'), JSON.stringify(bad))
    await t.rejects(readWitnessConfig(at('bad.yaml')), { code: 'INPUT_INVALID', message: said })
  }
  await writeFile(
    at('two.yaml'),
    JSON.stringify({
      ...good,
      prefix: '/w',
      logs: [{ origin: 'o', keys: [log.vkey, other.vkey] }],
    }),
  )
  const two = await readWitnessConfig(at('two.yaml'))
  t.equal(two.logs.get('o')?.keys.length, 2, 'a log may have several keys, and another name')
  const none = await cs('witness', '--json')
  t.match(none.json.error, { code: 'USAGE' })
})

let founded = 0
/** A witness of its own, served without a socket. */
async function served(t: Test, prefix = '') {
  const name = `served-${founded++}`
  await cs('witness', 'init', name, '--name', 'witness.example/w', '--log', log.vkey)
  const config = await readWitnessConfig(at(name, 'witness.yaml'))
  const signer = await readKeyFile(config.keyFile)
  const state = await WitnessState.open(config.data)
  const cosigner = { name: config.name, signer }
  const failures: unknown[] = []
  const answers: string[] = []
  const service = new WitnessService({
    cosigner,
    logs: config.logs,
    state,
    wallMs: () => 1_700_000_000_999,
    onAnswer: ({ checkpoint }, { status }) => answers.push(`${status} ${checkpoint.size}`),
  })
  const server = createWitnessServer({
    service,
    prefix,
    onFailure: (error) => failures.push(error),
  })
  t.teardown(async () => {
    await server.close()
    await state.close()
  })
  const add = (payload: string, url = `${prefix}/add-checkpoint`) =>
    server.inject({ method: 'POST', url, payload, headers: { 'content-type': 'text/plain' } })
  const get = (url: string) => server.inject({ method: 'GET', url })
  const own = makeCosignerKey(cosigner.name, signer)
  return { server, state, config, cosigner, own, add, get, failures, answers }
}

await t.test('the story of a log and its witness, over HTTP', async (t) => {
  const { add, get, own, answers } = await served(t, '/w')
  const monitoring = `/w/${originHash(log.origin)}/checkpoint`
  t.match(await get(monitoring), { statusCode: 404 }, 'nothing is cosigned yet')
  const first = await add(log.submission(tree, 0, 10))
  t.match(first, { statusCode: 200, headers: { 'content-type': 'text/plain; charset=utf-8' } })
  const lines = parseSignatureLines(first.body)
  const signatures = lines.kind === 'ok' ? lines.value : []
  const verifier = cosignatureVerifier(own)
  t.match(verifyNote({ text: log.text(tree, 10), signatures }, [verifier]), { kind: 'ok' })

  const forged = { ...log.note(tree, 20), text: log.text(fork, 20) }
  const stranger = new ExampleLog(2, 'unknown.example/log')
  t.equal((await add(log.submission(tree, 10, 20, forged))).statusCode, 403)
  t.equal((await add(stranger.submission(tree, 0, 10))).statusCode, 404)
  const note = renderNote(log.note(tree, 20))
  t.equal((await add(submissionOf('10', [], note))).statusCode, 422, 'missing proof')
  t.equal((await add(submissionOf('10', tree.proof(9, 20), note))).statusCode, 422, 'wrong proof')
  t.equal((await add(log.submission(tree, 10, 20))).statusCode, 200)
  const behind = await add(log.submission(tree, 10, 30))
  t.equal(behind.statusCode, 409)
  t.equal(behind.headers['content-type'], 'text/x.tlog.size')
  t.equal(behind.body, '20\n')
  t.equal((await add(log.submission(tree, 20, 30))).statusCode, 200)
  t.equal((await add(log.submission(tree, 0, 30))).body, '30\n')
  t.same(answers, ['200 10', '422 20', '422 20', '200 20', '409 30', '200 30', '409 30'])

  const latest = await get(monitoring)
  t.match(latest, { statusCode: 200, headers: { 'content-type': 'text/plain; charset=utf-8' } })
  const parsed = parseNote(utf8(latest.body))
  if (parsed.kind === 'refused') throw new Error(parsed.why)
  t.equal(parsed.value.text, log.text(tree, 30))
  const both = verifyNote(parsed.value, [verifier, ed25519NoteVerifier(log.key)])
  t.match(both, { kind: 'ok', verified: { length: 2 } }, 'of the log and of the witness')
})

await t.test('what it cosigns satisfies a policy that names it', async (t) => {
  const { add, own } = await served(t)
  const answer = await add(log.submission(tree, 0, 30))
  const file = log.proofFile(tree, 7, 30, []) + answer.body
  const proof = parseProofFile(utf8(file))
  const vkey = `${own.name}+${own.keyId}+${Buffer.of(own.type, ...own.publicKey).toString('base64')}`
  const policy = parseTrustPolicy(utf8(`log ${log.vkey}\nwitness w ${vkey}\nquorum w\n`))
  if (proof.kind === 'refused' || policy.kind === 'refused') throw new Error('no proof')
  t.equal(checkProof(proof.value, policy.value, tree.leaf(7)).verdict, 'valid')
})

await t.test('of conflicting requests at once one wins', async (t) => {
  const { add } = await served(t)
  const many = await Promise.all(
    Array.from({ length: 12 }, (_, i) => add(log.submission(i % 2 === 0 ? tree : fork, 0, 20 + i))),
  )
  const statuses = many.map(({ statusCode }) => statusCode).sort((a, b) => a - b)
  t.same(statuses, [200, ...Array<number>(11).fill(409)])
})

await t.test('what is no request is refused by its status, as text', async (t) => {
  const { add, get, server, failures } = await served(t)
  t.equal((await add('')).statusCode, 400)
  t.equal((await add('old 0\n')).statusCode, 400)
  t.equal((await server.inject({ method: 'POST', url: '/add-checkpoint' })).statusCode, 400)
  t.equal((await add('x'.repeat(1024 * 1024 + 4097))).statusCode, 413)
  t.equal((await get('/add-checkpoint')).statusCode, 404)
  t.equal((await get('/')).statusCode, 404)
  t.equal((await get(`/${'0'.repeat(64)}/checkpoint`)).statusCode, 404)
  t.equal((await get(`/${originHash(log.origin).toUpperCase()}/checkpoint`)).statusCode, 404)
  t.equal((await get('/%/checkpoint')).statusCode, 400)
  t.same(failures, [])
})

await t.test('a state that cannot be written lets no cosignature out', async (t) => {
  const { add, state, failures, get } = await served(t)
  await state.close()
  const answer = await add(log.submission(tree, 0, 10))
  t.equal(answer.statusCode, 500)
  t.notMatch(answer.body, '\u2014')
  t.match(failures, [{ code: 'STORE_FAILED' }])
  t.equal((await get(`/${originHash(log.origin)}/checkpoint`)).statusCode, 404)
})

await t.test('a state of another key, and a key with another use, are refused', async (t) => {
  const { add, state, config, cosigner } = await served(t)
  await add(log.submission(tree, 0, 10))
  const other = new ExampleLog(9)
  const options = { logs: config.logs, state, wallMs: () => 0, onAnswer: () => undefined }
  const elsewhere = { name: cosigner.name, signer: await readKeyFile(at('w', 'cosigner.key.pem')) }
  t.throws(() => new WitnessService({ ...options, cosigner: elsewhere }), {
    code: 'WITNESS_STATE_LOST',
  })
  const own = makeCosignerKey(cosigner.name, cosigner.signer)
  const shared = { origin: 'o', keys: [{ ...other.key, publicKey: own.publicKey }] }
  t.throws(() => new WitnessService({ ...options, cosigner, logs: new Map([['o', shared]]) }), {
    code: 'INPUT_INVALID',
  })
  const [[, note] = ['', '']] = [...state.notes()]
  await state.replace('example.com/moved', note)
  t.throws(() => new WitnessService({ ...options, cosigner }), { code: 'WITNESS_STATE_LOST' })
})
