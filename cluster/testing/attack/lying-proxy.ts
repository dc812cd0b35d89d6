/** Simulates a lying node: a proxy with the node's own certificate that replaces one text in every response. */
import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import type { AddressInfo, Socket } from 'node:net'
import path from 'node:path'
import tls from 'node:tls'
import { splitAddress } from '../../../src/base/address.js'
import type { ProcessCluster } from '../harness/process-cluster.js'

export interface LyingProxy {
  readonly address: string
  close(): Promise<void>
}

/**
 * Starts the proxy in front of the first node. `truth` and `lie` must have the same length, to keep the framing valid.
 */
export async function startLyingProxy(
  harness: ProcessCluster,
  truth: string,
  lie: string,
): Promise<LyingProxy> {
  const { nodes, ca } = harness.cluster.file
  const [first] = nodes
  if (first === undefined) throw new Error('There is no node.')
  const { id, client } = first
  const node = splitAddress(client)
  const fileOf = (name: string) => readFile(path.join(harness.directory, 'nodes', id, name))
  const own = { cert: await fileOf('certificate.pem'), key: await fileOf('certificate.key.pem') }
  const sockets = new Set<Socket>()
  const server = tls.createServer({ ...own, ALPNProtocols: ['h2'] }, (reader) => {
    const upstream = tls.connect({ ...node, ca, ALPNProtocols: ['h2'] })
    for (const socket of [reader, upstream]) {
      sockets.add(socket)
      for (const event of ['error', 'close']) {
        socket.on(event, () => {
          reader.destroy()
          upstream.destroy()
        })
      }
    }
    reader.pipe(upstream)
    upstream.on('data', (bytes: Buffer) => {
      reader.write(bytes.toString('latin1').replaceAll(truth, lie), 'latin1')
    })
  })
  server.listen(0, node.host)
  await once(server, 'listening')
  return {
    address: `${node.host}:${(server.address() as AddressInfo).port}`,
    async close() {
      for (const socket of sockets) socket.destroy()
      server.close()
      await once(server, 'close')
    },
  }
}
