/** A real cluster with joined services in two environments, and their replicas. The manual's screenshot shows it too. */
import { readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { foundCluster } from '../../cluster/demos/day/team.js'
import type { ProcessCluster } from '../../cluster/testing/harness/process-cluster.js'
import { runProgram } from '../../cluster/testing/harness/program.js'
import { run } from '../../cluster/testing/outages/shop-cluster.js'
import { People } from '../../cluster/testing/harness/people.js'
import {
  featureLevelMax,
  featureLevelPath,
  readsOfDefaultPrefixes,
} from '../../src/core/approval/index.js'
import { membersOf } from '../../src/base/unknown-json.js'
import { openConfig, type ConfigOptions } from '../../src/client/library/index.js'
import type { ServiceHealth } from '../../src/domain/queries/index.js'
import { sha256OfText } from '../../src/core/signing/index.js'
import { lowerLevel } from './older-cluster.js'

export const password = 'kT9vq2LmX4wz8Rb1'

const folders = {
  'shop-staging': '/staging/shop/',
  shop: '/prod/shop/',
  'search-staging': '/staging/search/',
  search: '/prod/search/',
  mail: '/prod/mail/',
} as const

type Name = keyof typeof folders

const shopFile = (host: string, pool: number): string =>
  `PAYMENTS_URL=https://${host}\nPOOL_SIZE=${pool}\nNEW_CHECKOUT=true\nLOG_LEVEL=info\nDB_PASSWORD=${password}\n`
const searchFile = (replicas: number): string =>
  `replicaCount: ${replicas}\nindex:\n  shards: 4\n  languages: [en, de]\n`

export class RunningServices {
  readonly harness: ProcessCluster
  readonly url: string
  /** A replica in this map fails its health check with that message. */
  readonly faults = new Map<string, string>()
  /** A replica fails its health check while one of its settings has the value that this map gives for its name. */
  readonly broken = new Map<string, string>()
  /** While it has any, a replica logs in with its `DB_PASSWORD` at each health check, and fails unless that is among them. */
  readonly acceptedPasswords = new Set<string>()
  /** The password with which each replica has tried that last. */
  readonly usedPasswords = new Map<string, string>()
  readonly #replicas: Awaited<ReturnType<typeof openConfig>>[] = []

  private constructor(harness: ProcessCluster) {
    this.harness = harness
    this.url = `http://${harness.cluster.file.nodes[0]?.status ?? ''}/`
  }

  /** Under the rules that 0.6 wrote, the nodes leave a change in force that a replica refuses. */
  static async open(): Promise<RunningServices> {
    const harness = await foundCluster((directory) => lowerLevel(directory, 18))
    await harness.carry('Raise the feature level', { [featureLevelPath]: featureLevelMax })
    return new RunningServices(harness)
  }

  async close(): Promise<void> {
    await Promise.all(this.#replicas.map((replica) => replica.close()))
    await this.harness.close()
  }

  /** In the end one replica of shop has refused a change, an image of it waits, search is amid a rollout, and mail is healthy. */
  async fill(): Promise<void> {
    for (const name of Object.keys(folders) as Name[]) await this.#join(name)
    await this.#import('shop-staging', 'env', shopFile('payments.staging.internal', 10))
    await this.#import('shop', 'env', shopFile('payments.internal', 10))
    await this.#import('search-staging', 'yaml', searchFile(6))
    await this.#import('search', 'yaml', searchFile(2))
    await this.#import('mail', 'toml', '[smtp]\nport = 587\nhost = "smtp.internal"\n')
    const flag = '--set=/prod/shop/NEW_CHECKOUT=false'
    await this.carry('allow', 'checkout-off', '--by=operators', flag)
    for (const name of Object.keys(folders) as Name[]) {
      await this.#start(name, 1)
      if (!name.endsWith('-staging')) await this.#start(name, 2)
    }
    await this.#start('search', 3)
    await this.#start('shop', 3, (values) => {
      if (Number(values.get('POOL_SIZE')) > 15)
        throw new Error('the database allows 15 connections')
    })
    await this.carry('propose', '--title=Enlarge the pool', '--set=/prod/shop/POOL_SIZE=20')
    const debug = '--set=/staging/shop/LOG_LEVEL=debug'
    await this.carry('propose', '--title=Debug the basket', debug, '--for=2h')
    const scale = ['--title=Scale for the sale', '--set=/prod/search/replicaCount=6']
    await this.carry('propose', ...scale, '--stage=region=eu:2h', '--stage=100%:15m')
    const move = '--set=/prod/shop/PAYMENTS_URL=https://pay.internal'
    await run(this.harness, 'propose', '--as=alice', '--title=Use the new gateway', move)
    for (const target of ['staging/shop', 'prod/shop'])
      await this.#approve(await this.#gate('shop:1.4', `--for=${target}`))
    await this.#gate('shop:1.5', '--for=staging/shop', '--then=prod/shop')
  }

  /** Gives a running service a second default prefix. */
  async share(name: Name, prefix: string): Promise<void> {
    const prefixes = [folders[name], prefix]
    const edits = {
      [`/sys/people/${name}`]: { scope: prefixes.map((one) => `${one}**`) },
      [`/sys/services/${name}`]: { reads: readsOfDefaultPrefixes(prefixes) },
    }
    const { value: documents } = await this.harness.client.list('/sys/')
    const options = documents.flatMap(({ path: at, content }) =>
      at in edits && 'value' in content
        ? `--set=${at}=${JSON.stringify({ ...membersOf(content.value), ...edits[at] })}`
        : [],
    )
    await this.carry('propose', `--title=Share ${prefix}`, ...options)
  }

  /** Proposes an image, and returns the details of the change that waits. */
  async #gate(
    name: string,
    ...targets: readonly string[]
  ): Promise<Readonly<Record<string, unknown>>> {
    const image = `registry.example/${name}@sha256:${sha256OfText(name)}`
    const outcome = await this.harness.countersign(
      'gate',
      image,
      ...targets,
      '--wait=0',
      '--as=alice',
      '--yes',
    )
    const details = membersOf(outcome.ok ? undefined : membersOf(outcome.error)['details'])
    if (details['changeId'] === undefined) throw new Error(JSON.stringify(outcome))
    return details
  }

  /** Starts only shop, with three replicas and a kill switch. All rollbacks are left to people. */
  async startShop(): Promise<void> {
    await this.#join('shop')
    await this.harness.carry('People decide', { '/sys/cluster/automation': 'off' })
    await this.#import('shop', 'env', shopFile('payments.internal', 10))
    const flag = '--set=/prod/shop/NEW_CHECKOUT=false'
    await this.carry('allow', 'checkout-off', '--by=operators', flag)
    for (const number of [1, 2, 3]) await this.#start('shop', number)
  }

  async untilShopIs(health: ServiceHealth): Promise<void> {
    await this.harness.until(
      `shop to be ${health}`,
      () => this.harness.client.getService({ name: 'shop' }),
      ({ value }) => value.health === health,
      120_000,
    )
  }

  async #join(name: Name): Promise<void> {
    const { harness } = this
    const invite = ['invite', name, `--reads=${folders[name]}`, '--no-wait', '--as=alice', '--yes']
    const { stdout, stderr } = await runProgram([...invite, '--dir', harness.directory])
    const invitation = /countersign join (\S+)/.exec(stdout)?.[1]
    if (invitation === undefined) throw new Error(stderr)
    const joining = runProgram(['join', invitation, '--dir', this.#pathOf(name), '--yes'])
    const added = await harness.until(
      `the request of ${name}`,
      () => harness.countersign('person', 'add', name, '--as=alice'),
      ({ ok }) => ok,
    )
    if (added.ok) await this.#approve(added.result)
    const joined = await joining
    if (joined.code !== 0) throw new Error(joined.stderr)
  }

  async #import(name: Name, ending: string, text: string): Promise<void> {
    const file = this.#pathOf(`${name}.${ending}`)
    await writeFile(file, text)
    await this.carry('import', file, '--below', folders[name], `--title=Import ${name}.${ending}`)
  }

  async #start(name: Name, number: number, validate?: ConfigOptions['validate']): Promise<void> {
    const unit = `${name}-${number}`
    let valueOf = (_setting: string): unknown => undefined
    let readPassword = (): Promise<string> => Promise.resolve(password)
    const config = await openConfig({
      cluster: this.#pathOf(name),
      prefix: folders[name],
      service: name,
      reader: { unit, labels: [{ name: 'region', value: number === 1 ? 'eu' : 'us' }] },
      cacheDir: this.#pathOf(unit),
      startWithinMs: 60_000,
      report: { keyFile: path.join(this.#pathOf(name), 'people', `${name}.key.pem`) },
      identity: await readFile(path.join(this.#pathOf(name), 'sealed', `${name}.identity`), 'utf8'),
      health: async () => {
        if (this.faults.has(unit)) throw new Error(this.faults.get(unit))
        for (const [setting, value] of this.broken)
          if (String(valueOf(setting)) === value) throw new Error(`${setting} does not work`)
        if (this.acceptedPasswords.size === 0) return
        const used = await readPassword()
        this.usedPasswords.set(unit, used)
        if (!this.acceptedPasswords.has(used)) throw new Error('the database refuses the login')
      },
      ...(validate && { validate }),
    })
    valueOf = (setting) => new Map(config.list()).get(setting)
    readPassword = () => config.secret('DB_PASSWORD')
    config.on('problem', () => undefined)
    this.#replicas.push(config)
  }

  /** Runs a command as alice, has its change approved, and returns the id. */
  async carry(...words: readonly string[]): Promise<string> {
    return this.#approve(await run(this.harness, ...words, '--as=alice'))
  }

  async #approve(proposed: Readonly<Record<string, unknown>>): Promise<string> {
    const { client, directory, cluster } = this.harness
    const people = await People.read(directory, cluster.file.clusterId)
    const [first = proposed] = (proposed['changes'] ?? []) as readonly (typeof proposed)[]
    for (const person of ['bob', 'carol'] as const) {
      const { value: change } = await client.getChange(String(first['changeId']))
      if (change.state === 'OPEN') await client.decide(people.approve(person, change))
    }
    return String(first['changeId'])
  }

  #pathOf(name: string): string {
    return path.join(this.harness.directory, '..', name)
  }
}
