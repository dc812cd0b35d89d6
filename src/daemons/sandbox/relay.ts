/** Carries the connections to a port inside a sandbox over the driver's link, because no network leads out. */
import { Duplex } from 'node:stream'
import type { DriverLink } from './driver-link.js'

/** The tried program decides how many connections there are and what it sends, and both take memory out here. */
const connectionsMax = 256
const unreadBytesMax = 256 * 1024

/** Resolves when the sandbox has ended. */
export async function relayConnections(
  link: DriverLink,
  accept: (connection: Duplex) => void,
): Promise<void> {
  const open = new Map<number, Duplex>()
  for (;;) {
    const { connection, data } = await link.call({ kind: 'receive' }).result
    if (typeof connection !== 'number') break
    if (typeof data !== 'string') {
      open.get(connection)?.destroy()
      open.delete(connection)
      continue
    }
    if (!open.has(connection)) {
      if (open.size >= connectionsMax) break
      const stream = streamOf(link, connection)
      open.set(connection, stream)
      accept(stream)
    }
    const stream = open.get(connection)
    if (stream?.destroyed === false) stream.push(Buffer.from(data, 'base64'))
    if (stream !== undefined && stream.readableLength > unreadBytesMax) stream.destroy()
  }
  for (const stream of open.values()) stream.destroy()
}

function streamOf(link: DriverLink, connection: number): Duplex {
  return new Duplex({
    read: () => undefined,
    write(bytes: Buffer, _encoding, done) {
      const data = bytes.toString('base64')
      void link.call({ kind: 'send', connection, data }).result.then(() => done())
    },
    final(done) {
      this.destroy()
      done()
    },
    destroy(error, done) {
      link.call({ kind: 'send', connection })
      done(error)
    },
  })
}
