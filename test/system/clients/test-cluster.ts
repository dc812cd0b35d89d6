/**
 * An example cluster for the tests of a client in another language. They find its folder in COUNTERSIGN_DIR, and
 * request faults with a POST to COUNTERSIGN_FAULTS.
 */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import { launch, type RunningCluster } from '../../../src/tasks/provisioning/launcher/launch.js'
import { loopbackHosts } from '../../../cluster/testing/harness/loopback.js'
import { runProgram } from '../../../cluster/testing/harness/program.js'
import { connect, readClusterDirectory } from '../../../src/client/api/index.js'
import { environmentName } from '../../../src/server/node/config/schema.js'

export interface TestCluster {
  readonly cluster: RunningCluster
  readonly environment: Readonly<Record<string, string>>
  stop(): Promise<void>
}

export async function startTestCluster(directory: string): Promise<TestCluster> {
  const places = loopbackHosts(3).map((host, n) => `--node=node-${n + 1}=${host}`)
  const init = ['init', '--example', '--dir', directory, '--also-name', '127.0.0.1', ...places]
  const made = await runProgram(init)
  if (made.code !== 0) throw new Error(made.stderr)
  // The smallest budget, so that a test can use it up.
  const environment = { [environmentName('limits.keyBytesPerDay')]: String(2 * 1024 * 1024) }
  const cluster = await launch({ directory, environment })
  const { ca } = await readClusterDirectory(directory)
  const client = connect({ addresses: cluster.file.nodes.map((node) => node.client), ca })

  /** The test file's own time limit ends the wait. */
  async function nodeThat(holds: (status: Awaited<ReturnType<typeof client.status>>) => boolean) {
    for (;;) {
      for (const { id, client: address } of cluster.file.nodes) {
        if (holds(await client.status(address))) return cluster.node(id)
      }
      await delay(50)
    }
  }
  const watched = () => nodeThat(({ watchers }) => watchers > 0)
  const faults: Readonly<Record<string, () => Promise<unknown>>> = {
    '/kill-leader': async () => (await nodeThat(({ role }) => role === 'leader')).kill(),
    '/kill-watched': async () => (await watched()).kill(),
    '/freeze-watched': async () => {
      const node = await watched()
      node.freeze()
    },
    '/heal': async () => {
      for (const node of cluster.nodes) {
        if (node.isRunning) node.thaw()
        else node.start()
      }
      await Promise.all(cluster.nodes.map((node) => node.ready()))
    },
  }
  const server = createServer((request, response) => {
    const fault = faults[request.url ?? ''] ?? (() => Promise.reject(new Error('no such fault')))
    fault().then(
      () => response.end(),
      (error: unknown) => response.writeHead(500).end(String(error)),
    )
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  return {
    cluster,
    environment: {
      COUNTERSIGN_DIR: directory,
      COUNTERSIGN_FAULTS: `http://127.0.0.1:${port}`,
    },
    async stop() {
      server.close()
      client.close()
      await cluster.stop()
    },
  }
}
