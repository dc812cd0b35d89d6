/** What happens to a cluster over the years, done with the commands of the manual. */
import path from 'node:path'
import type { NodeProcess } from '../../../../src/tasks/provisioning/launcher/index.js'
import { nodeOption } from '../../harness/address-pool.js'
import { programPath } from '../../harness/program.js'
import type { ChaosCluster } from '../chaos-cluster.js'
import { joinerAt, startJoiner } from '../nemeses/membership.js'
import { levelProposal } from '../nemeses/versions.js'
import { waitFor } from '../nemesis.js'
import { countersign, governedChange } from '../operator.js'
import { SeededRandom } from '../seeded-random.js'
import { Readers, settingsFor } from './readers.js'
import type { Expectation } from './verdict.js'

const settlesWithinMs = 60_000
/** Without a majority no value is newer, and a node lets an election pass before it ends its watches. */
const noticesWithinMs = 20_000

export class Life {
  readonly chaos: ChaosCluster
  readonly random = new SeededRandom(1)
  readonly readers: Readers
  #nodes: readonly NodeProcess[]
  #value = 0

  constructor(chaos: ChaosCluster) {
    this.chaos = chaos
    this.#nodes = chaos.nodes
    this.readers = new Readers(chaos)
  }

  /** Yields after each phase, with what is then expected of every reader. */
  async *phases(): AsyncGenerator<readonly [string, Expectation]> {
    await this.#change()
    await this.readers.start()
    yield ['the old version', await this.#change()]

    await this.#upgrade()
    yield ['an upgrade', await this.#change()]

    await this.#replaceAll()
    yield ['all nodes replaced', await this.#change()]

    await this.#replaceCa()
    const underNewCa = await this.#change()
    yield ['a new CA', { step: /ca\.pem/ }]
    await this.readers.handOut('ca.pem')
    yield ['`ca.pem` handed out', underNewCa]

    const lost = this.#nodes.slice(1)
    await Promise.all(lost.map((node) => node.kill()))
    yield ['a lost majority', { step: /countersign status|nodes/, withinMs: noticesWithinMs }]
    await startAll(lost)
    yield ['the majority is back', await this.#change()]

    const backup = path.join(this.chaos.directory, '../backup')
    await countersign(this.chaos, 'backup', backup)
    yield ['a change that the backup lacks', await this.#change()]
    await this.#restore(backup)
    const restored = await this.#change()
    yield ['a restore', { step: /cluster\.json/ }]
    await this.readers.handOut('cluster.json')
    yield ['`cluster.json` handed out', restored]

    await this.#replaceAll()
    yield ['all nodes replaced again', await this.#change()]
  }

  async close(): Promise<void> {
    await this.readers.stop()
    for (const id of this.chaos.ids) this.chaos.allowExit(id)
    await Promise.all(this.#nodes.filter((node) => node.isRunning).map((node) => node.kill()))
    await this.chaos.close()
  }

  async #change(): Promise<Expectation> {
    const value = (this.#value += 1)
    await governedChange(this, 'propose', ...settingsFor(value), '--title', `Value ${value}`)
    return { value }
  }

  async #upgrade(): Promise<void> {
    for (const node of this.chaos.nodes) {
      await this.chaos.stop(node.id)
      await this.chaos.startOther(node.id, programPath)
      await node.ready()
    }
    await governedChange(this, ...levelProposal)
  }

  async #replaceAll(): Promise<void> {
    for (const old of this.#nodes) {
      const joiner = await joinerAt(this)
      this.#nodes = [...this.#nodes, joiner.node]
      const successor = ['--with', joiner.node.id, '--peer', joiner.peer]
      await governedChange(this, 'node', 'replace', old.id, ...successor)
      await startJoiner(this, joiner)
      await waitFor(`${old.id} never learnt of its removal.`, settlesWithinMs, () =>
        old.log().includes('"NODE_REMOVED"'),
      )
      this.chaos.allowExit(old.id)
      await old.stop()
      this.#nodes = this.#nodes.filter((node) => node !== old)
      await countersign(this.chaos, 'node', 'remove', old.id, '--as', 'alice')
    }
  }

  /** As after a stolen key. Without the restarts, the readers would keep their open connections. */
  async #replaceCa(): Promise<void> {
    await countersign(this.chaos, 'certificate', 'new-ca')
    await this.#restartInTurn()
    await countersign(this.chaos, 'certificate', 'renew')
    await this.readers.renewEdge()
    await this.#restartInTurn()
    await waitFor('The renewed edge still needs the old CA.', settlesWithinMs, async () => {
      const status = await countersign(this.chaos, 'status')
      return !JSON.stringify(status).includes('old-ca')
    })
    await countersign(this.chaos, 'certificate', 'drop-ca')
  }

  async #restartInTurn(): Promise<void> {
    for (const node of this.#nodes) {
      await node.stop()
      await startAll([node])
    }
  }

  async #restore(backup: string): Promise<void> {
    await Promise.all(this.#nodes.map((node) => node.kill()))
    const joiners = await Promise.all(this.#nodes.map(() => joinerAt(this)))
    this.#nodes = joiners.map(({ node }) => node)
    const places = joiners.map(({ node, address }) => nodeOption(node.id, address))
    const restore = (...words: readonly string[]) => countersign(this.chaos, 'restore', ...words)
    await restore('prepare', '--backup', backup, '--reason', 'Fire', ...places)
    for (const person of ['alice', 'bob']) await restore('sign', '--as', person)
    await restore('finish', '--backup', backup)
    await startAll(this.#nodes)
  }
}

async function startAll(nodes: readonly NodeProcess[]): Promise<void> {
  for (const node of nodes) node.start()
  await Promise.all(nodes.map((node) => node.ready()))
}
