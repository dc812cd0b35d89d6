/** One reader as a process: the value that it has, and what its log says about the cluster. */
import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync } from 'node:fs'
import path from 'node:path'
import { createInterface } from 'node:readline'
import { withoutOwnClusters } from '../../harness/program.js'

export interface ReaderPlan {
  readonly name: string
  readonly command: readonly string[]
  /** Default: the last line `value=N` that it has printed. */
  readonly read?: () => Promise<string | undefined>
  /** The host:port of its /readyz, which must agree with its log. */
  readonly http?: string
}

export interface Complaint {
  readonly code: string
  readonly line: string
}

export class Reader {
  readonly name: string
  /** What it has said since it last followed the cluster. */
  complaints: readonly Complaint[] = []
  readonly #plan: ReaderPlan
  readonly #child: ChildProcess
  #printed: string | undefined

  /** Its data and its log go into `folder`. */
  constructor(plan: ReaderPlan, folder: string) {
    this.name = plan.name
    this.#plan = plan
    const [program = '', ...words] = plan.command
    const env = { ...process.env, ...withoutOwnClusters, XDG_CACHE_HOME: folder, NO_COLOR: '1' }
    const child = (this.#child = spawn(program, words, { cwd: folder, env }))
    for (const output of [child.stdout, child.stderr]) {
      createInterface(output).on('line', (line) => {
        appendFileSync(
          path.join(folder, `${plan.name}.log`),
          `${new Date().toISOString()} ${line}\n`,
        )
        this.#hear(line)
      })
    }
  }

  get isRunning(): boolean {
    return this.#child.exitCode === null && this.#child.signalCode === null
  }

  /** NaN while it has none. */
  async value(): Promise<number> {
    const { read } = this.#plan
    return Number(read ? await read().catch(() => undefined) : this.#printed)
  }

  async isProbeAsLogged(): Promise<boolean> {
    if (this.#plan.http === undefined) return true
    const answer = await fetch(`http://${this.#plan.http}/readyz`)
    const { freshness } = (await answer.json()) as {
      readonly freshness?: { readonly isFresh: boolean; readonly why?: { readonly code: string } }
    }
    if (freshness?.isFresh === true) return this.complaints.length === 0
    return this.complaints.some(({ code }) => code === freshness?.why?.code)
  }

  /** Sends the signal before it first waits, so it also works while this process exits. */
  async stop(): Promise<void> {
    if (!this.isRunning) return
    this.#child.kill()
    await once(this.#child, 'close')
  }

  #hear(line: string): void {
    this.#printed = /^value=(\d+)$/.exec(line)?.[1] ?? this.#printed
    const code = /Cannot follow the cluster\..*\(([A-Z_]+)\)$/.exec(line)?.[1]
    if (code !== undefined) this.complaints = [...this.complaints, { code, line }]
    if (line.includes('Following the cluster again.')) this.complaints = []
  }
}
