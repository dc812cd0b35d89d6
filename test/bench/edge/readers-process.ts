/**
 * A process with many readers of one edge, each holding an event stream open. For each change it reports to its parent
 * when the first reader, 99% and all of them had received it.
 */
import { once } from 'node:events'
import net from 'node:net'
import { percentile } from '../cost.js'
import { nowMs, type ArrivalTimes } from './reader-pool.js'

/** The backlog of a listening socket is limited. */
const openedAtOnce = 200

const [host = '', port = '', path = '', count = ''] = process.argv.slice(2)
const size = Number(count)
const request = `GET ${path} HTTP/1.1\r\nhost: ${host}:${port}\r\naccept: text/event-stream\r\n\r\n`
let arrivals: number[] = []

function report(message: ArrivalTimes | 'open'): void {
  process.send?.(message)
}

async function follow(): Promise<void> {
  const socket = net.connect({ host, port: Number(port), noDelay: true })
  socket.write(request)
  await once(socket, 'data')
  socket.on('data', (bytes: Buffer) => {
    if (!bytes.includes('event: change')) return
    arrivals.push(nowMs())
    if (arrivals.length < size) return
    report({ first: arrivals[0] ?? 0, p99: percentile(arrivals, 0.99), last: arrivals.at(-1) ?? 0 })
    arrivals = []
  })
  socket.on('close', () => {
    throw new Error('the edge closed a stream')
  })
}

for (let open = 0; open < size; open += openedAtOnce) {
  await Promise.all(Array.from({ length: Math.min(openedAtOnce, size - open) }, follow))
}
report('open')
