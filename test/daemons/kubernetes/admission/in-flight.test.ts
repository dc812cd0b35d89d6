// @integration
/** Who loses connections and bytes when callers hold too many. */
import { once } from 'node:events'
import { createServer, type IncomingMessage } from 'node:http'
import { connect, type AddressInfo, type Socket } from 'node:net'
import { PassThrough } from 'node:stream'
import t from 'tap'
import {
  FairShare,
  type ShareClaim,
} from '../../../../src/daemons/kubernetes/admission/fair-share.js'
import {
  limitConnections,
  readBody,
} from '../../../../src/daemons/kubernetes/admission/in-flight.js'
import { admissionLimits } from '../../../../src/daemons/kubernetes/admission/limits.js'

await t.test('the address that holds the most loses its oldest claim', (t) => {
  const lost: string[] = []
  const claim = (name: string): ShareClaim => ({
    address: name[0]!,
    evicted: () => lost.push(name),
  })
  const a1 = claim('a1')
  const b1 = claim('b1')
  const b2 = claim('b2')
  const b3 = claim('b3')
  const share = new FairShare(10)
  share.add(a1, 4)
  for (const each of [b1, b2, b3]) share.add(each, 2)
  t.same(lost, [], 'at the limit')
  share.renew(b1)
  share.add(a1, 1)
  t.same(lost, ['b2'])
  t.same([share.release(b2), share.release(b3)], [0, 2])
  share.add(a1, 4)
  t.same(lost, ['b2', 'a1'])
  t.end()
})

await t.test('idle connections make room for a new one, and one in use stays', async (t) => {
  const server = createServer((_request, response) => response.end())
  limitConnections(server, 3)
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => {
    server.close().closeAllConnections()
  })
  async function open(): Promise<Socket> {
    const socket = connect((server.address() as AddressInfo).port, '127.0.0.1')
    await once(server, 'connection')
    return socket.resume()
  }
  async function ask(socket: Socket): Promise<string> {
    socket.write('GET / HTTP/1.1\r\nhost: a\r\n\r\n')
    return String((await once(socket, 'data'))[0])
  }
  const [used, idle] = [await open(), await open(), await open()]
  await ask(used)
  const closed = once(idle, 'close')
  const late = await open()
  await closed
  for (const socket of [used, late]) t.match(await ask(socket), '200 OK')
})

function arriving(share: FairShare): { stream: PassThrough; body: Promise<Buffer> } {
  const stream = new PassThrough({ objectMode: true })
  const request = Object.assign(stream, { headers: {}, socket: { remoteAddress: 'a' } })
  return { stream, body: readBody(request as unknown as IncomingMessage, share) }
}

await t.test('a body without a length is bounded too, in bytes and in pieces', async (t) => {
  const { reviewBytesMax, reviewPiecesMax, bytesInFlightMax } = admissionLimits
  const share = new FairShare(bytesInFlightMax)
  const send = (pieces: number, bytes: number): Promise<Buffer> => {
    const { stream, body } = arriving(share)
    for (let n = 0; n < pieces; n++) stream.write(Buffer.alloc(bytes))
    stream.end()
    return body
  }
  t.equal((await send(reviewPiecesMax, reviewBytesMax / reviewPiecesMax)).length, reviewBytesMax)
  await t.rejects(send(1, reviewBytesMax + 1), { code: 'TOO_LARGE' })
  await t.rejects(send(reviewPiecesMax + 1, 1), { code: 'TOO_LARGE' })
})

await t.test('a request gives its bytes back, however it ends', async (t) => {
  const share = new FairShare(10_000)
  const waiting = arriving(share)
  waiting.stream.write(Buffer.alloc(1000))
  for (const end of ['end', 'destroy', 'end'] as const) {
    const { stream, body } = arriving(share)
    const arrived = once(stream, 'data')
    stream.write(Buffer.alloc(7000))
    await arrived
    stream[end]()
    await body.catch(() => null)
  }
  waiting.stream.end()
  t.equal((await waiting.body).length, 1000)
})
