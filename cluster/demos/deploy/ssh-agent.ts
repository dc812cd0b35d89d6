/** A private ssh-agent for the demo, with its socket in the demo's folder. */
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { rm } from 'node:fs/promises'
import path from 'node:path'
import { promisify } from 'node:util'

const execute = promisify(execFile)

export interface SshAgent {
  readonly socket: string
  /** Creates an Ed25519 key with this comment. Afterwards only the agent has it. */
  addKey(comment: string): Promise<void>
  stop(): Promise<void>
}

/** Throws, with installation advice, if OpenSSH is missing. */
export async function findOpenSsh(): Promise<void> {
  await execute('ssh', ['-V']).catch(() => {
    throw new Error('OpenSSH was not found. Install it, e.g. `apt-get install openssh-client`.')
  })
}

export async function startSshAgent(folder: string): Promise<SshAgent> {
  const socket = path.join(folder, 'agent')
  const env = { PATH: process.env['PATH'], HOME: folder, SSH_AUTH_SOCK: socket }
  const agent = spawn('ssh-agent', ['-D', '-a', socket], {
    env,
    stdio: ['ignore', 'pipe', 'ignore'],
  })
  const ended = once(agent, 'exit')
  // The agent prints its variables once it is listening.
  const listens = await Promise.race([once(agent.stdout, 'data'), ended.then(() => null)])
  if (listens === null) throw new Error(`ssh-agent cannot listen at ${socket}.`)
  return {
    socket,
    async addKey(comment) {
      const file = path.join(folder, 'id_ed25519')
      const how = ['-q', '-t', 'ed25519', '-N', '', '-C', comment, '-f', file]
      await execute('ssh-keygen', how, { env })
      await execute('ssh-add', [file], { env })
      await Promise.all([rm(file), rm(`${file}.pub`)])
    },
    async stop() {
      agent.kill()
      await ended
    },
  }
}
