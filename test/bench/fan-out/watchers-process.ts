/**
 * A process with many watchers of one server. It speaks gRPC as raw HTTP/2, because a client library would cost more
 * than the server. For each change it reports to its parent when the first watcher, 99% and all of them had received
 * it.
 */
import http2 from 'node:http2'
import { percentile } from '../cost.js'
import { nowMs, type ArrivalTimes } from '../edge/reader-pool.js'
import { numberMark, type WatchTarget } from './watch-target.js'

const watched = JSON.parse(process.argv[2] ?? '') as WatchTarget
const size = Number(process.argv[3])
/** Watchers share connections, like services that have several watches each. */
const connections = 100
const openedAtOnce = 500

let arrivals: number[] = []

function report(message: ArrivalTimes | 'open'): void {
  process.send?.(message)
}

/** Each gRPC message starts with a compression flag and its length. */
const headBytes = 5

function framed(message: Buffer): Buffer {
  const head = Buffer.alloc(headBytes)
  head.writeUInt32BE(message.length, 1)
  return Buffer.concat([head, message])
}

function requestOf(watcher: number): Buffer {
  const text = Buffer.from(watched.request, 'base64').toString('latin1')
  const own = text.replace(numberMark, String(watcher).padStart(numberMark.length, '0'))
  return framed(Buffer.from(own, 'latin1'))
}

const marker = Buffer.from(watched.marker)
const sessions = Array.from({ length: connections }, () =>
  http2.connect(watched.url, watched.ca === undefined ? {} : { ca: watched.ca }),
)

function received(): void {
  arrivals.push(nowMs())
  if (arrivals.length < size) return
  report({ first: arrivals[0] ?? 0, p99: percentile(arrivals, 0.99), last: arrivals.at(-1) ?? 0 })
  arrivals = []
}

/** Resolves on the first response, which shows that the watch is established. */
function follow(session: http2.ClientHttp2Session, request: Buffer): Promise<void> {
  return new Promise((resolve) => {
    const stream = session.request({
      ':method': 'POST',
      ':path': watched.path,
      te: 'trailers',
      'content-type': 'application/grpc',
    })
    if (watched.answersWhenEnded) stream.end(request)
    else stream.write(request)
    let unread = Buffer.alloc(0)
    stream.on('data', (bytes: Buffer) => {
      resolve()
      // A chunk may hold part of a message, or several messages.
      unread = Buffer.concat([unread, bytes])
      while (unread.length >= headBytes) {
        const end = headBytes + unread.readUInt32BE(1)
        if (unread.length < end) return
        if (unread.subarray(headBytes, end).includes(marker)) received()
        unread = unread.subarray(end)
      }
    })
    stream.on('close', () => {
      throw new Error('the server closed a watch')
    })
  })
}

for (let open = 0; open < size; open += openedAtOnce) {
  const some = Array.from({ length: Math.min(openedAtOnce, size - open) }, (_, n) => {
    const session = sessions[(open + n) % connections]
    if (session === undefined) throw new Error('there is no connection')
    return follow(session, requestOf(open + n))
  })
  await Promise.all(some)
}
report('open')
