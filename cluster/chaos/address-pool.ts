/**
 * Assigns addresses to the nodes and proxies of a run. Each gets its own loopback address. With a base port they share
 * 127.0.0.1 instead, which is the only loopback address on some systems.
 */
import { loopbackHosts } from '../harness/loopback.js'

const shared = '127.0.0.1'

export interface NodeAddress {
  readonly host: string
  readonly peerPort: number
  readonly clientPort: number
  readonly statusPort: number
}

export interface ProxyAddress {
  readonly host: string
  /** If absent, the system chooses a port. */
  readonly port?: number
}

export class AddressPool {
  readonly #basePort: number | undefined
  #nodes = 0
  #proxies = 0

  constructor(basePort?: number) {
    this.#basePort = basePort
  }

  /** The client and status ports are 100 and 200 above the peer port, as in the command line's defaults. */
  node(): NodeAddress {
    this.#nodes += 1
    const [host = ''] = this.#basePort === undefined ? loopbackHosts(1) : [shared]
    const peerPort = this.#basePort === undefined ? 7100 : this.#basePort + this.#nodes
    return { host, peerPort, clientPort: peerPort + 100, statusPort: peerPort + 200 }
  }

  proxy(): ProxyAddress {
    if (this.#basePort === undefined) {
      const [host = ''] = loopbackHosts(1)
      return { host }
    }
    this.#proxies += 1
    return { host: shared, port: this.#basePort + 300 + this.#proxies }
  }
}

/** Formats the `--node` option of `countersign init`. */
export function nodeOption(id: string, address: NodeAddress): string {
  const { host, peerPort, clientPort, statusPort } = address
  return `--node=${id}=${host}:${peerPort}:${clientPort}:${statusPort}`
}
