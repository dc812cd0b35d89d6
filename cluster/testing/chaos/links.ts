/**
 * The links between nodes. Node i connects to node j through the proxy `i>j`, which carries both directions of that
 * connection.
 */
import type { DirectionFault, LinkFault } from '../harness/fault-proxy.js'
import type { AddressPool } from '../harness/address-pool.js'
import { ProxyThread } from './proxy-thread.js'

export interface PeerAddress {
  readonly id: string
  readonly host: string
  readonly port: number
}

const linkOf = (from: string, to: string) => `${from}>${to}`

export class Links {
  readonly #addressPool: AddressPool
  readonly #proxies = new ProxyThread()
  /** The addresses of the proxies, by `from>to`. */
  readonly #addresses = new Map<string, string>()
  readonly #ids: string[] = []
  readonly #dead = new Set<string>()
  /** Faults by `from>to`. Each applies to all packets in that direction, on either node's connection. */
  readonly #faults = new Map<string, DirectionFault>()

  private constructor(addressPool: AddressPool) {
    this.#addressPool = addressPool
  }

  static async open(nodes: readonly PeerAddress[], addressPool: AddressPool): Promise<Links> {
    const links = new Links(addressPool)
    try {
      for (const node of nodes) await links.#add(node, nodes)
    } catch (error) {
      await links.close()
      throw error
    }
    return links
  }

  /** Returns the proxy addresses that this node dials, as `peers` for its configuration. */
  peersOf(from: string): Record<string, string> {
    return Object.fromEntries(
      this.#ids.flatMap((id) => {
        const address = this.#addresses.get(linkOf(from, id))
        return address === undefined ? [] : [[id, address]]
      }),
    )
  }

  /** Sets the fault for packets in one direction. */
  async direct(from: string, to: string, fault: DirectionFault): Promise<void> {
    this.#faults.set(linkOf(from, to), fault)
    await this.#settle()
  }

  /** Blocks both directions between any two nodes that share no group. */
  async allowOnly(groups: readonly (readonly string[])[]): Promise<void> {
    for (const from of this.#ids) {
      for (const to of this.#ids) {
        const together = groups.some((group) => group.includes(from) && group.includes(to))
        if (from !== to && !together) this.#faults.set(linkOf(from, to), { silent: true })
      }
    }
    await this.#settle()
  }

  async heal(): Promise<void> {
    this.#faults.clear()
    await this.#settle()
  }

  /** Makes the proxies in front of a dead node refuse connections, as the node's own port would. */
  async setDead(id: string, isDead: boolean): Promise<void> {
    if (isDead) this.#dead.add(id)
    else this.#dead.delete(id)
    await this.#settle()
  }

  async close(): Promise<void> {
    await this.#proxies.close()
  }

  /** Opens the proxies from this node to all others. */
  async #add(node: PeerAddress, nodes: readonly PeerAddress[]): Promise<void> {
    this.#ids.push(node.id)
    for (const { id, host, port } of nodes) {
      if (id === node.id) continue
      const link = linkOf(node.id, id)
      const endpoints = { ...(await this.#addressPool.proxy()), target: { host, port } }
      this.#addresses.set(link, await this.#proxies.open(link, endpoints))
    }
  }

  async #settle(): Promise<void> {
    const settling = this.#ids.flatMap((from) =>
      this.#ids.map(async (to) => {
        const forward = this.#faults.get(linkOf(from, to))
        const backward = this.#faults.get(linkOf(to, from))
        const fault: LinkFault = {
          ...(forward && { forward }),
          ...(backward && { backward }),
          // A refusal is a packet too, so it cannot cross a silent link.
          ...(this.#dead.has(to) && !forward?.silent && !backward?.silent && { refuse: true }),
        }
        if (from !== to) await this.#proxies.set(linkOf(from, to), fault)
      }),
    )
    await Promise.all(settling)
  }
}
