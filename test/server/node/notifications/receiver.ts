/** A local webhook receiver that a test can make slow or broken. */
import { createHmac } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'

export interface Received {
  readonly id: string
  readonly timestamp: number
  readonly isSigned: boolean
  readonly body: { readonly type: string; readonly text: string; readonly data: object }
}

export interface Receiver {
  readonly url: string
  readonly received: readonly Received[]
  /** False if the receiver accepts requests and never responds. */
  readonly isAnswering: boolean
  /** Resolves once `count` requests have arrived. */
  until(count: number): Promise<void>
  close(): void
}

export const secret = Buffer.alloc(32, 7)

/** `answer` responds to the n-th request, counted from 0. If it is null, no request gets a response. */
export async function receiver(
  answer: ((n: number, response: ServerResponse) => void) | null,
): Promise<Receiver> {
  const received: Received[] = []
  let told: () => void = () => undefined
  const server = createServer((request, response) => {
    const parts: Buffer[] = []
    request.on('data', (part: Buffer) => parts.push(part))
    request.on('end', () => {
      const text = Buffer.concat(parts).toString()
      const [id, timestamp, signature] = ['id', 'timestamp', 'signature'].map((name) =>
        String(request.headers[`webhook-${name}`]),
      ) as [string, string, string]
      const expected = createHmac('sha256', secret).update(`${id}.${timestamp}.${text}`)
      received.push({
        id,
        timestamp: Number(timestamp),
        isSigned: signature === `v1,${expected.digest('base64')}`,
        body: JSON.parse(text) as Received['body'],
      })
      answer?.(received.length - 1, response)
      told()
    })
  })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/hook?token=1`,
    received,
    isAnswering: answer !== null,
    async until(count) {
      while (received.length < count) {
        await new Promise<void>((resolve) => {
          told = resolve
        })
      }
    },
    close: () => {
      server.closeAllConnections()
      server.close()
    },
  }
}
