/** A temporary cluster with the autopilot on, whose links between regions are delayed from its first start. */
import { AddressPool } from '../harness/address-pool.js'
import { configure, peerAddressOf } from '../chaos/chaos-cluster.js'
import { Links } from '../chaos/links.js'
import { ProcessCluster } from '../harness/process-cluster.js'

export interface Regions {
  readonly nodes: ProcessCluster
  readonly setRoundTrip: (ms: number) => Promise<void>
  readonly close: () => Promise<void>
}

const autopilot = {
  standby: [],
  after: '30m',
  by: [{ count: 2, group: 'detectors' }],
  safe: ['isolate'],
}

/** `sizes` has the number of nodes in each region. */
export async function openRegions(sizes: readonly number[], roundTripMs: number): Promise<Regions> {
  const members = sizes
    .flatMap((size, region) => Array.from({ length: size }, () => region))
    .map((region, n) => ({ id: `node-${n + 1}`, region }))
  let links: Links | undefined
  let nodes: ProcessCluster | undefined
  const setRoundTrip = async (ms: number): Promise<void> => {
    for (const from of members) {
      for (const to of members) {
        if (from.region !== to.region) await links?.direct(from.id, to.id, { delayMs: ms / 2 })
      }
    }
  }
  const prepare = async (directory: string): Promise<void> => {
    const peers = await Promise.all(members.map(({ id }) => peerAddressOf(directory, id)))
    links = await Links.open(peers, new AddressPool())
    for (const { id } of members) await configure(directory, id, { peers: links.peersOf(id) })
    await setRoundTrip(roundTripMs)
  }
  const close = async (): Promise<void> => {
    await nodes?.close()
    await links?.close()
  }
  try {
    nodes = await ProcessCluster.open({ nodes: members.length, prepare })
    await nodes.carry('Turn on the autopilot', { '/sys/cluster/autopilot': autopilot })
    // This throws unless the change took effect. Without the autopilot, no isolation would prove nothing.
    await nodes.client.get('/sys/cluster/autopilot')
    return { nodes, setRoundTrip, close }
  } catch (error) {
    await close()
    throw error
  }
}
