/** The sample application: service processes, and the requests of their users. */
import { spawn, type ChildProcess } from 'node:child_process'
import path from 'node:path'
import { createInterface } from 'node:readline'
import { distPath } from '../../testing/harness/program.js'
import type { ServiceOptions } from './service.js'

const program = path.join(distPath, 'cluster/demos/incident/service.js')

export class Application {
  readonly #directory: string
  readonly #children: ChildProcess[] = []
  #load: NodeJS.Timeout | null = null
  /** Failed requests. `askedAt` is in milliseconds since 1970. */
  readonly failures: { readonly askedAt: number; readonly why: string }[] = []
  /** The number of successful requests since the last failure. */
  goodInARow = 0

  /** `directory` is the cluster's folder. */
  constructor(directory: string) {
    this.#directory = directory
    process.once('exit', () => {
      this.stop()
    })
  }

  /** Starts a service and returns its URL. */
  async start(name: string, calls: ServiceOptions['calls'] = {}): Promise<string> {
    const options: ServiceOptions = { name, directory: this.#directory, calls }
    const child = spawn(process.execPath, [program, JSON.stringify(options)], {
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    this.#children.push(child)
    for await (const port of createInterface(child.stdout)) return `http://127.0.0.1:${port}`
    throw new Error(`The service ${name} ended before it listened.`)
  }

  /** Sends requests at a fixed rate, whether or not earlier ones were answered. */
  use(url: string, everyMs: number): void {
    this.#load = setInterval(() => {
      const askedAt = Date.now()
      void fetch(url).then(
        ({ ok, status }) => {
          if (ok) this.goodInARow += 1
          else this.#failed(askedAt, `HTTP ${status}`)
        },
        (error: unknown) => {
          this.#failed(askedAt, String(error instanceof Error ? (error.cause ?? error) : error))
        },
      )
    }, everyMs)
  }

  #failed(askedAt: number, why: string): void {
    this.failures.push({ askedAt, why })
    this.goodInARow = 0
  }

  stop(): void {
    if (this.#load !== null) clearInterval(this.#load)
    for (const child of this.#children) child.kill()
  }
}
