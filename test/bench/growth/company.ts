/** One company of the benchmark: its three nodes, and the ways in which a row asks them. */
import { existsSync } from 'node:fs'
import { readFile, rm, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { programPath } from '../../../cluster/testing/harness/program.js'
import { connect, type CountersignClient } from '../../../src/client/api/index.js'
import { composeReadToken, type ReadAs } from '../../../src/client/api/read-token.js'
import { openStates } from '../../../src/core/approval/index.js'
import { Contender } from '../commands/contender.js'
import { runScript } from '../run-script.js'
import { historyMs, settingPath, type CompanySize } from './company-size.js'

export class Company {
  readonly nodes: Contender
  readonly client: CountersignClient
  readonly #readAs: ReadAs
  /** The change that a row is about. */
  changeId = ''

  private constructor(nodes: Contender, readAs: ReadAs) {
    const { ca, nodes: members } = nodes.running.file
    const addresses = members.map(({ client }) => client)
    this.nodes = nodes
    this.client = connect({ addresses, ca, readAs, deadlineMs: 120_000 })
    this.#readAs = readAs
  }

  /** Creates the company first, unless `folder` has it from an earlier run. */
  static async start(folder: string, size: CompanySize): Promise<Company> {
    if (!existsSync(folder)) {
      // The log's time never lies before the founding, and the history needs room.
      const earlier = `const now = Date.now; Date.now = () => now() - ${historyMs}`
      const directory = await Contender.found(programPath, folder, ['--private', '--stages'], {
        NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(earlier)}`,
      })
      const NODE_OPTIONS = '--max-old-space-size=4096'
      await runScript('growth/make-company.js', [directory, JSON.stringify(size)], { NODE_OPTIONS })
    }
    const setup = { program: programPath, roundTripMs: 0, access: 'private' } as const
    const nodes = await Contender.launch(setup, folder)
    const { clusterId, signers } = await nodes.people()
    return new Company(nodes, { clusterId, person: 'alice', signer: signers.alice })
  }

  async stop(): Promise<void> {
    this.client.close()
    await this.nodes.stop()
  }

  get address(): string {
    return this.nodes.running.file.nodes[0]?.client ?? ''
  }

  /** Returns the body of a route of the first node. */
  async get(route: string): Promise<string> {
    const token = composeReadToken(this.#readAs)
    // Programs send the first header, and the page the second.
    const headers = { authorization: `Bearer ${token}`, 'countersign-token': token }
    const response = await fetch(new URL(route, this.nodes.page), { headers })
    const body = await response.text()
    if (!response.ok) throw new Error(`${route}: ${response.status} ${body}`)
    return body
  }

  async run(...words: readonly string[]): Promise<string> {
    return (await this.nodes.measure(words)).stdout
  }

  /** Chooses a change of the history. */
  async chooseOld(): Promise<void> {
    this.changeId = (await this.client.get(settingPath(1, 1))).value.changeId
  }

  /** Proposes a value that no service reads, so that it needs no replicas. */
  async propose(...options: readonly string[]): Promise<void> {
    const set = `--set=/prod/fresh/key_${Date.now()}=1`
    const printed = await this.run('propose', set, '--title=Timed', '--yes', '--json', ...options)
    this.changeId = (JSON.parse(printed) as { result: { changeId: string } }).result.changeId
  }

  async approve(...people: readonly string[]): Promise<void> {
    for (const person of people) await this.run('approve', this.changeId, '--yes', `--as=${person}`)
  }

  /** Leaves no open change behind, because it would lengthen the answers of later rows. */
  async withdrawAll(): Promise<void> {
    const { value } = await this.client.listChanges({
      author: 'alice',
      states: openStates,
    })
    for (const { changeId } of value) await this.run('withdraw', changeId, '--yes')
  }

  async edit(file: string, edited: (text: string) => string): Promise<void> {
    const full = path.join(this.nodes.folder, file)
    await writeFile(full, edited(existsSync(full) ? await readFile(full, 'utf8') : ''))
  }

  remove(file: string): Promise<void> {
    return rm(path.join(this.nodes.folder, file), { recursive: true, force: true })
  }
}

/** One line of the table. */
export interface GrowthRow {
  readonly name: string
  /** The commands (`person remove`), RPCs (`Config.List`) and routes (`GET /values`) that it stands for. */
  readonly covers: readonly string[]
  /** Runs before each measurement. */
  readonly before?: (company: Company) => Promise<unknown>
  /** The words of a command, or a request that returns its answer. */
  readonly ask: (company: Company) => readonly string[] | Promise<unknown>
}
