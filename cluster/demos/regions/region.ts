/** One region: a private cluster of a plain `init`, its people, and two replicas of the example's `checkout`. */
import { cp, mkdir } from 'node:fs/promises'
import path from 'node:path'
import { shortId } from '../../../src/base/short-id.js'
import type { Json } from '../../../src/core/signing/index.js'
import { sendCustomers } from '../../example/customers.js'
import { localHost, reservePort } from '../../testing/harness/ports.js'
import { ProcessCluster } from '../../testing/harness/process-cluster.js'
import { distPath, runProgram } from '../../testing/harness/program.js'
import { waitFor, type Terminal } from './terminal.js'

export const prefix = '/prod/checkout/'
export const printedChange = /^change ([0-9a-f]{32})/m
export const printedInvitation = /countersign join (\S+)\s/

type Changes = Awaited<ReturnType<ProcessCluster['client']['listChanges']>>['value']

const people = ['alice', 'bob', 'carol', 'dave']
const program = path.join(distPath, 'cluster/example/checkout.js')

export class Region {
  readonly name: string
  readonly harness: ProcessCluster
  readonly #terminal: Terminal
  readonly #urls: URL[] = []
  readonly #closing = new AbortController()

  private constructor(name: string, harness: ProcessCluster, terminal: Terminal) {
    this.name = name
    this.harness = harness
    this.#terminal = terminal
  }

  /** As with `join`, each person has the same id in every region, and another key. */
  static async open(name: string, terminal: Terminal): Promise<Region> {
    const keys = path.join(terminal.folder, `${name}-keys`)
    await mkdir(keys)
    for (const person of people)
      await runProgram(['key', 'new', person, '--out', `${person}.key.pem`], { cwd: keys })
    const requests = people.map((person) => `--person=${keys}/${person}.key-request.json`)
    const harness = await ProcessCluster.open({
      readAs: 'alice',
      configHome: terminal.folder,
      initOptions: () => Promise.resolve(['--name', name, '--yes', ...requests]),
      prepare: (directory) => cp(keys, path.join(directory, 'people'), { recursive: true }),
    })
    return new Region(name, harness, terminal)
  }

  async close(): Promise<void> {
    this.#closing.abort()
    await this.harness.close()
  }

  /** Returns the options with which a person signs here. */
  as(person: string): readonly string[] {
    return ['--cluster', this.name, '--as', person, '--yes']
  }

  /** `init` gives the first stage five minutes. Nothing else of its rules is changed. */
  async shortenFirstStage(bake: string): Promise<void> {
    const at = '/sys/policies/config'
    const { content } = (await this.harness.client.get(at)).value
    const text = JSON.stringify(content.kind === 'value' ? content.value : null)
    const policy = JSON.parse(text.replace('"bake":"5m"', `"bake":"${bake}"`)) as Json
    await this.harness.carry('A shorter first stage', { [at]: policy })
  }

  async approve(changeId: string): Promise<void> {
    for (const person of ['bob', 'carol'])
      await this.#terminal.run('approve', shortId(changeId), ...this.as(person))
  }

  /** Has alice propose these settings of `checkout`, and the others approve them. Returns the change's id. */
  async change(title: string, settings: readonly string[], ...more: string[]): Promise<string> {
    const sets = settings.flatMap((setting) => ['--set', prefix + setting])
    const words = ['propose', '--title', title, ...sets, ...more, ...this.as('alice')]
    const proposing = this.#terminal.start(...words)
    await proposing.succeeded()
    const changeId = await proposing.printed(printedChange)
    await this.approve(changeId)
    return changeId
  }

  /** Returns the changes to `checkout` that a courier has proposed here, oldest first. */
  async brought(): Promise<Changes> {
    const { value } = await this.harness.client.listChanges({ prefix, author: 'courier' })
    return value.toReversed()
  }

  /** The title of a courier's proposal begins with the names of the clusters through which it came. */
  async proposal(title: string): Promise<string> {
    const { changeId } = await waitFor(`"${title}" to be proposed in ${this.name}`, async () =>
      (await this.brought()).find(
        (one) => one.title.endsWith(`: ${title}`) && one.state === 'OPEN',
      ),
    )
    return changeId
  }

  async rolledOut(changeId: string): Promise<void> {
    await waitFor(`${shortId(changeId)} to reach its last stage in ${this.name}`, async () => {
      const { state, rollout } = (await this.harness.client.getChange(changeId)).value
      return (
        state === 'ACTIVE' && (rollout === undefined || rollout.moves.length === rollout.stages)
      )
    })
  }

  async inviteService(): Promise<void> {
    const words = ['invite', 'checkout', '--reads', prefix, ...this.as('alice')]
    const inviting = this.#terminal.start(...words)
    const invitation = await inviting.printed(printedInvitation)
    const joining = this.#terminal.start('join', invitation, '--dir', `${this.name}-checkout`)
    await this.approve(await inviting.printed(printedChange))
    await joining.succeeded()
  }

  async startService(): Promise<void> {
    for (const replica of ['checkout-1', 'checkout-2']) {
      const url = new URL(`http://${localHost}:${await reservePort()}/`)
      const options = ['--replica', replica, '--health', `${url.href}health`]
      const command = [process.execPath, program, localHost, url.port]
      this.#terminal.start('exec', '--dir', `${this.name}-checkout`, ...options, '--', ...command)
      this.#urls.push(url)
      void sendCustomers(url, this.#closing.signal)
    }
  }

  /** Waits until both replicas answer a customer with this text. */
  async serves(text: string): Promise<void> {
    const answerOf = (url: URL): Promise<string> =>
      fetch(url).then(
        (response) => response.text(),
        // The port is closed while the program restarts.
        () => '',
      )
    await waitFor(`${this.name} to answer "${text}"`, async () =>
      (await Promise.all(this.#urls.map(answerOf))).every((answer) => answer.includes(text)),
    )
  }

  /** Kills these nodes with SIGKILL, and starts them again. */
  async crash(ids: readonly string[]): Promise<void> {
    const nodes = ids.map((id) => this.harness.cluster.node(id))
    await Promise.all(nodes.map((node) => node.kill()))
    for (const node of nodes) node.start()
    await Promise.all(nodes.map((node) => node.ready()))
  }
}
