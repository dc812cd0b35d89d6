/**
 * Changes the membership as an operator would: proposes a change of /sys/nodes, gets two approvals, and starts the new
 * node's machine. Ids are never reused.
 */
import type { GenesisNode } from '../../../../src/core/approval/index.js'
import type { PeerMember } from '../../../../src/server/node/ports/index.js'
import { configurationOf, type Configuration } from '../../../../src/core/raft/index.js'
import { majorityOf } from '../../../../src/core/raft/majority.js'
import type { Json } from '../../../../src/core/signing/index.js'
import type { SeededRandom } from '../../../support/random.js'
import { genesisNode } from './people.js'
import type { SimClient } from './sim-client.js'
import type { Requests } from './requests.js'

const nodesPrefix = '/sys/nodes/'
const votersMax = 7

interface Listed {
  readonly path: string
  readonly modRevision: number
  readonly member: PeerMember
}

export class Operator {
  /** The number of changes that were activated. */
  changes = 0
  private readonly person: SimClient
  private readonly requests: Requests
  private readonly random: SeededRandom
  private readonly everyMs: number
  private readonly pairChance: number
  private readonly admit: (id: string, known: readonly PeerMember[]) => void
  private readonly lost: () => ReadonlySet<string>
  private lastNumber: number
  /** The configurations requested since the last change that is known to be active. */
  private asked: readonly Configuration[] = []
  private over = false

  constructor(
    person: SimClient,
    requests: Requests,
    random: SeededRandom,
    plan: {
      readonly everyMs: number
      /** The share of changes that affect two nodes at once. */
      readonly pairChance: number
      readonly founders: number
      /** Starts the machine of a new node, configured with these members. */
      readonly admit: (id: string, known: readonly PeerMember[]) => void
      /** Returns the nodes that are gone for good, await repair, or are refused by every peer. */
      readonly lost: () => ReadonlySet<string>
    },
  ) {
    this.person = person
    this.requests = requests
    this.random = random
    this.everyMs = plan.everyMs
    this.pairChance = plan.pairChance
    this.admit = plan.admit
    this.lost = plan.lost
    this.lastNumber = plan.founders
  }

  /** The configurations that may still take effect without further action by the operator. */
  get wanted(): readonly Configuration[] {
    return this.asked
  }

  /** Stops requesting changes. */
  end(): void {
    this.over = true
  }

  /** A method, so that the compiler does not assume the value is unchanged after an await. */
  private isOver(): boolean {
    return this.over
  }

  async work(): Promise<void> {
    while (!this.isOver()) {
      await this.requests.sleep(this.random.between(0.5, 1.5) * this.everyMs)
      const listed = await this.list()
      // A change begun after the end would be missing from `wanted` when the faults stop.
      if (listed === null || this.isOver()) continue
      const grows = listed.length < votersMax && this.random.chance(listed.length < 3 ? 0.9 : 0.5)
      const shrinks = listed.length > 1 && (!grows || this.random.chance(0.4))
      if (!grows && !shrinks) continue
      await this.change(listed, grows, shrinks)
    }
  }

  private async change(listed: readonly Listed[], grows: boolean, shrinks: boolean): Promise<void> {
    const count = this.pairChance > 0 && this.random.chance(this.pairChance) ? 2 : 1
    const room = Math.min(count, votersMax - listed.length + (shrinks ? 1 : 0))
    const added = grows ? Array.from({ length: room }, () => this.newNode()) : []
    const removed: Listed[] = []
    for (let left = shrinks ? count : 0; left > 0; left -= 1) {
      const staying = listed.filter((each) => !removed.includes(each))
      removed.push(...this.leaving(staying, added.length))
    }
    if (added.length + removed.length === 0) return
    const known = listed.map(({ member }) => member)
    const kept = listed.filter((each) => !removed.includes(each)).map(({ member }) => member)
    const wanted = configurationOf([...kept, ...added].map(({ id }) => id))
    this.asked = [...this.asked, wanted]
    // Sometimes the machine starts before the change, and waits to be admitted.
    const isEarly = this.random.chance(0.3)
    if (isEarly) for (const { id } of added) this.admit(id, known)
    const isLive = await this.person.agree(
      [
        ...added.map((node) => ({
          action: 'put' as const,
          path: nodesPrefix + node.id,
          value: node as unknown as Json,
        })),
        ...removed.map(({ path }) => ({ action: 'delete' as const, path })),
      ],
      [
        ...added.map(({ id }) => ({ path: nodesPrefix + id, modRevision: 0 })),
        ...removed.map(({ path, modRevision }) => ({ path, modRevision })),
      ],
    )
    if (isLive) {
      this.changes += 1
      this.asked = [wanted]
    }
    // Starts the machine even if the outcome is unknown, since the change may be active.
    if (!isEarly) for (const { id } of added) this.admit(id, known)
  }

  /**
   * Picks a node to remove, preferring a broken one. Picks none if the healthy nodes that remain would not be a
   * majority: no repair can recover from that.
   */
  private leaving(listed: readonly Listed[], joining: number): readonly Listed[] {
    const lost = this.lost()
    const isLost = ({ member }: Listed): boolean => lost.has(member.id)
    const may = listed.filter((leaver) => {
      const staying = listed.filter((each) => each !== leaver)
      const healthy = staying.filter((each) => !isLost(each)).length + joining
      return healthy >= majorityOf(staying.length + joining)
    })
    if (may.length === 0) return []
    const broken = may.filter(isLost)
    return [this.random.pick(broken.length > 0 && this.random.chance(0.5) ? broken : may)]
  }

  private async list(): Promise<readonly Listed[] | null> {
    const answer = await this.requests.call((node) =>
      node.read('linearizable', (reads) => reads.list(nodesPrefix, { limit: 100 })),
    )
    if (answer === null) return null
    return answer.value.flatMap(({ path, modRevision, content }) => {
      if (content.kind !== 'value') return []
      const { id, address, incarnation } = content.value as unknown as GenesisNode
      return [{ path, modRevision, member: { id, address, incarnation } }]
    })
  }

  private newNode(): GenesisNode {
    this.lastNumber += 1
    return genesisNode(`n${this.lastNumber}`)
  }
}
