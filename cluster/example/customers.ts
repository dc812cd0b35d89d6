/** The traffic of the example, by which the nodes judge a change. */
import { get } from 'node:http'
import { setTimeout as delay } from 'node:timers/promises'

/** With the time of an answer, that makes about seven requests a second. */
const pauseMs = 120
const timeoutMs = 5000

/** Sends one request after the other until `signal` aborts. The replica counts them, so the answers are dropped. */
export async function sendCustomers(url: URL, signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    await new Promise((resolve) => {
      const request = get(url, { timeout: timeoutMs }, (response) => response.resume())
      request.on('timeout', () => request.destroy())
      // The port is closed while the program restarts.
      request.on('error', resolve).on('close', resolve)
    })
    await delay(pauseMs)
  }
}
