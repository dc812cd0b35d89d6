/** The requests of customers, each on a new connection. */
import http from 'node:http'
import net from 'node:net'
import { text as readText } from 'node:stream/consumers'

export interface Answer {
  /** `none` is a closed port or a timeout, which an ordinary restart causes too. */
  readonly kind: 'good' | 'error' | 'none'
  readonly text: string
}

const timeoutMs = 3000
const noAnswer: Answer = { kind: 'none', text: '' }

export async function askHttp(url: string): Promise<Answer> {
  try {
    const response = await new Promise<http.IncomingMessage>((resolve, reject) => {
      const signal = AbortSignal.timeout(timeoutMs)
      http.get(url, { agent: false, signal }, resolve).on('error', reject)
    })
    const text = `${response.rawHeaders.join('\n')}\n${await readText(response)}`
    return { kind: response.statusCode === 200 ? 'good' : 'error', text }
  } catch {
    return noAnswer
  }
}

export async function askRedis(
  host: string,
  port: number,
  commands: readonly string[],
): Promise<Answer> {
  const socket = net.connect({ host, port, signal: AbortSignal.timeout(timeoutMs) })
  socket.write([...commands, 'QUIT', ''].join('\r\n'))
  const text = await readText(socket).catch(() => '')
  if (text === '' || text.startsWith('-LOADING')) return noAnswer
  return { kind: /^-/m.test(text) ? 'error' : 'good', text }
}
