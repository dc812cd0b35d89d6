/** One host of a service: its program, `exec` or the file agent, and a customer who calls it. */
import { cp, mkdir, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { loopbackHosts } from '../../harness/loopback.js'
import { programPath, runProgram } from '../../harness/program.js'
import { Downtime } from './downtime.js'
import { programs, type ProgramName, type Setup } from './programs.js'
import type { Answer } from './requests.js'
import { environment, Supervised } from './supervised.js'

const askEveryMs = 250
const countersign = [process.execPath, programPath]

/** The values of the setting `LABEL` before and after the change. */
export const labels = { before: 'winter-sale', after: 'spring-sale' } as const

export class Host {
  readonly address: string = loopbackHosts(1).join()
  readonly downtime = new Downtime()
  readonly folder: string
  readonly #name: ProgramName
  readonly #options: readonly string[]
  #program: Supervised | undefined
  #agent: Supervised | undefined
  #answer: Answer | undefined
  #isStopped = false

  /** The folder's name is also that of the replica. */
  constructor(name: ProgramName, folder: string) {
    this.#name = name
    this.folder = folder
    this.#options = ['--dir=joined', `--replica=${path.basename(folder)}`]
  }

  get isServing(): boolean {
    return this.#answer?.kind === 'good'
  }

  get servesChange(): boolean {
    return this.#answer?.kind === 'good' && this.#answer.text.includes(labels.after)
  }

  /** The host gets a copy of the folder that `join` wrote. */
  async start(joinedFolder: string): Promise<void> {
    await mkdir(this.folder)
    await cp(joinedFolder, path.join(this.folder, 'joined'), { recursive: true })
    const { start, health, file } = programs[this.#name].setupAt(this.address)
    if (file) await this.#writeFirstFile(file, health)
    const exec = file ? [] : [...countersign, 'exec', ...this.#options, `--health=${health}`, '--']
    this.#program = new Supervised([...exec, ...start], this.folder)
    if (file)
      this.#agent = new Supervised(
        [...countersign, 'agent', 'plan.yaml', ...this.#options],
        this.folder,
      )
    void this.#call(this.#program)
  }

  /** A host without power closes no connection, so its processes are suspended and not killed. */
  losePower(): void {
    this.downtime.excusedUntilMs = Infinity
    this.#agent?.signal('SIGSTOP')
    this.#program?.signal('SIGSTOP')
  }

  restartProgram(): void {
    this.#program?.signal('SIGTERM')
  }

  /** From now on, each start of gunicorn takes this much longer. One such start is no harm. */
  async slowDown(seconds: number): Promise<void> {
    this.downtime.restartMsMax += seconds * 1000
    await writeFile(path.join(this.folder, 'start-seconds'), String(seconds))
  }

  stop(): void {
    this.#isStopped = true
    this.#agent?.stop()
    this.#program?.stop()
  }

  async #writeFirstFile(file: NonNullable<Setup['file']>, health: string): Promise<void> {
    const plan = {
      service: this.#name,
      files: [{ template: 'template', to: 'conf' }],
      reload: file.reload,
      health,
      check: { name: this.#name, run: file.check },
    }
    await writeFile(path.join(this.folder, 'template'), file.template)
    await writeFile(path.join(this.folder, 'plan.yaml'), JSON.stringify(plan))
    const words = ['agent', 'plan.yaml', '--once', '--no-reload', '--timeout=2m', ...this.#options]
    const { code, stderr } = await runProgram(words, { cwd: this.folder, environment })
    if (code !== 0) throw new Error(`The agent wrote no first file: ${stderr}`)
  }

  async #call(program: Supervised): Promise<void> {
    /** The number of crashes at the latest good answer. Nothing is measured before the first. */
    let crashes: number | undefined
    while (!this.#isStopped) {
      const askedMs = performance.now()
      this.#answer = await programs[this.#name].ask(this.address)
      if (this.isServing) crashes = program.crashes
      if (crashes !== undefined) {
        const kind = program.crashes > crashes ? 'error' : this.#answer.kind
        this.downtime.note(kind, askedMs, performance.now() + askEveryMs)
      }
      await delay(askEveryMs)
    }
  }
}
