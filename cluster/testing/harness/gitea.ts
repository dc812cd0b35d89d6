/** A temporary Gitea with SQLite on a loopback address. It calls no other host, and runs no jobs. */
import { execFile, spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import os from 'node:os'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { promisify } from 'node:util'
import { CountersignError } from '../../../src/base/errors.js'
import { loopbackHosts } from './loopback.js'
import { localHost, reservePort } from './ports.js'

const pollMs = 100
/** Characters of the output that are kept for the error message if Gitea exits. */
const tailLength = 4000

export interface Gitea {
  readonly url: string
  /** Adds an account, and returns a token with these scopes. */
  addUser(name: string, scopes: readonly string[], password?: string): Promise<string>
  call(token: string, method: string, route: string, body?: object): Promise<GiteaAnswer>
  stop(): Promise<void>
}

export interface GiteaAnswer {
  readonly status: number
  readonly json: unknown
}

/** Looks in $GITEA_BIN if that is set, else on the PATH. */
export function installedGitea(): string | undefined {
  const { GITEA_BIN: own = '', PATH: all = '' } = process.env
  const folders = own === '' ? all.split(path.delimiter) : [own]
  return folders.map((folder) => path.resolve(folder, 'gitea')).find(existsSync)
}

/** Throws CONFIG_INVALID with installation advice. */
function findGitea(): string {
  const { GITEA_BIN: own = '' } = process.env
  const found = installedGitea()
  if (found !== undefined) return found
  throw new CountersignError(
    'CONFIG_INVALID',
    `gitea was not found ${own === '' ? 'on the PATH' : `in ${own}`}. Install it with ` +
      '`micromamba create -y -p /tmp/gitea -c conda-forge gitea`, and set GITEA_BIN=/tmp/gitea/bin.',
  )
}

/** With `isProvider`, it offers OpenID Connect, at the one address where an issuer may have plain HTTP. */
export async function startGitea({ isProvider = false } = {}): Promise<Gitea> {
  const program = findGitea()
  const directory = await mkdtemp(path.join(os.tmpdir(), 'countersign-gitea-'))
  const [host = ''] = isProvider ? [localHost] : loopbackHosts(1)
  const port = isProvider ? await reservePort() : 3000
  const url = `http://${host}:${port}`
  const config = path.join(directory, 'app.ini')
  await writeFile(config, configOf(directory, host, port, isProvider))
  const common = ['--config', config, '--work-path', directory]
  const env = { PATH: process.env['PATH'], HOME: directory, USER: os.userInfo().username }
  const child = spawn(program, [...common, 'web'], { env, stdio: ['ignore', 'pipe', 'pipe'] })
  let output = ''
  for (const stream of [child.stdout, child.stderr]) {
    stream.on('data', (chunk) => (output = (output + String(chunk)).slice(-tailLength)))
  }
  // The server must not outlive this process.
  const end = () => child.kill('SIGKILL')
  process.once('exit', end)
  const exited = once(child, 'exit')

  const gitea: Gitea = {
    url,
    async addUser(name, scopes, given = randomBytes(16).toString('hex')) {
      const create = ['admin', 'user', 'create', '--username', name]
      const account = ['--email', `${name}@example.com`, '--must-change-password=false']
      const password = ['--password', given]
      const token = ['--access-token', '--access-token-scopes', scopes.join(',')]
      const parameters = [...common, ...create, ...account, ...password, ...token]
      const { stdout } = await promisify(execFile)(program, parameters, { env })
      const [made] = /\b[0-9a-f]{40}\b/.exec(stdout) ?? []
      if (made === undefined) throw new Error(`Gitea made no token: ${stdout}`)
      return made
    },
    async call(token, method, route, body) {
      const response = await fetch(`${url}/api/v1${route}`, {
        method,
        headers: { authorization: `token ${token}`, 'content-type': 'application/json' },
        ...(body !== undefined && { body: JSON.stringify(body) }),
      })
      const text = await response.text()
      const isJson = text !== '' && (response.headers.get('content-type') ?? '').includes('json')
      return { status: response.status, json: isJson ? (JSON.parse(text) as unknown) : text }
    },
    async stop() {
      process.off('exit', end)
      end()
      await exited
      // A git process that Gitea started may still be writing.
      await rm(directory, { recursive: true, force: true, maxRetries: 10 })
    },
  }
  while (!(await answers(url))) {
    if (child.exitCode !== null || child.signalCode !== null) {
      await gitea.stop()
      throw new Error(`Gitea has exited:\n${output}`)
    }
    await delay(pollMs)
  }
  return gitea
}

async function answers(url: string): Promise<boolean> {
  const response = await fetch(`${url}/api/v1/version`).catch(() => undefined)
  await response?.body?.cancel()
  return response?.ok === true
}

function configOf(directory: string, host: string, port: number, isProvider: boolean): string {
  return `RUN_MODE = prod
RUN_USER = ${os.userInfo().username}
; Containers of CI often have no other account.
I_AM_BEING_UNSAFE_RUNNING_AS_ROOT = true
[server]
HTTP_ADDR = ${host}
HTTP_PORT = ${port}
ROOT_URL = http://${host}:${port}/
LOCAL_ROOT_URL = http://${host}:${port}/
DISABLE_SSH = true
OFFLINE_MODE = true
[database]
DB_TYPE = sqlite3
PATH = ${directory}/gitea.db
SQLITE_TIMEOUT = 60000
SQLITE_JOURNAL_MODE = WAL
[security]
INSTALL_LOCK = true
[oauth2]
ENABLED = ${String(isProvider)}
[actions]
ENABLED = false
[cron.update_checker]
ENABLED = false
[indexer]
ISSUE_INDEXER_TYPE = db
[queue]
TYPE = channel
[log]
LEVEL = Warn
`
}
