/** The addresses of a new cluster's nodes, written as `ID=HOST[:PEER:CLIENT:STATUS]`. */
import { isIP } from 'node:net'
import { usage } from '../../base/failures.js'
import type { ClusterNode } from '../../client/api/index.js'

export interface NodeEndpoints {
  readonly id: string
  /** The DNS name or IP address that peers and clients dial. */
  readonly host: string
  readonly peerPort: number
  readonly clientPort: number
  readonly statusPort: number
}

const ports = { peer: 7100, client: 7200, status: 7300 } as const

/**
 * Returns three nodes on loopback. Node n has the ports base+n, base+100+n and base+200+n, such as 7101, 7201 and 7301.
 */
export function loopbackNodes(basePort: number = ports.peer): NodeEndpoints[] {
  return [1, 2, 3].map((number) => ({
    id: `node-${number}`,
    host: '127.0.0.1',
    peerPort: basePort + number,
    clientPort: basePort + 100 + number,
    statusPort: basePort + 200 + number,
  }))
}

export function parseBasePort(text: string): number {
  const port = Number(text)
  if (!/^\d{1,5}$/.test(text) || port < 1024 || port > 65_000) {
    throw usage(`--base-port ${text} is not a port from 1024 to 65000.`)
  }
  return port
}

export function parseNodeEndpoints(text: string): NodeEndpoints {
  const split = text.indexOf('=')
  const id = text.slice(0, split)
  const rest = text.slice(split + 1)
  const match = /^(\[[0-9a-fA-F:.]+\]|[^:[\]]+)(?::(\d{1,5}):(\d{1,5}):(\d{1,5}))?$/.exec(rest)
  const host = match?.[1]?.replace(/^\[|\]$/g, '') ?? ''
  if (split < 1 || match === null || !isHost(host)) throw badPlace(text, 'the format is wrong')
  if (!/^[a-z0-9][a-z0-9-]{0,62}$/.test(id)) throw badPlace(text, `"${id}" is not a valid id`)
  const peerPort = Number(match[2] ?? ports.peer)
  const clientPort = Number(match[3] ?? ports.client)
  const statusPort = Number(match[4] ?? ports.status)
  const numbers = [peerPort, clientPort, statusPort]
  if (numbers.some((port) => port < 1 || port > 65_535))
    throw badPlace(text, 'a port must be from 1 to 65535')
  if (new Set(numbers).size !== 3) throw badPlace(text, 'the three ports must differ')
  return { id, host, peerPort, clientPort, statusPort }
}

export function endpointsText({
  id,
  host,
  peerPort,
  clientPort,
  statusPort,
}: NodeEndpoints): string {
  return `${id}=${hostPort(host, peerPort)}:${clientPort}:${statusPort}`
}

/** Refuses a repeated id, and two nodes with the same address. */
export function checkNodeEndpoints(places: readonly NodeEndpoints[]): void {
  const ids = new Set<string>()
  const taken = new Set<string>()
  for (const place of places) {
    if (ids.has(place.id)) throw usage(`The node ${place.id} is named twice.`)
    ids.add(place.id)
    for (const port of [place.peerPort, place.clientPort, place.statusPort]) {
      const address = hostPort(place.host, port)
      if (taken.has(address)) throw usage(`Two nodes have the same address: ${address}.`)
      taken.add(address)
    }
  }
}

export function clusterNodeOf({ id, host, clientPort, statusPort }: NodeEndpoints): ClusterNode {
  return { id, client: hostPort(host, clientPort), status: hostPort(host, statusPort) }
}

export function hostPort(host: string, port: number): string {
  return isIP(host) === 6 ? `[${host}]:${port}` : `${host}:${port}`
}

export function isHost(host: string): boolean {
  return isIP(host) !== 0 || (host.length <= 253 && hostName.test(host))
}

const hostName =
  /^[A-Za-z0-9](?:[A-Za-z0-9-]*[A-Za-z0-9])?(?:\.[A-Za-z0-9](?:[A-Za-z0-9-]*[A-Za-z0-9])?)*$/

function badPlace(text: string, why: string): Error {
  return usage(
    `--node ${text}: ${why}.`,
    'Write ID=HOST or ID=HOST:PEER:CLIENT:STATUS, e.g. node-1=10.0.0.11 or node-1=db1:7100:7200:7300.',
  )
}

/** Builds a node's node.json, leaving out what has a good default. Paths are relative, so the folder can be moved. */
export function nodeFile(place: NodeEndpoints, listen: string | undefined): object {
  const bind = listen ?? place.host
  return {
    nodeId: place.id,
    dataDirectory: 'data',
    genesisFile: 'genesis.json',
    tls: {
      caFile: 'ca.pem',
      certificateFile: 'certificate.pem',
      keyFile: 'certificate.key.pem',
    },
    nodeKeyFile: 'node.key.pem',
    listen: {
      peer: hostPort(bind, place.peerPort),
      client: hostPort(bind, place.clientPort),
      status: hostPort(bind, place.statusPort),
    },
    advertise: { client: hostPort(place.host, place.clientPort) },
  }
}
