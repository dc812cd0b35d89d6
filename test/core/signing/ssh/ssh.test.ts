// @integration
/** Keys that OpenSSH has made, in its files and in its agent. */
import { once } from 'node:events'
import { readFile, writeFile } from 'node:fs/promises'
import { createServer, type Socket } from 'node:net'
import t, { type Test } from 'tap'
import { rawPublicKey, toBase64, verifyStrict } from '../../../../src/core/signing/index.js'
import { needsPassphrase, readKeyFile } from '../../../../src/core/signing/key-file.js'
import { sshString } from '../../../../src/core/signing/ssh/encoding.js'
import {
  agentSigner,
  fingerprintOf,
  listAgentKeys,
  readPublicKeyLine,
  type SshKey,
} from '../../../../src/core/signing/ssh/index.js'
import { spkiOfSshKey } from '../../../../src/core/signing/ssh/public-key.js'
import { startAgent, withoutOpenSsh } from './ssh-agent.js'

const message = Buffer.from('DSSEv1 4 type 4 body')

async function publicHalf(file: string): Promise<SshKey> {
  const key = readPublicKeyLine(await readFile(`${file}.pub`, 'utf8'))
  if (key === null) throw new Error(`${file}.pub holds no key`)
  return key
}

await t.test('a file gives the key of its .pub, under each cipher', withoutOpenSsh, async (t) => {
  const { keygen } = await startAgent(t)
  const plain = await keygen('plain')
  t.same((await readKeyFile(plain)).publicKeySpki, spkiOfSshKey(await publicHalf(plain)))
  t.notOk(needsPassphrase(await readFile(plain, 'utf8')))
  const modes = ['aes128-ctr', 'aes192-ctr', 'aes256-ctr', 'aes256-cbc']
  for (const cipher of [...modes, 'aes128-gcm@openssh.com', 'aes256-gcm@openssh.com']) {
    const passphrase = 'größer als 5'
    const file = await keygen(cipher, '-N', passphrase, '-Z', cipher)
    const signer = await readKeyFile(file, { passphrase })
    t.same(signer.publicKeySpki, spkiOfSshKey(await publicHalf(file)), cipher)
    t.ok(needsPassphrase(await readFile(file, 'utf8')))
    await t.rejects(readKeyFile(file), /needs its passphrase/)
    await t.rejects(readKeyFile(file, { passphrase: 'another' }), /passphrase is wrong/)
  }
})

await t.test('a file that cannot be used says why', withoutOpenSsh, async (t) => {
  const { keygen } = await startAgent(t)
  await t.rejects(readKeyFile(await keygen('p256', '-t', 'ecdsa')), /"ecdsa.*not Ed25519/)
  const chacha = await keygen('chacha', '-N', 'secret', '-Z', 'chacha20-poly1305@openssh.com')
  await t.rejects(readKeyFile(chacha, { passphrase: 'secret' }), /load it with `ssh-add`/)
  const file = await keygen('cut')
  const [head = '', ...lines] = (await readFile(file, 'utf8')).trim().split('\n')
  const foot = lines.pop() ?? ''
  const bytes = Buffer.from(lines.join(''), 'base64')
  for (let length = 0; length < bytes.length; length += 7) {
    await writeFile(file, [head, bytes.subarray(0, length).toString('base64'), foot].join('\n'))
    await t.rejects(readKeyFile(file), { code: 'KEY_FILE', message: /damaged/ })
  }
  const seedAt = bytes.lastIndexOf((await publicHalf(file)).blob.subarray(-32)) - 32
  bytes.writeUInt8(bytes.readUInt8(seedAt) ^ 1, seedAt)
  await writeFile(file, [head, bytes.toString('base64'), foot].join('\n'))
  await t.rejects(readKeyFile(file), /damaged/, 'a changed secret is not read as another key')
})

await t.test('a public key may be in PEM, and is not a comment', withoutOpenSsh, async (t) => {
  const { keygen } = await startAgent(t)
  const key = await publicHalf(await keygen('new'))
  const old = await publicHalf(await keygen('old'))
  const lineOf = ({ type, blob }: SshKey): string => `${type} ${toBase64(blob)}\n`
  const pem = `-----BEGIN PUBLIC KEY-----\r\n${toBase64(spkiOfSshKey(key)!)}\r\n-----END PUBLIC KEY-----`
  for (const text of [pem, ` # ${lineOf(old)}${lineOf(key)}`]) {
    t.equal(lineOf(readPublicKeyLine(text)!), lineOf(key))
  }
  t.equal(readPublicKeyLine(`#${lineOf(old)}`), null)
})

await t.test('the agent makes the signature that the file makes', withoutOpenSsh, async (t) => {
  const { keygen, add, socket } = await startAgent(t)
  const file = await keygen('ada')
  const other = await keygen('p256', '-t', 'ecdsa')
  await add(file, other)
  const keys = await listAgentKeys({ socket })
  const listed = (await add('-l')).trim().split('\n')
  t.same(
    keys.map((key) => [fingerprintOf(key), key.comment]),
    listed.map((line) => line.split(' ').slice(1, 3)),
  )
  const [signer, unusable] = keys.map((key) => agentSigner({ socket }, key))
  const fromFile = await readKeyFile(file)
  t.equal(unusable, null)
  t.equal(signer?.keyId, fromFile.keyId)
  const signature = (await signer?.sign(message)) ?? new Uint8Array(0)
  t.same(signature, fromFile.sign(message))
  t.ok(verifyStrict(rawPublicKey(fromFile.publicKeySpki) ?? signature, message, signature))
})

await t.test('a message that no agent takes is signed by its hash', withoutOpenSsh, async (t) => {
  const { keygen, add, socket } = await startAgent(t)
  const file = await keygen('ada')
  await add(file)
  const signer = agentSigner({ socket }, await publicHalf(file))!
  const long = new Uint8Array(700_000)
  const key = rawPublicKey(signer.publicKeySpki)!
  const signature = await signer.sign(long)
  t.ok(verifyStrict(key, long, signature))
  t.notOk(verifyStrict(key, long.with(699_999, 1), signature))
})

await t.test('an agent that asks is waited for, and may refuse', withoutOpenSsh, async (t) => {
  const { keygen, add, socket, owner } = await startAgent(t)
  const file = await keygen('ada')
  await add('-c', file)
  // The owner confirms only after having been told to.
  await owner(`until [ -e '${file}.told' ]; do sleep 0.05; done`)
  const onSlow = (): void => void writeFile(`${file}.told`, '')
  const signer = agentSigner({ socket, onSlow }, await publicHalf(file))
  t.equal((await signer?.sign(message))?.length, 64)
  await owner('exit 1')
  await t.rejects(async () => signer?.sign(message), { code: 'SSH_AGENT', message: /refused/ })
})

async function serving(t: Test, path: string, answer: (socket: Socket) => void): Promise<void> {
  const server = createServer((socket) => socket.once('data', () => answer(socket))).listen(path)
  t.teardown(() => server.close())
  await once(server, 'listening')
}

await t.test('what is no proper agent gets a sentence', withoutOpenSsh, async (t) => {
  const file = await (await startAgent(t)).keygen('ada')
  const key = await publicHalf(file)
  const zeros = Buffer.concat([sshString(Buffer.from(key.type)), sshString(Buffer.alloc(64))])
  const wrong = sshString(Buffer.concat([Buffer.from([14]), sshString(zeros)]))
  const cases: readonly (readonly [RegExp, ((socket: Socket) => void)?, number?])[] = [
    [/cannot be reached \(ENOENT\)/],
    [/hung up/, (socket) => socket.end()],
    [/does not speak the agent protocol/, (socket) => socket.end('HTTP/1.1 400 Bad Request')],
    [/invalid signature/, (socket) => socket.end(wrong)],
    [/did not answer in time/, () => undefined, 20],
  ]
  for (const [at, [said, answer, timeoutMs]] of cases.entries()) {
    const socket = `${file}.${at}`
    if (answer !== undefined) await serving(t, socket, answer)
    const signer = agentSigner({ socket, ...(timeoutMs !== undefined && { timeoutMs }) }, key)
    await t.rejects(async () => signer?.sign(message), { code: 'SSH_AGENT', message: said })
  }
})
