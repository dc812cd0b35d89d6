/** Permanent degradations of a single node. */
import type { Network } from '../network.js'
import type { SeededRandom } from '../../../support/random.js'
import type { Schedule } from '../schedule.js'
import type { WatchedNode } from './watched-node.js'

export interface Ward {
  readonly schedule: Schedule
  readonly network: Network
  readonly random: SeededRandom
  readonly others: readonly WatchedNode[]
}

export interface Ailment {
  readonly name: string
  readonly what: string
  readonly befall: (patient: WatchedNode, ward: Ward) => void
}

export const ailments: readonly Ailment[] = [
  {
    name: 'slow disk',
    what: 'a write takes 400 ms in the mean',
    befall: ({ node: { disk } }, { schedule }) => {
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
    befall: ({ node: { id } }, { schedule, network }) => {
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
    befall: (patient, { schedule, random }) => {
      const stutter = (): void => {
        patient.stall(random.between(100, 450))
        schedule.after(500, stutter)
      }
      stutter()
    },
  },
  {
    name: 'flapping',
    what: 'its connections break every 1 to 8 s, for 50 to 300 ms',
    befall: (patient, { schedule, network, random, others }) => {
      const flap = (): void => {
        for (const other of others) lose(patient, other, { schedule, network, random })
        schedule.after(random.between(1_000, 8_000), flap)
      }
      flap()
    },
  },
]

function lose(
  patient: WatchedNode,
  other: WatchedNode,
  { schedule, network, random }: Omit<Ward, 'others'>,
): void {
  const ends = [
    [patient, other],
    [other, patient],
  ] as const
  for (const [from, to] of ends) {
    network.cutLink(from.node.id, to.node.id)
    from.watch.broke(to.node.id)
  }
  schedule.after(random.between(50, 300), () => {
    for (const [from, to] of ends) {
      network.mendLink(from.node.id, to.node.id)
      from.node.post({ kind: 'peerConnected', peer: to.node.id })
    }
  })
}
