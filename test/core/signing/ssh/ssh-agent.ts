/** Real OpenSSH for a test: keys from ssh-keygen, and a private agent on its own socket. */
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { promisify } from 'node:util'
import type { Test } from 'tap'

const execute = promisify(execFile)

export const withoutOpenSsh = await execute('ssh', ['-V']).then(
  () => ({}),
  () => ({ skip: 'OpenSSH is not installed' }),
)

export interface TestAgent {
  readonly socket: string
  /** Generates a key with `name` as its comment, and returns the path of the private key. */
  readonly keygen: (name: string, ...options: readonly string[]) => Promise<string>
  readonly add: (...parameters: readonly string[]) => Promise<string>
  /** Sets the shell script that answers the agent's confirmation prompt for a key added with `-c`. */
  readonly owner: (script: string) => Promise<void>
}

export async function startAgent(t: Test): Promise<TestAgent> {
  // A socket's path is limited to about 100 bytes, which a test's own folder may exceed.
  const folder = await mkdtemp(path.join(tmpdir(), 'countersign-ssh-'))
  const socket = path.join(folder, 'agent')
  const askpass = path.join(folder, 'askpass')
  const env = { PATH: process.env['PATH'], HOME: folder, SSH_AUTH_SOCK: socket }
  const agent = spawn('ssh-agent', ['-D', '-a', socket], {
    env: { ...env, SSH_ASKPASS: askpass, SSH_ASKPASS_REQUIRE: 'force', DISPLAY: 'none' },
    stdio: ['ignore', 'pipe', 'ignore'],
  })
  t.teardown(async () => {
    agent.kill()
    await rm(folder, { recursive: true })
  })
  await once(agent.stdout, 'data')
  return {
    socket,
    async keygen(name, ...options) {
      const file = path.join(folder, name)
      const usual = ['-q', '-t', 'ed25519', '-N', '', '-a', '2', '-C', name, '-f', file]
      await execute('ssh-keygen', [...usual, ...options], { env })
      return file
    },
    add: async (...parameters) => (await execute('ssh-add', parameters, { env })).stdout,
    owner: (script) => writeFile(askpass, `#!/bin/sh\n${script}\n`, { mode: 0o700 }),
  }
}
