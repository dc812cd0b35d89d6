/** One process of a service, in a folder of its own, and the settings that its program has. */
import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { createInterface } from 'node:readline'
import { programPath, withoutOwnClusters } from '../../harness/program.js'

export type Way = 'exec' | 'file agent' | 'library'
export type Settings = Readonly<Record<string, unknown>>

interface ReplicaPlan {
  readonly service: string
  readonly way: Way
  readonly unit: string
  /** A copy of the folder that `join` wrote. */
  readonly folder: string
}

const settingsFile = 'settings.json'
/** The program under `exec` runs until its input ends. */
const printsEnvironment = 'console.log(JSON.stringify(process.env)); process.stdin.resume()'

export class Replica {
  readonly plan: ReplicaPlan
  readonly #child: ChildProcess
  #printed = 'null'
  #errors = ''

  constructor(plan: ReplicaPlan) {
    this.plan = plan
    const { folder } = plan
    const env = { ...withoutOwnClusters, NO_COLOR: '1', PATH: process.env['PATH'] }
    const child = (this.#child = spawn(process.execPath, prepare(plan), { cwd: folder, env }))
    createInterface(child.stdout).on('line', (line) => (this.#printed = line))
    createInterface(child.stderr).on('line', (line) => {
      this.#errors = `${this.#errors}\n${line}`.slice(-2000)
      appendFileSync(`${folder}.log`, `${new Date().toISOString()} ${line}\n`)
    })
  }

  get isRunning(): boolean {
    return this.#child.exitCode === null && this.#child.signalCode === null
  }

  /** Null until it has started. Throws if it has ended. */
  settings(): Settings | null {
    const { way, unit, folder } = this.plan
    if (!this.isRunning) throw new Error(`${unit} (${way}) has ended.${this.#errors}`)
    if (way !== 'file agent') return JSON.parse(this.#printed) as Settings | null
    const file = path.join(folder, settingsFile)
    return existsSync(file) ? (JSON.parse(readFileSync(file, 'utf8')) as Settings) : null
  }

  /** Sends the signal before it first waits, so it also works while this process exits. */
  async stop(): Promise<void> {
    if (!this.isRunning) return
    this.#child.kill()
    await once(this.#child, 'close')
  }
}

/** Returns the arguments for Node. None names a cache, because a joined service has one by default. */
function prepare({ service, way, unit, folder }: ReplicaPlan): readonly string[] {
  const where = ['--dir', '.', '--unit', unit]
  if (way === 'library')
    return [path.join(import.meta.dirname, 'library-service.js'), '.', service, unit]
  if (way === 'exec')
    return [programPath, 'exec', ...where, '--', process.execPath, '-e', printsEnvironment]
  rmSync(path.join(folder, settingsFile), { force: true })
  const files = [{ from: `/prod/${service}/`, to: settingsFile }]
  writeFileSync(path.join(folder, 'plan.json'), JSON.stringify({ service, files }))
  return [programPath, 'agent', 'plan.json', ...where]
}
