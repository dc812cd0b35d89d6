/** Lets one region follow another with the commands of docs/operating/federation.md, over a link that can be cut. */
import { readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { splitAddress } from '../../../src/base/address.js'
import { FaultProxy } from '../../testing/harness/fault-proxy.js'
import { localHost } from '../../testing/harness/ports.js'
import { prefix, printedChange, printedInvitation, type Region } from './region.js'
import type { Running, Terminal } from './terminal.js'

export class Courier {
  readonly #terminal: Terminal
  readonly #source: Region
  readonly #region: Region
  readonly #folder: string
  readonly #link: FaultProxy[] = []
  #process: Running | undefined

  constructor(terminal: Terminal, source: Region, region: Region) {
    this.#terminal = terminal
    this.#source = source
    this.#region = region
    this.#folder = `${region.name}-courier`
  }

  async setUp(): Promise<void> {
    const terminal = this.#terminal
    const source = this.#source
    const region = this.#region
    const invite = ['invite', this.#folder, '--kind', 'service']
    const inviting = terminal.start(...invite, ...source.as('alice'))
    const follow = ['federation', 'follow', await inviting.printed(printedInvitation)]
    const terms = ['--carry', prefix, '--except', `${prefix}currency`, '--out', this.#folder]
    const following = terminal.start(...follow, ...terms, ...region.as('alice'))
    await source.approve(await inviting.printed(printedChange))
    await following.succeeded()
    const approve = await following.printed(/countersign (--cluster \w+ approve \w+ \w+)/)
    for (const person of ['bob', 'carol'])
      await terminal.run(...approve.split(' '), '--as', person, '--yes')
    await this.#leadThroughProxies()
  }

  async #leadThroughProxies(): Promise<void> {
    const followed = path.join(this.#terminal.folder, this.#folder, 'followed', this.#source.name)
    const file = path.join(followed, 'cluster.json')
    let text = await readFile(file, 'utf8')
    for (const { client } of this.#source.harness.cluster.file.nodes) {
      const proxy = await FaultProxy.open({ host: localHost, target: splitAddress(client) })
      this.#link.push(proxy)
      text = text.replace(`"${client}"`, `"${proxy.address}"`)
    }
    await writeFile(file, text)
  }

  start(): Running {
    this.#process = this.#terminal.start('federate', '--dir', this.#folder, '--yes')
    return this.#process
  }

  async kill(): Promise<void> {
    await this.#process?.kill('SIGKILL')
  }

  status(): Promise<string> {
    return this.#terminal.run('federation', 'status', '--dir', this.#folder)
  }

  /** A link that is cut drops everything, and refuses nothing. */
  async setLink(state: 'cut' | 'up'): Promise<void> {
    const direction = { silent: state === 'cut' }
    for (const proxy of this.#link) await proxy.set({ forward: direction, backward: direction })
  }

  async close(): Promise<void> {
    for (const proxy of this.#link) await proxy.close()
  }
}
