/**
 * Where the nodes of a run and the proxies between them listen. Each has a loopback address of its own,
 * unless all share 127.0.0.1 and count their ports up: the only one that some systems answer on.
 */
import { loopbackHosts } from '../harness/loopback.js'

const shared = '127.0.0.1'

export interface NodePlace {
  readonly host: string
  readonly peerPort: number
  readonly clientPort: number
  readonly statusPort: number
}

export interface ProxyPlace {
  readonly host: string
  /** Absent: the system chooses. */
  readonly port?: number
}

export class Places {
  readonly #basePort: number | undefined
  #nodes = 0
  #proxies = 0

  constructor(basePort?: number) {
    this.#basePort = basePort
  }

  /** Ports of clients and status as far apart from that of peers as the command line has them. */
  node(): NodePlace {
    this.#nodes += 1
    const [host = ''] = this.#basePort === undefined ? loopbackHosts(1) : [shared]
    const peerPort = this.#basePort === undefined ? 7100 : this.#basePort + this.#nodes
    return { host, peerPort, clientPort: peerPort + 100, statusPort: peerPort + 200 }
  }

  proxy(): ProxyPlace {
    if (this.#basePort === undefined) {
      const [host = ''] = loopbackHosts(1)
      return { host }
    }
    this.#proxies += 1
    return { host: shared, port: this.#basePort + 300 + this.#proxies }
  }
}

/** As `countersign init --node` takes it. */
export function nodeOption(id: string, place: NodePlace): string {
  const { host, peerPort, clientPort, statusPort } = place
  return `--node=${id}=${host}:${peerPort}:${clientPort}:${statusPort}`
}
