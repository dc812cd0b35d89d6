/**
 * Where disks and machines may be lost: never on so many nodes at once that those left are no majority. So every
 * committed entry stays on a sound disk somewhere, and whatever rots can be repaired.
 */
import type { Configuration } from '../../../../src/raft/index.js'
import { isServable } from '../core-of-the-healed.js'
import type { Oracles } from '../oracles.js'
import type { SeededRandom } from '../../../support/random.js'
import type { Server } from './server.js'

export class DamageAtlas {
  private readonly servers: readonly Server[]
  private readonly oracles: Oracles
  private readonly random: SeededRandom
  /** Starts a machine with a new disk under the id of this one. */
  private readonly replace: (server: Server) => void
  /** What an operator has asked for and may come to be in force. */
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

  /** Ids whose machine never comes back, or whose disk is replaced or waits for its repair. */
  lost(): ReadonlySet<string> {
    const lost = this.servers.filter(
      ({ damage, isImpostor, isFrozen }) => damage.isThere || isImpostor || isFrozen,
    )
    return new Set(lost.map(({ id }) => id))
  }

  /** `down`: they count as lost too. One that may be lost now, with its disk; null when there is none. */
  pick(down: readonly Server[] = []): Server | null {
    const lost = new Set([...this.lost(), ...down.map(({ id }) => id)])
    const server = this.random.pick(this.servers)
    if (lost.has(server.id)) return null
    const isWell = (id: string): boolean => id !== server.id && !lost.has(id)
    return isServable(this.servers, this.oracles, isWell, this.wanted()) ? server : null
  }

  replaceDisk(): void {
    const server = this.pick()
    if (server === null) return
    server.isFrozen = true
    server.crash()
    this.replace(server)
  }
}
