/**
 * Signs through an ssh-agent (draft-ietf-sshm-ssh-agent). With an Ed25519 key the agent signs exactly the given bytes,
 * so the result is an ordinary signature. It cannot be used for an SSH login: SSH messages start with a length, and
 * ours start with `DSSEv1`, which as a length is a gigabyte. For security keys, see security-key.ts.
 */
import { connect } from 'node:net'
import { CountersignError } from '../../../base/errors.js'
import { whyAssertionMisfits } from '../assertion.js'
import { toBase64 } from '../base64.js'
import type { AsyncSigner } from '../async-signer.js'
import { decodePersonKey } from '../person-key.js'
import { shortenIfLong, verifyStrict } from '../verify.js'
import { decodeSsh, sshString, uint32, type SshReader } from './encoding.js'
import { fingerprintOf, spkiOfSshKey, sshKeyOf, type SshKey } from './public-key.js'
import { assertionOf, securityKeyOf } from './security-key.js'

const numbers = { requestIdentities: 11, identities: 12, requestSignature: 13, signature: 14 }

/** OpenSSH's own limit. */
const messageBytesMax = 256 * 1024
/** An agent that does not prompt answers within milliseconds, or within a round trip if it is forwarded. */
const slowAfterMs = 700
/** Time to find a key and touch it, or to unlock a password manager. */
const answerMsMax = 120_000

export interface AgentOptions {
  /** As in `SSH_AUTH_SOCK`, or a named pipe on Windows. */
  readonly socket: string
  /** Called when the agent takes so long that it is probably waiting for its owner. */
  readonly onSlow?: () => void
  readonly timeoutMs?: number
}

/** Lists all of the agent's keys, including unsupported types. Throws SSH_AGENT. */
export async function listAgentKeys(agent: AgentOptions): Promise<readonly SshKey[]> {
  const answer = await exchange(agent, Buffer.from([numbers.requestIdentities]))
  const keys = decodeAnswer(answer, numbers.identities, (reader) => {
    const found: SshKey[] = []
    for (let left = reader.uint32(); left > 0; left--) {
      found.push(sshKeyOf(reader.string(), reader.text()))
    }
    return found
  })
  if (keys !== null) return keys
  throw failure('The ssh-agent did not list its keys.', 'Check it with `ssh-add -l`.')
}

/** Returns null for an unsupported key type. `sign` rejects with SSH_AGENT. */
export function agentSigner(agent: AgentOptions, key: SshKey): AsyncSigner | null {
  const securityKey = securityKeyOf(key)
  const described = securityKey ?? { publicKey: toBase64(spkiOfSshKey(key) ?? new Uint8Array()) }
  const decoded = decodePersonKey(described)
  if (decoded.kind === 'refused') return null
  const { keyId, publicKey } = decoded
  return {
    keyId,
    publicKeySpki: new Uint8Array(Buffer.from(described.publicKey, 'base64')),
    mayAskOwner: true,
    ...(securityKey && { description: securityKey }),
    async sign(message) {
      const blob = await signatureBlob(agent, key, shortenIfLong(message))
      const signature = decodeSsh(blob, (reader) => {
        if (reader.text() !== key.type) return null
        return securityKey
          ? assertionOf(securityKey, reader.rest())
          : new Uint8Array(reader.string())
      })
      // Verify here. Otherwise the nodes would reject a bad signature, and the error would not point to the agent.
      if (signature !== null && verifyStrict(publicKey, message, signature)) return signature
      const misfit = signature && whyAssertionMisfits(publicKey, signature)
      if (misfit !== null) {
        throw failure(
          `The signature of ${fingerprintOf(key)} does not count here: ${misfit}.`,
          'Create a key on a hardware token with `ssh-keygen -t ed25519-sk`, without `-O no-touch-required`.',
        )
      }
      throw failure(
        `The ssh-agent made an invalid signature with ${fingerprintOf(key)}.`,
        'Test the agent with `ssh-add -T FILE.pub`. It may sign logins only.',
      )
    },
  }
}

async function signatureBlob(
  agent: AgentOptions,
  key: SshKey,
  message: Uint8Array,
): Promise<Uint8Array> {
  const parts = [sshString(key.certificate ?? key.blob), sshString(message), uint32(0)]
  const request = Buffer.concat([Buffer.from([numbers.requestSignature]), ...parts])
  const answer = await exchange(agent, request)
  const blob = decodeAnswer(answer, numbers.signature, (reader) => reader.string())
  if (blob !== null) return blob
  // The protocol has a single failure message for all causes.
  throw failure(
    `The ssh-agent refused to sign with ${fingerprintOf(key)}.`,
    `Run the command again, and confirm or touch when asked. If nothing asks, the agent is locked, cannot show its question, or keeps this key for logins only. A smart card may refuse a message of ${message.length} bytes as too long.`,
  )
}

function decodeAnswer<T>(answer: Buffer, number: number, read: (reader: SshReader) => T): T | null {
  return answer[0] === number ? decodeSsh(answer.subarray(1), read) : null
}

/** Uses one connection per request, so that none stays open while a person reads. */
function exchange(agent: AgentOptions, request: Buffer): Promise<Buffer> {
  const { socket: path, onSlow, timeoutMs = answerMsMax } = agent
  const socket = connect({ path })
  const slow = setTimeout(() => onSlow?.(), slowAfterMs)
  const answered = new Promise<Buffer>((resolve, reject) => {
    const fail = (what: string, next: string): void => {
      reject(failure(`The ssh-agent at ${path} ${what}.`, next))
    }
    const check = path.includes('pipe\\openssh-')
      ? 'Start the Windows service "OpenSSH Authentication Agent", or the agent of your password manager.'
      : 'Check SSH_AUTH_SOCK with `ssh-add -l`.'
    let received = Buffer.alloc(0)
    socket.on('data', (chunk: Buffer) => {
      received = Buffer.concat([received, chunk])
      if (received.length < 4) return
      const length = received.readUInt32BE()
      if (length > messageBytesMax) fail('does not speak the agent protocol', check)
      else if (received.length >= 4 + length) resolve(received.subarray(4, 4 + length))
    })
    socket.on('error', ({ code = 'no cause given' }: NodeJS.ErrnoException) => {
      fail(`cannot be reached (${code})`, check)
    })
    socket.on('close', () => {
      fail('hung up without an answer', check)
    })
    socket.setTimeout(timeoutMs, () => {
      fail('did not answer in time', 'Run the command again, and confirm or touch when asked.')
    })
    socket.write(sshString(request))
  })
  return answered.finally(() => {
    clearTimeout(slow)
    socket.destroy()
  })
}

function failure(message: string, next: string): CountersignError {
  return new CountersignError('SSH_AGENT', message, { details: { next } })
}
