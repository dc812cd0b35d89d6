/**
 * The shop's processes, their supervisor, their database and their customers. Harm is what the customers see, so it is
 * measured without Countersign.
 */
import { fork, type ChildProcess } from 'node:child_process'
import { once, setMaxListeners } from 'node:events'
import http from 'node:http'
import path from 'node:path'
import { text } from 'node:stream/consumers'
import { setTimeout as delay } from 'node:timers/promises'
import { loopbackHosts } from '../harness/loopback.js'
import { MeasuredFleet } from './harm.js'

export const fleetSize = 20
const port = 7900
const askEveryMs = 250
const restartAfterMs = 1000
/** The database takes this many queries a second. The fleet sends 7, or 80 without its cache. */
const queriesMax = 55
/** A query string of ordinary length, on which a careless pattern backtracks for years. */
const customerUrl = `/search?q=${'a'.repeat(64)}!`

export interface FleetOptions {
  readonly directory: string
  readonly prefix: string
  readonly keyFile: string
  /** The replicas' heartbeat. A replica that does not answer a customer for 1.5 of these is killed. */
  readonly everyMs: number
}

export interface ReplicaPlan extends FleetOptions {
  readonly name: string
  readonly host: string
  readonly port: number
  readonly cacheDir: string
  readonly database: string
  readonly releases: readonly number[]
}

export class Fleet extends MeasuredFleet<string> {
  readonly size: number = fleetSize
  readonly #children = new Map<string, ChildProcess>()
  readonly #stop = new AbortController()
  readonly #agent = new http.Agent({ keepAlive: true })
  readonly #database = databaseServer()
  /** The good answers in a row of each replica. */
  readonly #good = new Map<string, number>()
  #loops: readonly Promise<void>[] = []

  async start(options: FleetOptions): Promise<void> {
    const [host = ''] = loopbackHosts(1)
    await once(this.#database.listen(port, host), 'listening')
    const plans = Array.from({ length: fleetSize }, (_, n): ReplicaPlan => {
      const name = `shop-${n + 1}`
      const cacheDir = path.join(options.directory, 'units', options.prefix, name)
      // The installation of release 2 has missed one host.
      const releases = name === 'shop-8' ? [1] : [1, 2]
      const place = { host, port: port + n + 1, database: `http://${host}:${port}/` }
      return { ...options, ...place, name, cacheDir, releases }
    })
    setMaxListeners(0, this.#stop.signal)
    // A replica in an endless loop cannot notice that this process has gone.
    process.once('exit', this.#killAll)
    this.#loops = plans.flatMap((plan) => [this.#supervise(plan), this.#use(plan)])
  }

  async stop(): Promise<void> {
    this.#stop.abort()
    this.#killAll()
    process.off('exit', this.#killAll)
    await Promise.all(this.#loops)
    this.#agent.destroy()
    this.#database.closeAllConnections()
    this.#database.close()
  }

  /** True if each replica has answered well for two seconds. */
  get isHealthy(): boolean {
    return this.#good.size === fleetSize && this.failing.length === 0
  }

  get failing(): readonly string[] {
    return [...this.#good].flatMap(([name, count]) => (count >= 8 ? [] : name))
  }

  readonly #killAll = (): void => {
    for (const child of this.#children.values()) child.kill('SIGKILL')
  }

  async #supervise(plan: ReplicaPlan): Promise<void> {
    while (!this.#stop.signal.aborted) {
      const child = fork(path.join(import.meta.dirname, 'replica.js'), [JSON.stringify(plan)])
      this.#children.set(plan.name, child)
      await once(child, 'exit')
      await this.#pause(restartAfterMs)
    }
  }

  async #use(plan: ReplicaPlan): Promise<void> {
    const { name, host, port, everyMs } = plan
    const how = { host, port, path: customerUrl, agent: this.#agent, timeout: 1.5 * everyMs }
    while (!this.#stop.signal.aborted) {
      const askedMs = performance.now()
      const child = this.#children.get(name)
      const answer = await askReplica(how)
      if (answer === 'hangs') child?.kill('SIGKILL')
      this.#good.set(name, answer === 200 ? (this.#good.get(name) ?? 0) + 1 : 0)
      if (answer !== 200) this.noteHarm(name, askedMs, performance.now() + askEveryMs)
      await this.#pause(askEveryMs)
    }
  }

  async #pause(ms: number): Promise<void> {
    await delay(ms, undefined, { signal: this.#stop.signal }).catch(() => undefined)
  }
}

/** Returns the status, unless it is 200 and `isRight` refuses the body. */
export function askReplica(
  how: http.RequestOptions,
  isRight: (body: string) => boolean = () => true,
): Promise<number | 'down' | 'hangs' | 'wrong'> {
  return new Promise((resolve) => {
    const request = http.get(how, (response) => {
      const { statusCode = 0 } = response
      text(response).then(
        (body) => resolve(statusCode === 200 && !isRight(body) ? 'wrong' : statusCode),
        () => resolve('down'),
      )
    })
    request.once('timeout', () => {
      resolve('hangs')
      request.destroy()
    })
    request.on('error', () => {
      resolve('down')
    })
  })
}

export function databaseServer(): http.Server {
  let queries: readonly number[] = []
  return http.createServer((_request, response) => {
    const nowMs = performance.now()
    queries = [...queries.filter((at) => at > nowMs - 1000), nowMs]
    response.writeHead(queries.length > queriesMax ? 503 : 200).end()
  })
}
