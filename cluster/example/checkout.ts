/** A service of the example cluster. It knows nothing of Countersign, and reads its settings from its environment. */
import { randomInt } from 'node:crypto'
import { createServer } from 'node:http'
import { setTimeout as delay } from 'node:timers/promises'

const { currency = 'EUR', items = '20', retries = '0' } = process.env
const { database_timeout_ms = '2000' } = process.env
const [host, port] = process.argv.slice(2)

function refuse(message: string): never {
  console.error(message)
  process.exit(1)
}

if (!Intl.supportedValuesOf('currency').includes(currency)) refuse(`unknown currency ${currency}`)
for (const [name, value] of Object.entries({ items, retries, database_timeout_ms })) {
  if (!/^\d+$/.test(value)) refuse(`${name} must be a whole number, and is ${value}`)
}

const answered = { 200: 0, 504: 0 }

/** The usual counter of a Prometheus library. It is written out, because this file runs without packages. */
function metrics(): string {
  const lines = Object.entries(answered).map(
    ([status, count]) => `http_requests_total{route="/",status="${status}"} ${count}\n`,
  )
  return `# TYPE http_requests_total counter\n${lines.join('')}`
}

/** Returns false if the made-up database takes too long. */
async function askDatabase(): Promise<boolean> {
  const takesMs = randomInt(10, 40)
  await delay(takesMs)
  return takesMs <= Number(database_timeout_ms)
}

createServer(({ url }, response) => {
  response.setHeader('content-type', 'text/plain')
  if (url === '/health') response.end('ok\n')
  else if (url === '/metrics') response.end(metrics())
  else {
    void askDatabase().then((isInTime) => {
      const status = isInTime ? 200 : 504
      answered[status] += 1
      response
        .writeHead(status)
        .end(
          isInTime
            ? `Prices are in ${currency}. A cart holds ${items} items. A failed checkout is retried ${retries} times.\n`
            : 'The database did not answer in time.\n',
        )
    })
  }
}).listen(Number(port), host)
