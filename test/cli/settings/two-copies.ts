/** A cluster with the service `shop`, and people who each have their own machine and their own copy of one file. */
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { generateIdentity, openSealedJson } from '../../../src/client/api/index.js'
import type { Json } from '../../../src/core/signing/index.js'
import { loneMachine, type LoneMachine } from '../lone-machine.js'
import { run, type Ran, type TerminalOptions } from '../terminal.js'
import { lowerLevel } from '../../support/older-cluster.js'

export interface Copy {
  readonly home: string
  readonly write: (text: string) => Promise<void>
  readonly read: () => Promise<string>
  /** Runs `import`, `drift` or `pull` on the file, with further options. */
  readonly run: (line: string, more?: Partial<TerminalOptions>) => Promise<Ran>
  /** Imports the file, and returns the id of the change, or an empty text if there is none. */
  readonly propose: (options?: string) => Promise<string>
}

export class Shop {
  readonly folder: string
  readonly client: LoneMachine
  readonly identityFile: string
  #identity = ''

  private constructor(folder: string, client: LoneMachine) {
    this.folder = folder
    this.client = client
    this.identityFile = path.join(folder, 'shop.identity')
  }

  static async open(folder: string, featureLevel?: number): Promise<Shop> {
    await mkdir(folder, { recursive: true })
    await run(['init', '--example', '--dir', 'c'], { workingDirectory: folder })
    if (featureLevel !== undefined) await lowerLevel(path.join(folder, 'c'), featureLevel)
    const shop = new Shop(folder, await loneMachine(path.join(folder, 'c')))
    await shop.replaceIdentity()
    return shop
  }

  async replaceIdentity(name = 'shop'): Promise<void> {
    const { secret, recipient } = await generateIdentity()
    if (name === 'shop') this.#identity = secret
    await writeFile(this.identityFile, this.#identity)
    await this.change(
      `--set /sys/services/${name}=${JSON.stringify({ name, reads: [], calls: [], recipient })}`,
    )
  }

  cli(line: string, more: Partial<TerminalOptions> = {}): Promise<Ran> {
    const words = [...line.trim().split(/ +/), '--dir', path.join(this.folder, 'c')]
    return run(words, {
      workingDirectory: this.folder,
      client: this.client,
      columns: 1000,
      ...more,
    })
  }

  async stateOf(changeId: string): Promise<string> {
    return (await this.client.getChange(changeId)).value.state
  }

  async approve(changeId: string): Promise<string> {
    const { author } = (await this.client.getChange(changeId)).value
    for (const person of ['alice', 'bob', 'carol'].filter((one) => one !== author))
      succeeded(await this.cli(`approve ${changeId} --as ${person} --yes --json`))
    return changeId
  }

  /** Returns false if the change can no longer be rolled back. */
  async rollBack(changeId: string): Promise<boolean> {
    for (const person of ['bob', 'carol'])
      await this.cli(`rollback ${changeId} --as ${person} --yes`)
    return (await this.stateOf(changeId)) === 'ROLLED_BACK'
  }

  /** Changes the cluster without a file. */
  async change(options: string): Promise<string> {
    const ran = await this.cli(`propose ${options} --title Direct --as carol --yes --json`)
    return this.approve(String(succeeded(ran).json.result['changeId']))
  }

  async seal(at: string, secret: string, options = '--for shop'): Promise<string> {
    await writeFile(path.join(this.folder, 'secret.txt'), secret)
    return this.change(`--seal ${at}=secret.txt ${options}`)
  }

  /** Returns what the service gets, by the names under the prefix. */
  async values(below: string): Promise<Record<string, Json>> {
    const values: Record<string, Json> = {}
    for (const { path: at, content } of (await this.client.list(below, { reader: 'tree' })).value) {
      if (at.endsWith('/~layout')) continue
      values[at.slice(below.length)] =
        content.kind === 'sealed'
          ? await openSealedJson(at, content, this.#identity)
          : content.value
    }
    return values
  }

  /** A `machine` with a new name remembers nothing. */
  async copy(
    person: string,
    below: string,
    name: string,
    { machine = person, options = '' }: { machine?: string; options?: string } = {},
  ): Promise<Copy> {
    const home = path.join(this.folder, machine)
    const workingDirectory = path.join(home, below)
    await mkdir(path.join(workingDirectory, '.git'), { recursive: true })
    const file = path.join(workingDirectory, name)
    const runOnFile: Copy['run'] = (line, more) => {
      const signing = line.startsWith('import') ? `--as ${person} --seal-secrets shop` : ''
      return this.cli(`${line} ${name} --below ${below} ${signing} ${options}`, {
        workingDirectory,
        environment: { HOME: home },
        ...more,
      })
    }
    return {
      home,
      write: (text) => writeFile(file, text),
      read: () => readFile(file, 'utf8'),
      run: runOnFile,
      propose: async (more = '') =>
        changeOf(succeeded(await runOnFile(`import --yes --json ${more}`))),
    }
  }
}

export const changeOf = ({ json }: Ran): string =>
  (json.result['changes'] as { changeId: string }[])[0]?.changeId ?? ''

export function succeeded(ran: Ran): Ran {
  if (ran.exit !== 0) throw new Error(ran.stdout + ran.stderr)
  return ran
}
