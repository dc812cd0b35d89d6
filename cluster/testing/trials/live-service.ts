/** An invited service with one replica, which runs its program and tries proposals, set up as docs/guides/trials.md says. */
import { cp, mkdtemp, writeFile } from 'node:fs/promises'
import path from 'node:path'
import type { Outcome, ProcessCluster } from '../harness/process-cluster.js'
import { programPath } from '../harness/program.js'
import { invite } from '../outages/debian/operators.js'
import { approve, run } from '../outages/shop-cluster.js'
import { hasSettings, type Service } from './cases.js'
import { Machine } from './machine.js'
import { secret, type Additions } from './production.js'
import { chartFolder, commandOf, connectsTo, programs, type Program } from './programs.js'

const countersign = [process.execPath, programPath]

const urlOrCommand = (line: string): string | readonly string[] =>
  /^https?:/.test(line) ? line : commandOf(line)

export class LiveService {
  readonly machine: Machine
  readonly #harness: ProcessCluster
  readonly #name: string
  readonly #prefix: string
  readonly #root: string
  readonly #joined: string
  readonly #setup: Service & Program
  readonly #additions: Additions | undefined

  constructor(harness: ProcessCluster, name: string, service: Service, additions?: Additions) {
    this.#harness = harness
    this.#name = name
    this.#prefix = `/prod/${name}/`
    // The cluster removes this folder with its own.
    this.#root = path.join(harness.directory, '..', name)
    this.#joined = path.join(this.#root, 'joined')
    this.#setup = { ...programs[service.program], ...service }
    this.#additions = additions
    this.machine = new Machine(this.#root, this.#setup.startsAsRoot ?? false)
  }

  /** Returns once the replica reports that it is healthy with the first values. */
  async start(): Promise<void> {
    await this.machine.boot()
    await this.#install()
    await invite(this.#harness, this.#name, this.#prefix, this.#joined)
    if (this.#additions?.secretLines) await this.#sealSecret()
    const imported = await this.propose(this.#setup.before)
    if (!imported.ok) throw new Error(`The first import failed: ${imported.error.message}`)
    const changeId = await approve(this.#harness, imported.result)
    if (this.#setup.exec) this.#startExec()
    else await this.#startAgent()
    await this.#harness.until(
      `${this.#name} to be healthy`,
      () => this.#harness.client.adoption({ changeIds: [changeId] }),
      ({ value }) => value.some(({ isComplete, units }) => isComplete && units > 0),
    )
  }

  /** Returns the file as its author has it. */
  fileOf(text: string): string {
    return this.machine.withAddresses(this.#additions?.edit(text) ?? text)
  }

  /** Imports a new copy of the file. The result is that of its change. */
  async propose(text: string): Promise<Outcome> {
    const file = path.join(await mkdtemp(path.join(this.#root, 'copy-')), this.#setup.file)
    await writeFile(file, this.fileOf(text))
    const how = hasSettings(file) ? '--prune' : '--format=text'
    const words = ['import', file, how, `--below=${this.#prefix}`, '--as=alice', '--timeout=2m']
    const outcome = await this.#harness.countersign(...words)
    if (!outcome.ok) return outcome
    const [result] = outcome.result['changes'] as readonly Record<string, unknown>[]
    if (result === undefined) throw new Error('The import has found no difference.')
    return { ok: true, result }
  }

  async #install(): Promise<void> {
    const { files = {}, prepare, program } = this.#setup
    for (const [name, text] of Object.entries(files)) await this.#write(name, text)
    if (prepare) await this.machine.run(['sh', '-c', prepare])
    if (program === 'helm')
      await cp(chartFolder, path.join(this.machine.folder, 'chart'), { recursive: true })
  }

  async #sealSecret(): Promise<void> {
    const file = path.join(this.#root, 'password')
    await writeFile(file, secret, { mode: 0o600 })
    const words = ['--as=alice', '--title=Add a password', `--seal=${this.#prefix}password=${file}`]
    await approve(this.#harness, await run(this.#harness, 'propose', ...words))
  }

  #startExec(): void {
    const { start, health, requests = [] } = this.#setup
    const options = [
      `--dir=${this.#joined}`,
      '--trial',
      ...requests.map((request) => `--trial-request=${request}`),
      ...(health ? [`--health=${health}`] : []),
    ]
    this.machine.start([...countersign, 'exec', ...options, '--', ...commandOf(start ?? '')])
  }

  async #startAgent(): Promise<void> {
    const { program, file, validator, start, requests, copy } = this.#setup
    const agent = [...countersign, 'agent', 'plan.yaml', `--dir=${this.#joined}`]
    // No later change is approved, so the plan needs no reload.
    const first = { service: this.#name, files: [{ ...(await this.#prepareSource()), to: file }] }
    await this.#write('plan.yaml', JSON.stringify(first))
    await this.machine.run([...agent, '--once', '--no-reload', '--timeout=2m'])
    if (start) this.machine.start(commandOf(start))
    const plan = {
      ...first,
      check: validator ? { name: program, run: commandOf(validator) } : undefined,
      health: start ? urlOrCommand(await this.#findHealth()) : undefined,
      trial: start
        ? { start: commandOf(start), requests: requests?.map(urlOrCommand), copy }
        : true,
    }
    await this.#write('plan.yaml', JSON.stringify(plan))
    this.machine.start(agent, { knowsBackend: false })
  }

  async #prepareSource(): Promise<{ from: string } | { template: string }> {
    const { file } = this.#setup
    const lines = this.#additions?.secretLines?.(`{{ ${this.#prefix}password }}`)
    if (lines === undefined) return { from: this.#prefix + (hasSettings(file) ? '' : file) }
    await this.#write('template', `${lines}\n{{ text ${this.#prefix}${file} }}`)
    return { template: 'template' }
  }

  async #findHealth(): Promise<string> {
    if (this.#setup.health) return this.#setup.health
    const what = `${this.#name} to open a TCP port. If it has none, give "health" in the case`
    return connectsTo(
      (await this.#harness.until(what, () => this.machine.findPort(), Boolean)) ?? 0,
    )
  }

  #write(name: string, text: string): Promise<void> {
    return writeFile(path.join(this.machine.folder, name), this.machine.withAddresses(text))
  }
}
