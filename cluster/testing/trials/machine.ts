/**
 * Stands in for the machine of a service, with its own addresses, host names, certificates and logs, and the web servers
 * that it calls. bubblewrap lays those files over the real ones, so nothing is installed and no name server is asked.
 * This is no isolation: the product sets up its sandbox inside.
 */
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { realpathSync } from 'node:fs'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { createServer, type Server } from 'node:http'
import path from 'node:path'
import { promisify } from 'node:util'
import { loopbackHosts } from '../harness/loopback.js'
import { withoutOwnClusters } from '../harness/program.js'
import { Supervised } from '../outages/debian/supervised.js'
import { backendAddress, ownAddress } from './cases.js'
import { backendName, logFolder, tlsFolder } from './production.js'
import { searchPath } from './programs.js'

const backendPorts = [9100, 9101, 9102]
const asNobody = ['--unshare-user', '--uid', '65534', '--gid', '65534']

/** A service under systemd inherits little. */
const variables = { ...withoutOwnClusters, PATH: searchPath, LANG: 'C.UTF-8' }

const makeCertificate = `cd ${tlsFolder} && umask 077 &&
  openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=shop -keyout shop.key -out shop.crt &&
  cat shop.crt shop.key >shop.pem`

export class Machine {
  /** Commands run here. */
  readonly folder: string
  readonly #root: string
  readonly #user: readonly string[]
  readonly #address = loopbackHosts(1).join()
  readonly #backend = loopbackHosts(1).join()
  readonly #servers: Server[] = []
  readonly #processes: Supervised[] = []

  constructor(root: string, startsAsRoot: boolean) {
    this.#root = root
    this.folder = path.join(root, 'service')
    this.#user = process.getuid?.() === 0 && !startsAsRoot ? asNobody : []
  }

  async boot(): Promise<void> {
    await mkdir(this.folder, { recursive: true })
    await mkdir(this.#at('tls'), { mode: 0o700 })
    await mkdir(this.#at('logs'))
    await writeFile(this.#at('hosts'), `127.0.0.1 localhost\n${this.#backend} ${backendName}\n`)
    await writeFile(this.#at('resolv.conf'), `nameserver ${this.#backend}\n`)
    await this.run(['sh', '-c', makeCertificate])
    for (const port of backendPorts) {
      const server = createServer((_request, response) => response.end())
      this.#servers.push(server)
      await once(server.listen(port, this.#backend), 'listening')
    }
  }

  /** Replaces the addresses of the cases, so that two runs do not collide. */
  withAddresses(text: string): string {
    return text.replaceAll(ownAddress, this.#address).replaceAll(backendAddress, this.#backend)
  }

  /** Throws if the command fails. */
  async run(command: readonly string[]): Promise<void> {
    await promisify(execFile)('bwrap', this.#wrap(command))
  }

  /** A trial inherits the names in /etc/hosts. Without the backend's, it needs a stand-in, as for a name in the DNS. */
  start(command: readonly string[], { knowsBackend } = { knowsBackend: true }): void {
    this.#processes.push(
      new Supervised(['bwrap', ...this.#wrap(command, knowsBackend)], this.#root),
    )
  }

  /** Returns the lowest TCP port on which something listens at the machine's address. */
  async findPort(): Promise<number | undefined> {
    const address = Buffer.from(this.#address.split('.').map(Number).reverse()).toString('hex')
    const sockets = await readFile('/proc/net/tcp', 'utf8')
    const listening = sockets.matchAll(new RegExp(` ${address}:(\\w{4}) \\S+ 0A `, 'gi'))
    return [...listening].map(([, port = '']) => parseInt(port, 16)).sort((a, b) => a - b)[0]
  }

  /** Returns the last output of the started commands. */
  async readOutput(): Promise<string> {
    return (await readFile(this.#at('log'), 'utf8').catch(() => '')).slice(-2000)
  }

  stop(): void {
    for (const one of this.#processes) one.stop()
    for (const server of this.#servers) server.close()
  }

  #wrap(command: readonly string[], knowsBackend = true): readonly string[] {
    return [
      this.#user,
      ['--dev-bind', '/', '/'],
      knowsBackend ? ['--bind', this.#at('hosts'), '/etc/hosts'] : [],
      ['--bind', this.#at('resolv.conf'), realpathSync('/etc/resolv.conf')],
      ['--bind', this.#at('tls'), tlsFolder],
      ['--tmpfs', path.dirname(logFolder), '--bind', this.#at('logs'), logFolder],
      ['--clearenv', '--chdir', this.folder],
      Object.entries(variables).flatMap((variable) => ['--setenv', ...variable]),
      command.map((word) => this.withAddresses(word)),
    ].flat()
  }

  #at(name: string): string {
    return path.join(this.#root, name)
  }
}
