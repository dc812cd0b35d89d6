/**
 * The jitter of healthy machines, which collect garbage and share their processor, disk and network. Each machine draws
 * its own times.
 * - A process pause, every 2 s on average: log-normal, with a median of 8 ms and 1% above 80 ms.
 * - A machine freeze, every 10 min: 50 to 400 ms.
 * - A busy disk, every 3 min: for 0.2 to 3 s, a write takes 20 to 150 ms.
 * - A busy network, every 3 min: for 0.1 to 2 s, all messages are 5 to 80 ms late.
 */
import type { Network } from '../network.js'
import type { SeededRandom } from '../../../support/random.js'
import type { Schedule } from '../schedule.js'
import type { WatchedNode } from './watched-node.js'

const minuteMs = 60_000

export function startJitter(
  machine: WatchedNode,
  random: SeededRandom,
  { schedule, network }: { readonly schedule: Schedule; readonly network: Network },
): void {
  const every = (meanMs: number, happen: () => void): void => {
    schedule.after(-Math.log(1 - random.next()) * meanMs, () => {
      happen()
      every(meanMs, happen)
    })
  }
  const { disk, id } = machine.node
  every(2_000, () => {
    machine.stall(8 * Math.exp(normal(random)))
  })
  every(10 * minuteMs, () => {
    machine.stall(random.between(50, 400))
  })
  every(3 * minuteMs, () => {
    if (disk.slow) return
    disk.slow = true
    disk.slowMeanMs = random.between(20, 150)
    schedule.after(random.between(200, 3_000), () => {
      disk.slow = false
    })
  })
  every(3 * minuteMs, () => {
    if (network.lateMs.has(id)) return
    network.lateMs.set(id, random.between(5, 80))
    schedule.after(random.between(100, 2_000), () => {
      network.lateMs.delete(id)
    })
  })
}

function normal(random: SeededRandom): number {
  return Math.sqrt(-2 * Math.log(1 - random.next())) * Math.cos(2 * Math.PI * random.next())
}
