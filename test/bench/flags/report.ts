/** `npm run bench -- --flags`: an evaluation at the local port of `exec` beside a bare fastify route, and the port's memory. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { setTimeout as delay } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { Client } from 'undici'
import { ProcessCluster } from '../../../cluster/testing/harness/process-cluster.js'
import { programPath } from '../../../cluster/testing/harness/program.js'
import { forGlobexAnd } from '../../support/flags.js'
import { progress, type BenchFlags } from '../command-line.js'
import { anonymousMiB, median } from '../cost.js'
import { markdownTable } from '../markdown-table.js'

const evaluationsInRound = 5000
/** V8 gives back what a start has used after about half a minute of rest. */
const restMs = 45_000

interface Server {
  readonly pid: number
  readonly url: string
  readonly token: string
  stop(): Promise<unknown>
}

async function start(words: readonly string[]): Promise<Server> {
  const child = spawn(process.execPath, words, { stdio: ['ignore', 'pipe', 'inherit'] })
  const [line] = (await once(createInterface(child.stdout), 'line')) as [string]
  const [url = '', token = ''] = line.split(' ')
  return { pid: child.pid ?? 0, url, token, stop: () => (child.kill(), once(child, 'exit')) }
}

/** Returns the median time in microseconds, one request after another on one connection. */
async function timeEvaluations({ url, token }: Server): Promise<number> {
  const client = new Client(url)
  const headers = { 'content-type': 'application/json', 'x-api-key': token }
  const request = { method: 'POST', path: '/ofrep/v1/evaluate/flags/checkout', headers } as const
  const times: number[] = []
  for (let user = 0; user < evaluationsInRound; user++) {
    const body = JSON.stringify({ context: { targetingKey: `user-${user}`, customer: 'acme' } })
    const beganMs = performance.now()
    const answer = await client.request({ ...request, body })
    const text = await answer.body.text()
    times.push(1000 * (performance.now() - beganMs))
    if (answer.statusCode !== 200) throw new Error(text)
  }
  await client.close()
  return median(times)
}

export async function runFlags({ quick, json }: BenchFlags): Promise<number> {
  const cluster = await ProcessCluster.open({ nodes: 1 })
  const servers: Server[] = []
  try {
    const flags = Array.from(
      { length: 100 },
      (_, n) => [`/prod/shop/flags/f${n}`, forGlobexAnd(n)] as const,
    )
    await cluster.carry('Flags', {
      ...Object.fromEntries(flags),
      '/prod/shop/flags/checkout': forGlobexAnd(50),
    })
    const exec = [programPath, 'exec', '/prod/shop/', `--dir=${cluster.directory}`]
    const program = [
      '--',
      'sh',
      '-c',
      'echo $OFREP_ENDPOINT $COUNTERSIGN_SERVE_TOKEN; exec sleep 900',
    ]
    const serving = [...exec, '--serve=127.0.0.1:0', ...program]
    // The first start of a build compiles code that later starts find in a cache.
    await (await start(serving)).stop()
    const bareServer = fileURLToPath(new URL('bare-server.js', import.meta.url))
    for (const words of [[...exec, ...program], serving, [bareServer]])
      servers.push(await start(words))
    const [plain, port, bare] = servers as [Server, Server, Server]
    progress('at rest')
    await delay(quick === true ? 1000 : restMs)
    const restMiB = { plain: anonymousMiB(plain.pid), port: anonymousMiB(port.pid) }
    const rounds = { port: [] as number[], bare: [] as number[] }
    for (let round = quick === true ? 2 : 7; round > 0; round--) {
      progress(`${round} rounds to go`)
      rounds.port.push(await timeEvaluations(port))
      rounds.bare.push(await timeEvaluations(bare))
    }
    progress('')
    const micros = { port: median(rounds.port), bare: median(rounds.bare) }
    const loadedMiB = anonymousMiB(port.pid)
    const rows = [
      [
        'an evaluation',
        `${micros.port.toFixed(0)} µs`,
        `${(micros.port / micros.bare).toFixed(2)} times a bare fastify route`,
      ],
      ...Object.entries({ 'at rest': restMiB.port, 'after these evaluations': loadedMiB }).map(
        ([when, mib]) => [
          `own memory ${when}`,
          `${mib.toFixed(0)} MiB`,
          `${(mib - restMiB.plain).toFixed(0)} MiB more than exec without a port`,
        ],
      ),
    ]
    const table = markdownTable(['exec --serve', 'measured', 'compared'], rows).join('\n')
    console.log(json === true ? JSON.stringify({ micros, restMiB, loadedMiB }) : table)
    return 0
  } finally {
    await Promise.all(servers.map((server) => server.stop()))
    await cluster.close()
  }
}
