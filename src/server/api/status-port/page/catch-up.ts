/**
 * Where all nodes share an address, one may tell the page of a change and another be asked for it. So the page names the
 * index that it has heard of, and a node that is behind waits briefly for it.
 */
import type { FastifyInstance } from 'fastify'
import type { NodePort } from '../../../node/ports/index.js'

const waitMsMax = 1000

export function addCatchUp(server: FastifyInstance, node: NodePort): void {
  server.addHook('onRequest', ({ headers }, _reply, done) => {
    const wanted = headers['countersign-index']
    const isBehind = (): boolean => node.present.revision() < Number(wanted)
    if (wanted === undefined || !isBehind()) {
      done()
      return
    }
    const finish = (): void => {
      clearTimeout(timer)
      applied.close()
      // The request must not be served in the middle of applying an entry.
      setImmediate(done)
    }
    const timer = setTimeout(finish, waitMsMax)
    const applied = node.onApplied(() => {
      if (!isBehind()) finish()
    })
  })
}
