/**
 * An ssh-agent with one simulated security key. It follows OpenSSH's `PROTOCOL.u2f` and shares no format code with the
 * product, so real OpenSSH can check its signatures.
 */
import { createHash, generateKeyPairSync, sign } from 'node:crypto'
import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import path from 'node:path'
import type { Test } from 'tap'
import { SshReader, sshString, uint32 } from '../../../../src/core/signing/ssh/encoding.js'

export const securityKeyTypes = [
  'sk-ssh-ed25519@openssh.com',
  'sk-ecdsa-sha2-nistp256@openssh.com',
] as const

export interface SecurityKeyAgent {
  readonly socket: string
  readonly publicKeyFile: string
  /** The counter of the last signature, which is the number of touches so far. */
  counter: number
  /** The flags of the next signatures. */
  flags: number
}

const strings = (...parts: readonly (string | Uint8Array)[]): Buffer =>
  Buffer.concat(parts.map((part) => sshString(Buffer.from(part))))
const sha256 = (bytes: string | Uint8Array): Buffer => createHash('sha256').update(bytes).digest()

export async function startSecurityKeyAgent(
  t: Test,
  type: (typeof securityKeyTypes)[number],
  application = 'ssh:',
): Promise<SecurityKeyAgent> {
  const isEcdsa = type.includes('ecdsa')
  const { publicKey, privateKey } = isEcdsa
    ? generateKeyPairSync('ec', { namedCurve: 'P-256' })
    : generateKeyPairSync('ed25519')
  const spki = publicKey.export({ type: 'spki', format: 'der' })
  const point = isEcdsa ? ['nistp256', spki.subarray(-65)] : [spki.subarray(-32)]
  const blob = strings(type, ...point, application)
  // A socket's path is limited to about 100 bytes.
  const folder = await mkdtemp(path.join(tmpdir(), 'countersign-sk-'))
  const socket = path.join(folder, 'agent')
  const publicKeyFile = path.join(folder, 'key.pub')
  await writeFile(publicKeyFile, `${type} ${blob.toString('base64')} token\n`)
  const agent = { socket, publicKeyFile, counter: 0, flags: 0x01 }

  function answerTo(request: SshReader): Buffer {
    const [number] = request.bytes(1)
    if (number === 11) return Buffer.concat([Buffer.of(12), uint32(1), strings(blob, 'token')])
    if (number !== 13 || !request.string().equals(blob)) return Buffer.of(5)
    const trailer = Buffer.concat([Buffer.of(agent.flags), uint32(++agent.counter)])
    const signed = Buffer.concat([sha256(application), trailer, sha256(request.string())])
    const raw = sign(isEcdsa ? 'sha256' : null, signed, privateKey)
    // DER and SSH encode the bytes of an integer in the same way.
    const sAt = 4 + raw[3]!
    const signature = isEcdsa ? strings(raw.subarray(4, sAt), raw.subarray(sAt + 2)) : raw
    return Buffer.concat([
      Buffer.of(14),
      sshString(Buffer.concat([strings(type, signature), trailer])),
    ])
  }

  const server = createServer((connection) => {
    let received = Buffer.alloc(0)
    connection.on('error', () => undefined)
    connection.on('data', (chunk: Buffer) => {
      received = Buffer.concat([received, chunk])
      if (received.length < 4 || received.length < 4 + received.readUInt32BE()) return
      connection.write(sshString(answerTo(new SshReader(received.subarray(4)))))
      received = Buffer.alloc(0)
    })
  })
  await once(server.listen(socket), 'listening')
  t.teardown(async () => {
    server.close()
    await rm(folder, { recursive: true, force: true })
  })
  return agent
}
