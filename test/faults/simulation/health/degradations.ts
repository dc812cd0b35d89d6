/** Permanent degradations of a single node. */
import type { Network } from '../network.js'
import type { SeededRandom } from '../../../support/random.js'
import type { Schedule } from '../schedule.js'
import type { WatchedNode } from './watched-node.js'

export interface DegradationContext {
  readonly schedule: Schedule
  readonly network: Network
  readonly random: SeededRandom
  readonly others: readonly WatchedNode[]
}

export interface Degradation {
  readonly name: string
  readonly what: string
  readonly inject: (target: WatchedNode, ward: DegradationContext) => void
}

export const degradations: readonly Degradation[] = [
  {
    name: 'slow disk',
    what: 'a write takes 400 ms in the mean',
    inject: ({ node: { disk } }, { schedule }) => {
      // Reapplied repeatedly, because jitter would otherwise reset the disk's speed.
      const hold = (): void => {
        disk.slow = true
        disk.slowMeanMs = 400
        schedule.after(50, hold)
      }
      hold()
    },
  },
  {
    name: 'slow link',
    what: 'everything that it sends or is sent is 200 ms late',
    inject: ({ node: { id } }, { schedule, network }) => {
      const hold = (): void => {
        network.lateMs.set(id, 200)
        schedule.after(50, hold)
      }
      hold()
    },
  },
  {
    name: 'paused',
    what: 'its process stands still for 100 to 450 ms of each half second',
    inject: (target, { schedule, random }) => {
      const stutter = (): void => {
        target.stall(random.between(100, 450))
        schedule.after(500, stutter)
      }
      stutter()
    },
  },
  {
    name: 'flapping',
    what: 'its connections break every 1 to 8 s, for 50 to 300 ms',
    inject: (target, { schedule, network, random, others }) => {
      const flap = (): void => {
        for (const other of others) lose(target, other, { schedule, network, random })
        schedule.after(random.between(1_000, 8_000), flap)
      }
      flap()
    },
  },
]

function lose(
  target: WatchedNode,
  other: WatchedNode,
  { schedule, network, random }: Omit<DegradationContext, 'others'>,
): void {
  const ends = [
    [target, other],
    [other, target],
  ] as const
  for (const [from, to] of ends) {
    network.cutLink(from.node.id, to.node.id)
    from.watch.broke(to.node.id)
  }
  schedule.after(random.between(50, 300), () => {
    for (const [from, to] of ends) {
      network.restoreLink(from.node.id, to.node.id)
      from.node.post({ kind: 'peerConnected', peer: to.node.id })
    }
  })
}
