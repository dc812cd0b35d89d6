/**
 * The source from which a node reads the application's error rate: its own Prometheus if that is installed (Debian:
 * `apt-get install prometheus`), or else a stand-in that scrapes the same counters and answers the same queries.
 */
import { spawn, spawnSync } from 'node:child_process'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import path from 'node:path'

const readEveryMs = 1000
const windowMs = 5 * readEveryMs
const outputLengthMax = 2000

export const errorsOf = (service: string): string => `sum(rate(${service}_errors_total[5s]))`

export const hasPrometheus = (): boolean => spawnSync('prometheus', ['--version']).status === 0

export interface Address {
  readonly host: string
  readonly port: number
}

export interface MetricsSource {
  /** Returns the last part of the source's output. */
  output(): string
  /** Resolves once the source has stopped writing files. */
  stop(): Promise<void>
}

/** Tells each node of a cluster that has not started yet where its source `metrics` is. */
export async function setSources(directory: string, addresses: readonly Address[]): Promise<void> {
  for (const [n, { host, port }] of addresses.entries()) {
    const file = path.join(directory, 'nodes', `node-${n + 1}`, 'node.json')
    const config = JSON.parse(await readFile(file, 'utf8')) as object
    const signals = [{ source: 'metrics', url: `http://${host}:${port}` }]
    await writeFile(file, JSON.stringify({ ...config, signals }))
  }
}

/** Starts a Prometheus that scrapes the services at `urls`. */
export async function startPrometheus(
  { host, port }: Address,
  urls: readonly string[],
  directory: string,
): Promise<MetricsSource> {
  await mkdir(directory, { recursive: true })
  const config = path.join(directory, 'prometheus.json')
  const targets = urls.map((url) => url.replace('http://', ''))
  // Prometheus reads YAML, and JSON is valid YAML.
  await writeFile(
    config,
    JSON.stringify({
      global: { scrape_interval: '1s' },
      scrape_configs: [{ job_name: 'application', static_configs: [{ targets }] }],
    }),
  )
  const child = spawn(
    'prometheus',
    [
      `--config.file=${config}`,
      `--storage.tsdb.path=${path.join(directory, 'data')}`,
      `--web.listen-address=${host}:${port}`,
    ],
    { stdio: ['ignore', 'ignore', 'pipe'] },
  )
  let output = ''
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    output = (output + text).slice(-outputLengthMax)
  })
  const closed = new Promise((resolve) => child.once('close', resolve))
  // Its data is thrown away, so it needs no clean shutdown.
  const end = (): void => {
    child.kill('SIGKILL')
  }
  process.once('exit', end)
  return {
    output: () => output,
    stop: async () => {
      end()
      await closed
    },
  }
}

/** Starts a stand-in for Prometheus that only answers the queries of {@link errorsOf}. */
export function startStandIn({ host, port }: Address, urls: readonly string[]): MetricsSource {
  const readings: { readonly at: number; readonly counters: ReadonlyMap<string, number> }[] = []
  const timer = setInterval(() => {
    void Promise.all(urls.map(async (url) => (await fetch(`${url}/metrics`)).text())).then(
      (pages) => {
        const lines = pages.flatMap((page) => page.trim().split('\n'))
        const counters = new Map(
          lines.map((line) => {
            const [name = '', value] = line.split(' ')
            return [name, Number(value)] as const
          }),
        )
        readings.push({ at: Date.now(), counters })
      },
      // Skip this scrape if a service is down.
      () => undefined,
    )
  }, readEveryMs)
  const server = createServer((request, response) => {
    const query = new URL(request.url ?? '/', 'http://stand-in').searchParams.get('query') ?? ''
    const counter = /\w+_total/.exec(query)?.[0] ?? ''
    const last = readings.at(-1)
    const first = readings.find(({ at }) => last !== undefined && at >= last.at - windowMs)
    const seconds = last === undefined || first === undefined ? 0 : (last.at - first.at) / 1000
    const grown = (last?.counters.get(counter) ?? 0) - (first?.counters.get(counter) ?? 0)
    const value = [Date.now() / 1000, String(grown / seconds)]
    const result = seconds === 0 ? [] : [{ metric: {}, value }]
    response.setHeader('content-type', 'application/json')
    response.end(JSON.stringify({ status: 'success', data: { resultType: 'vector', result } }))
  }).listen(port, host)
  return {
    output: () => '',
    stop: () => {
      clearInterval(timer)
      server.close()
      return Promise.resolve()
    },
  }
}
