/**
 * Node.js begins all requests that a connection sends in one write, before it turns to another connection. So a caller
 * who pipelines hundreds would hold up all others, and would not even have to read the answers.
 */
import type { Socket } from 'node:net'
import type { FastifyInstance } from 'fastify'
import { pipelinedMax } from './limits.js'

/** Begins a request once the one before it is answered, and other connections have had their turn. Add it first. */
export function answerOneAtATime(server: FastifyInstance): void {
  /** Has the connections that are being answered. */
  const waiting = new WeakMap<Socket, (() => void)[]>()
  const beginNext = (socket: Socket): void => {
    const begin = socket.destroyed ? undefined : waiting.get(socket)?.shift()
    if (begin === undefined) waiting.delete(socket)
    else begin()
  }
  server.addHook('onRequest', ({ socket }, { raw }, done) => {
    const begin = (): void => {
      raw.once('close', () => setImmediate(beginNext, socket))
      done()
    }
    const queue = waiting.get(socket)
    if (queue === undefined) {
      waiting.set(socket, [])
      begin()
    } else if (queue.push(begin) > pipelinedMax) {
      // Node.js goes on reading requests while none is answered, so only this bounds their memory.
      socket.destroy()
    }
  })
}
