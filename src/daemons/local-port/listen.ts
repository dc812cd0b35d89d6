/** Binds the local port, also in the place of a socket that a killed process has left behind. */
import { once } from 'node:events'
import { lstat, rm } from 'node:fs/promises'
import { connect, type AddressInfo } from 'node:net'
import type { FastifyInstance } from 'fastify'
import { systemCodeOf } from '../../base/errors.js'
import { badInput } from '../../base/failures.js'
import { urlOf, type ServeAddress } from '../serve-address.js'

/** Returns the URL of the port. Throws INPUT_INVALID. */
export async function listenAt(server: FastifyInstance, address: ServeAddress): Promise<string> {
  try {
    if ('path' in address) {
      if (await isAbandoned(address.path)) await rm(address.path)
      // The program may run as another user, and the token keeps others out.
      await server.listen({ path: address.path, readableAll: true, writableAll: true })
      return urlOf(address)
    }
    await server.listen({ ...address })
    const { address: host, port } = server.server.address() as AddressInfo
    return urlOf({ host, port })
  } catch (thrown) {
    await server.close()
    const place = 'path' in address ? address.path : `port ${address.port} of ${address.host}`
    throw badInput(
      `Cannot serve values at ${place} (${systemCodeOf(thrown) ?? 'unknown cause'}).`,
      'Give each replica an address that nothing else uses. With exec, port 0 takes any free one.',
    )
  }
}

async function isAbandoned(path: string): Promise<boolean> {
  if ((await lstat(path).catch(() => undefined))?.isSocket() !== true) return false
  const socket = connect(path)
  const failure = await once(socket, 'connect').then(() => undefined, systemCodeOf)
  socket.destroy()
  return failure === 'ECONNREFUSED'
}
