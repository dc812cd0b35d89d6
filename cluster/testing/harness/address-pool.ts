/** Assigns addresses on 127.0.0.1 to nodes and proxies. Their ports are reserved, or counted from a given base port. */
import { localHost, reservePort } from './ports.js'

export interface NodeAddress {
  readonly host: string
  readonly peerPort: number
  readonly clientPort: number
  readonly statusPort: number
}

export interface ProxyAddress {
  readonly host: string
  readonly port: number
}

export class AddressPool {
  readonly #basePort: number | undefined
  #nodes = 0
  #proxies = 0

  constructor(basePort?: number) {
    this.#basePort = basePort
  }

  /** The client and status ports are 100 and 200 above the peer port, as in the command line's defaults. */
  async node(): Promise<NodeAddress> {
    this.#nodes += 1
    const peerPort =
      this.#basePort === undefined ? await reservePort([0, 100, 200]) : this.#basePort + this.#nodes
    return { host: localHost, peerPort, clientPort: peerPort + 100, statusPort: peerPort + 200 }
  }

  async proxy(): Promise<ProxyAddress> {
    if (this.#basePort === undefined) return { host: localHost, port: await reservePort() }
    this.#proxies += 1
    return { host: localHost, port: this.#basePort + 300 + this.#proxies }
  }

  /** Returns the options of `countersign init` for node-1, node-2 and so on. */
  nodeOptions(count: number): Promise<string[]> {
    return Promise.all(
      Array.from({ length: count }, async (_, n) => nodeOption(`node-${n + 1}`, await this.node())),
    )
  }
}

/** Formats the `--node` option of `countersign init`. */
export function nodeOption(id: string, address: NodeAddress): string {
  const { host, peerPort, clientPort, statusPort } = address
  return `--node=${id}=${host}:${peerPort}:${clientPort}:${statusPort}`
}
