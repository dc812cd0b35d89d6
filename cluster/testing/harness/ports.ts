/**
 * Reserves TCP ports on 127.0.0.1, the only loopback address that every system has.
 *
 * A port must stay ours while nothing listens on it, as when its node was killed. So this process holds the UDP port of
 * the same number as a lock. Other clusters cannot take that lock, and the system releases it however the process ends.
 */
import { randomInt } from 'node:crypto'
import dgram from 'node:dgram'
import { once, type EventEmitter } from 'node:events'
import net from 'node:net'
import { systemCodeOf } from '../../../src/base/errors.js'

export const localHost = '127.0.0.1'

/** Systems give ports to outgoing connections without asking for our lock: by default, from 32768 or 49152 on. */
const range = { first: 10_000, count: 20_000 } as const

/** Returns a port P, and reserves P plus each offset until this process ends. */
export async function reservePort(offsets: readonly number[] = [0]): Promise<number> {
  // A random start keeps a new cluster away from the clients of one that has just ended.
  const start = randomInt(range.count)
  for (let step = 0; step < range.count; step += 1) {
    const port = range.first + ((start + step) % range.count)
    if (await tryToReserve(offsets.map((offset) => port + offset))) return port
  }
  throw new Error(`No port is free on ${localHost}.`)
}

/** Reserves all of these ports, or none. */
export async function tryToReserve(ports: readonly number[]): Promise<boolean> {
  const locks: dgram.Socket[] = []
  for (const port of ports) {
    const lock = dgram.createSocket('udp4').unref()
    locks.push(lock)
    // The lock comes first, because the probe would be in the way of the port's owner.
    if ((await isBound(lock.bind(port, localHost))) && (await isFree(port))) continue
    for (const each of locks) each.close()
    return false
  }
  return true
}

async function isFree(port: number): Promise<boolean> {
  const probe = net.createServer((socket) => socket.destroy())
  if (!(await isBound(probe.listen(port, localHost)))) return false
  await once(probe.close(), 'close')
  return true
}

async function isBound(socket: EventEmitter): Promise<boolean> {
  try {
    await once(socket, 'listening')
    return true
  } catch (error) {
    if (systemCodeOf(error) === 'EADDRINUSE') return false
    throw error
  }
}
