/** A temporary cluster of three Vault servers with Raft, TLS and an audit file. docs/internals/performance.md gives the reasons. */
import { spawnSync } from 'node:child_process'
import { mkdtemp, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { loopbackHosts } from '../../../cluster/testing/harness/loopback.js'
import {
  authorityPem,
  issueServerCertificate,
  makeAuthority,
} from '../../../src/tasks/provisioning/index.js'
import { PeerProcess, removeCluster, type PeerCluster } from './peer-process.js'
import { VaultApi } from './vault-api.js'

/** Vault inherits nothing but PATH: the user's VAULT_ADDR or VAULT_TOKEN would override the configuration. */
export const vaultEnvironment: NodeJS.ProcessEnv = {
  PATH: process.env['PATH'],
  // Without this, a keyring library inside Vault looks for the desktop's session bus.
  DBUS_SESSION_BUS_ADDRESS: '/dev/null',
  // A database driver inside Vault must not ask the metadata addresses of clouds where it runs.
  SNOWFLAKE_DISABLE_PLATFORM_DETECTION: 'true',
}

/** Returns the installed version. If there is none, the error says what to install. */
export function vaultVersion(): string {
  const asked = spawnSync('vault', ['version'], { encoding: 'utf8', env: vaultEnvironment })
  const version = /^Vault v([^\s,]+)/.exec(asked.stdout)?.[1]
  if (version !== undefined) return version
  throw new Error("Vault is not installed. Put `vault` on the PATH, for example conda-forge's.")
}

export async function startVault(): Promise<VaultCluster> {
  const version = vaultVersion()
  const folder = await mkdtemp(path.join(tmpdir(), 'countersign-bench-vault-'))
  const hosts = loopbackHosts(3)
  const authority = await makeAuthority('bench', { wallMs: Date.now() })
  const { certificate: ca } = await authorityPem(authority)
  const { certificate, privateKey } = await issueServerCertificate(authority, hosts)
  await writeFile(path.join(folder, 'ca.pem'), ca)
  await writeFile(path.join(folder, 'server.pem'), certificate)
  await writeFile(path.join(folder, 'server.key'), privateKey)
  const members = await Promise.all(
    hosts.map((host, at) => configure(folder, `vault-${at + 1}`, host)),
  )
  const cluster = new VaultCluster(version, folder, members, ca)
  try {
    await cluster.initialise()
  } catch (thrown) {
    await cluster.remove()
    throw thrown
  }
  return cluster
}

async function configure(folder: string, id: string, host: string): Promise<PeerProcess> {
  const address = `${host}:8200`
  const directory = path.join(folder, id)
  const file = path.join(folder, `${id}.hcl`)
  // Vault's manual recommends the multiplier 1 for production. Its default of 5 makes Raft wait five times as long.
  const text = `api_addr = "https://${address}"
cluster_addr = "https://${host}:8201"
disable_mlock = true
log_level = "warn"
storage "raft" {
  path = ${JSON.stringify(directory)}
  node_id = "${id}"
  performance_multiplier = 1
}
listener "tcp" {
  address = "${address}"
  cluster_address = "${host}:8201"
  tls_cert_file = "../server.pem"
  tls_key_file = "../server.key"
}
`
  await writeFile(file, text)
  const parameters = ['server', `-config=${file}`]
  return new PeerProcess({
    id,
    address,
    directory,
    program: 'vault',
    parameters,
    environment: vaultEnvironment,
  })
}

interface Leadership {
  readonly leader_address: string
  readonly raft_applied_index: number
}

export class VaultCluster implements PeerCluster {
  readonly version: string
  /** The folder of all files, among them `ca.pem`. */
  readonly folder: string
  readonly members: readonly PeerProcess[]
  readonly #ca: string
  readonly #api: VaultApi
  #unsealKey = ''
  #token = ''

  constructor(version: string, folder: string, members: readonly PeerProcess[], ca: string) {
    this.version = version
    this.folder = folder
    this.members = members
    this.#ca = ca
    this.#api = new VaultApi(ca)
  }

  /** A token that may only read and write secrets, as a service's would. */
  get token(): string {
    return this.#token
  }

  /** Writes the secret if there is a body (see {@link secretBody}), and reads it otherwise. */
  secret({ address }: PeerProcess, name: string, body?: string): Promise<unknown> {
    const request = { path: `secret/data/${name}`, token: this.#token }
    return this.#api.call(address, body === undefined ? request : { ...request, body })
  }

  member(id: string): PeerProcess {
    const member = this.members.find((each) => each.id === id)
    if (member === undefined) throw new Error(`Vault has no member ${id}`)
    return member
  }

  /** Waits for the active node, which is the only one that serves. All members must be running. */
  async active(): Promise<PeerProcess> {
    let active = this.member('vault-1')
    await active.waitUntil('in a cluster with an active node', async () => {
      active = await Promise.any(this.members.map((member) => this.#checkActive(member)))
      return true
    })
    return active
  }

  /** A server starts sealed. This enters the key as soon as the server listens. */
  unseal(member: PeerProcess): Promise<void> {
    return member.waitUntil('unsealed', async () => {
      await this.#post(member, 'sys/unseal', { key: this.#unsealKey })
      return true
    })
  }

  /** Resolves when the member knows the active node, and has applied as much as that node. */
  caughtUp(member: PeerProcess): Promise<void> {
    return member.waitUntil('up to date', async () => {
      const leader = await this.#get<Leadership>(await this.active(), 'sys/leader')
      const own = await this.#get<Leadership>(member, 'sys/leader')
      return (
        own.leader_address === leader.leader_address &&
        own.raft_applied_index >= leader.raft_applied_index
      )
    })
  }

  async initialise(): Promise<void> {
    for (const member of this.members) member.start()
    for (const member of this.members) {
      await member.waitUntil('listening', () => this.#get(member, 'sys/init').then(() => true))
    }
    const first = this.member('vault-1')
    const made = await this.#post<{ keys: [string]; root_token: string }>(first, 'sys/init', {
      secret_shares: 1,
      secret_threshold: 1,
    })
    this.#unsealKey = made.keys[0]
    this.#token = made.root_token
    await this.unseal(first)
    await this.#joinOthers(await this.active())
    await this.#enableSecrets(await this.active())
  }

  async remove(): Promise<void> {
    await this.#api.close()
    await removeCluster(this.members, this.folder)
  }

  async #joinOthers(active: PeerProcess): Promise<void> {
    for (const member of this.members.filter((each) => each !== active)) {
      await this.#post(member, 'sys/storage/raft/join', {
        leader_api_addr: `https://${active.address}`,
        leader_ca_cert: this.#ca,
      })
      await this.unseal(member)
    }
    // A new node gets its vote only after ten seconds or more. Until then, a write would wait for one disk only.
    await active.waitUntil('one of three voters', async () => {
      const { data } = await this.#get<{ data: { config: { servers: { voter: boolean }[] } } }>(
        await this.active(),
        'sys/storage/raft/configuration',
      )
      return data.config.servers.filter(({ voter }) => voter).length === this.members.length
    })
  }

  async #enableSecrets(active: PeerProcess): Promise<void> {
    // The path is relative to each server's data directory.
    await this.#post(active, 'sys/audit/file', {
      type: 'file',
      options: { file_path: 'audit.log' },
    })
    await this.#post(active, 'sys/mounts/secret', { type: 'kv', options: { version: '2' } })
    await this.#post(active, 'sys/policies/acl/bench', {
      policy: 'path "secret/data/*" { capabilities = ["create", "update", "read"] }',
    })
    const { auth } = await this.#post<{ auth: { client_token: string } }>(
      active,
      'auth/token/create',
      { policies: ['bench'] },
    )
    this.#token = auth.client_token
    // A new store refuses requests for a moment.
    await active.waitUntil('storing secrets', () =>
      this.secret(active, 'first', secretBody({ value: '' })).then(() => true),
    )
  }

  /** Only the active node answers a health check with a status of success. */
  async #checkActive(member: PeerProcess): Promise<PeerProcess> {
    await this.#get(member, 'sys/health')
    return member
  }

  #get<Answer>({ address }: PeerProcess, path: string): Promise<Answer> {
    return this.#api.call(address, { path, token: this.#token })
  }

  #post<Answer>({ address }: PeerProcess, path: string, body: object): Promise<Answer> {
    return this.#api.call(address, { path, token: this.#token, body: JSON.stringify(body) })
  }
}

export const secretBody = (data: Readonly<Record<string, string>>): string =>
  JSON.stringify({ data })
