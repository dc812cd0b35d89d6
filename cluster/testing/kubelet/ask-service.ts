/**
 * Runs in the machine. Asks the URL ten times a second until its standard input ends, and prints a line for each request:
 * `ok` or what went wrong. Each request has a new connection, so that the Service chooses a pod for it.
 */
import { once } from 'node:events'
import { get, type IncomingMessage } from 'node:http'
import { text } from 'node:stream/consumers'

const [url = ''] = process.argv.slice(2)

async function ask(): Promise<string> {
  const request = get(url, { agent: false, signal: AbortSignal.timeout(60_000) })
  const [response] = (await once(request, 'response')) as [IncomingMessage]
  await text(response)
  return response.statusCode === 200 ? 'ok' : `status ${response.statusCode}`
}

const timer = setInterval(() => {
  void ask().catch(String).then(console.log)
}, 100)
await text(process.stdin)
clearInterval(timer)
