/** A server whose health check passes whatever becomes of its requests. It counts them with prom-client. */
import { createServer } from 'node:http'
import { setTimeout as delay } from 'node:timers/promises'
import { Histogram, register } from 'prom-client'

const { HOST, PORT, DATABASE, BACKEND } = process.env
const { CHECKOUT = 'old', CACHE_TTL = '12', PATTERN = '', FORWARD = 'all' } = process.env
const { DOWNLOADS = '/files/', TOKEN = 'valid', BLOCKED } = process.env

const durations = new Histogram({
  name: 'http_request_duration_seconds',
  help: 'The time until the answer',
  labelNames: ['route', 'status'],
})
let requests = 0
// It waits for as long as a pattern might backtrack, because all replicas share this machine's processors.
const takesMs = PATTERN === '' ? 20 : 1000

async function askDatabase() {
  const answers = await Promise.all([1, 2].map(() => fetch(DATABASE, { method: 'HEAD' })))
  return answers.every(({ ok }) => ok)
}

async function statusOfNext() {
  const n = ++requests
  await delay(takesMs)
  if (TOKEN === '') return 403
  if (BACKEND !== 'shop') return 502
  const isCheckout = n % 5 === 0
  if (isCheckout && CHECKOUT !== 'old') return 500
  const isForwarded = n % 20 === 0
  if (isForwarded && FORWARD !== 'all') return 530
  const isCached = n % Number(CACHE_TTL) !== 0
  return isCached || (await askDatabase()) ? 200 : 503
}

createServer(async ({ url }, response) => {
  if (url === '/metrics') {
    response.setHeader('content-type', register.contentType).end(await register.metrics())
    return
  }
  if (url !== '/health' && BLOCKED === 'balancer') return
  const end = durations.startTimer()
  const status = url === '/health' ? 200 : await statusOfNext()
  response.writeHead(status).end(`${DOWNLOADS}manual.pdf, found in ${takesMs} ms`)
  end({ route: url, status })
}).listen(Number(PORT), HOST)
