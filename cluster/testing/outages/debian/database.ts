/** The Redis server that gunicorn's application uses. Countersign knows nothing of it. */
import { loopbackHosts } from '../../harness/loopback.js'
import { port } from './programs.js'
import { askRedis } from './requests.js'
import { Supervised } from './supervised.js'

export const passwords = { old: 'first-password', new: 'second-password' } as const

export class Database {
  readonly address: string = loopbackHosts(1).join()
  readonly #folder: string
  #accepted: readonly string[] = [passwords.old, passwords.new]
  #server: Supervised | undefined

  constructor(folder: string) {
    this.#folder = folder
  }

  start(): void {
    const user = ['default', 'on', '~*', '+@all', ...this.#accepted.map((one) => `>${one}`)]
    this.#server = new Supervised(
      ['redis-server', '--bind', this.address, '--port', String(port), '--user', ...user],
      this.#folder,
    )
  }

  stop(): void {
    this.#server?.stop()
  }

  async retireOldPassword(): Promise<void> {
    this.#accepted = [passwords.new]
    await this.#command(`ACL SETUSER default <${passwords.old}`)
  }

  /** The connections that are open keep working. */
  async refuseConnections(): Promise<void> {
    await this.#command('CONFIG SET maxclients 1')
  }

  async #command(command: string): Promise<void> {
    const { kind, text } = await askRedis(this.address, port, [`AUTH ${passwords.new}`, command])
    if (kind !== 'good') throw new Error(`The database did not take ${command}: ${text}`)
  }
}
