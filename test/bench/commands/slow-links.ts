/** Puts a cluster's nodes a round trip away from all clients, while they stay close to each other. */
import { readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { FaultProxy } from '../../../cluster/testing/harness/fault-proxy.js'
import { splitAddress } from '../../../src/base/address.js'
import { readClusterDirectory } from '../../../src/client/api/index.js'
import type { RunningCluster } from '../../../src/tasks/provisioning/launcher/launch.js'

/** A proxy takes the client address that the node advertises, and the node listens this many ports higher. */
const portOffset = 1

/** Call it before the nodes start. */
export async function makeRoomForProxies(directory: string): Promise<void> {
  for (const { id, client } of (await readClusterDirectory(directory)).nodes) {
    const file = path.join(directory, 'nodes', id, 'node.json')
    const config = JSON.parse(await readFile(file, 'utf8')) as { listen: { client: string } }
    const { host, port } = splitAddress(client)
    config.listen.client = `${host}:${port + portOffset}`
    await writeFile(file, JSON.stringify(config))
  }
}

/** Returns the proxies of the client ports, and one for the first node's web page. They do not delay TCP's handshake. */
export async function openSlowLinks(
  { file: { nodes } }: RunningCluster,
  roundTripMs: number,
): Promise<{ readonly page: FaultProxy; readonly all: readonly FaultProxy[] }> {
  const all: FaultProxy[] = []
  for (const { client } of nodes) {
    const { host, port } = splitAddress(client)
    all.push(await FaultProxy.open({ host, port, target: { host, port: port + portOffset } }))
  }
  const target = splitAddress(nodes[0]?.status ?? '')
  const page = await FaultProxy.open({ host: target.host, target })
  all.push(page)
  const oneWay = { delayMs: roundTripMs / 2 }
  for (const proxy of all) await proxy.set({ forward: oneWay, backward: oneWay })
  return { page, all }
}

/** With three nodes, the first address is usually not the leader's. Every build must meet that case. */
export async function moveLeaderFromFirst({ file, nodes: [first] }: RunningCluster): Promise<void> {
  const leads = async (): Promise<boolean> => {
    const answer = await fetch(`http://${file.nodes[0]?.status ?? ''}/status`)
    return ((await answer.json()) as { role: string }).role === 'leader'
  }
  while (first !== undefined && (await leads())) {
    await first.stop()
    first.start()
    await first.ready()
  }
}
