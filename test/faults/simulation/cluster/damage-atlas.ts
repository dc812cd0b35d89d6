/**
 * Chooses which disks and machines may be lost, so that a healthy majority always remains. Every committed entry thus
 * survives on some disk, and all corruption can be repaired.
 */
import type { Configuration } from '../../../../src/core/raft/index.js'
import { isServable } from '../surviving-majority.js'
import type { Oracles } from '../oracles.js'
import type { SeededRandom } from '../../../support/random.js'
import type { Server } from './server.js'

export class DamageAtlas {
  private readonly servers: readonly Server[]
  private readonly oracles: Oracles
  private readonly random: SeededRandom
  /** Starts a machine with a new disk under the given server's id. */
  private readonly replace: (server: Server) => void
  /** Returns the configurations that an operator has requested and that may still take effect. */
  private readonly wanted: () => readonly Configuration[]

  constructor(
    servers: readonly Server[],
    oracles: Oracles,
    random: SeededRandom,
    {
      replace,
      wanted,
    }: {
      readonly replace: (server: Server) => void
      readonly wanted: () => readonly Configuration[]
    },
  ) {
    this.servers = servers
    this.oracles = oracles
    this.random = random
    this.replace = replace
    this.wanted = wanted
  }

  /** Returns the ids whose machine is gone for good, or whose disk was replaced or awaits repair. */
  lost(): ReadonlySet<string> {
    const lost = this.servers.filter(
      ({ damage, isImpostor, isFrozen }) => damage.isThere || isImpostor || isFrozen,
    )
    return new Set(lost.map(({ id }) => id))
  }

  /**
   * Picks a random server, and returns it if the cluster can afford to lose it with its disk, or else null. Servers in
   * `down` count as already lost.
   */
  pick(down: readonly Server[] = []): Server | null {
    const lost = new Set([...this.lost(), ...down.map(({ id }) => id)])
    const server = this.random.pick(this.servers)
    if (lost.has(server.id)) return null
    const isHealthy = (id: string): boolean => id !== server.id && !lost.has(id)
    return isServable(this.servers, this.oracles, isHealthy, this.wanted()) ? server : null
  }

  replaceDisk(): void {
    const server = this.pick()
    if (server === null) return
    server.isFrozen = true
    server.crash()
    this.replace(server)
  }
}
