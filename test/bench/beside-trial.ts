/** Measures a live server alone, beside a busy trial, and beside the same load without a sandbox (docs/reference/trials.md#isolation). */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { connect } from 'node:net'
import { open, startShell } from '../daemons/sandbox/harness.js'

const rounds = 5
const seconds = 3
const connections = 4
/** Each loop has a session of its own, which defeats `nice` on a kernel with autogroups. */
const busyLoops = `for n in 1 2 3 4; do setsid timeout ${seconds} sh -c 'while :; do :; done' & done; wait`
const hashServer = `const data = Buffer.alloc(100000)
const server = net.createServer((socket) => socket.on('data', () => socket.write(require('crypto').hash('sha1', data))))
server.listen(0, '127.0.0.1', () => console.log(String(server.address().port)))`

const quantileOf = (numbers: readonly number[], share: number): number =>
  numbers.toSorted((a, b) => a - b)[Math.floor(share * numbers.length)]!

/** Returns the latency of each request. */
async function measure(port: number): Promise<number[]> {
  const latencies: number[] = []
  const end = performance.now() + 1000 * seconds
  const ask = async (): Promise<void> => {
    const socket = connect(port, '127.0.0.1')
    for (let sent = performance.now(); sent < end; sent = performance.now()) {
      socket.write('?')
      await once(socket, 'data')
      latencies.push(performance.now() - sent)
    }
    socket.end()
  }
  await Promise.all(Array.from({ length: connections }, ask))
  return latencies
}

function printRatios(name: string, beside: readonly number[][], alone: readonly number[][]): void {
  const ratio = (figureOf: (run: number[]) => number): string =>
    quantileOf(
      beside.map((run, at) => figureOf(run) / figureOf(alone[at]!)),
      0.5,
    ).toFixed(2)
  console.log(
    `${name}: throughput ${ratio((run) => run.length)}, median ${ratio((run) => quantileOf(run, 0.5))}, p99 ${ratio((run) => quantileOf(run, 0.99))}`,
  )
}

const server = spawn(process.execPath, ['-e', hashServer])
try {
  const port = Number(String(await once(server.stdout, 'data')))
  const runs: Record<'alone' | 'trial' | 'bare', number[][]> = { alone: [], trial: [], bare: [] }
  for (let round = 0; round < rounds; round++) {
    runs.alone.push(await measure(port))
    const sandbox = await open()
    startShell(sandbox, busyLoops)
    runs.trial.push(await measure(port))
    await sandbox.close()
    const ended = once(spawn('sh', ['-c', busyLoops]), 'exit')
    runs.bare.push(await measure(port))
    await ended
  }
  printRatios('beside a busy trial', runs.trial, runs.alone)
  printRatios('beside the same load without a sandbox', runs.bare, runs.alone)
} finally {
  server.kill()
}
