import { once } from 'node:events'
import net from 'node:net'
import type { Test } from 'tap'

/** An address that says when it is dialled, and never answers. */
export async function silentListener(
  t: Test,
): Promise<{ address: string; dialled: Promise<unknown> }> {
  const sockets = new Set<net.Socket>()
  const server = net.createServer((socket) => {
    sockets.add(socket.on('error', () => socket.destroy()))
  })
  t.teardown(() => {
    server.close()
    for (const socket of sockets) socket.destroy()
  })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as net.AddressInfo
  return { address: `127.0.0.1:${port}`, dialled: once(server, 'connection') }
}
