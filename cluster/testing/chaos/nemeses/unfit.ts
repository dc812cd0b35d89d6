/** Faults that leave the leader alive but unhealthy. It must notice that and hand over leadership. */
import { setTimeout as delay } from 'node:timers/promises'
import type { ChaosCluster } from '../chaos-cluster.js'
import type { Nemesis, Strike } from '../nemesis.js'

/** A generous limit, because each change of leader doubles the time until the next handover. */
const patienceMs = 120_000
/** The delay in each direction. */
const lateMs = 200

export const unfitLeader: Nemesis = {
  name: 'unfit-leader',
  nodesMin: 3,
  what: 'the leader gets slow links, or stands still again and again, until another one leads',
  strikesMin: 2,
  strike: async (strike) => {
    const { chaos, number } = strike
    const leader = await chaos.cluster.leader()
    if (leader === undefined) return
    const isSlow = number % 2 === 0
    chaos.journal.note('fault', isSlow ? 'leads over slow links' : 'leads and stutters', [leader])
    const startedAtMs = chaos.journal.nowMs()
    if (isSlow) await slowDown(chaos, leader)
    while (!(await hasLeft(chaos, leader, strike))) {
      if (chaos.journal.nowMs() - startedAtMs > patienceMs) {
        throw new Error(`${leader} still leads after two minutes of being unhealthy`)
      }
      if (isSlow) await delay(100)
      else await stutter(strike, leader)
    }
    await chaos.links.heal()
    const seconds = ((chaos.journal.nowMs() - startedAtMs) / 1000).toFixed(1)
    chaos.journal.note('heal', `handed over after ${seconds} s`, [leader])
  },
}

/** Returns true once another node leads. After the first two strikes, it also gives up when the run's time is over. */
async function hasLeft(
  chaos: ChaosCluster,
  before: string,
  { number, signal }: Strike,
): Promise<boolean> {
  const leader = await chaos.cluster.leader()
  return (leader !== undefined && leader !== before) || (number >= 2 && signal.aborted)
}

async function slowDown(chaos: ChaosCluster, id: string): Promise<void> {
  for (const other of chaos.ids) {
    if (other === id) continue
    await chaos.links.direct(id, other, { delayMs: lateMs })
    await chaos.links.direct(other, id, { delayMs: lateMs })
  }
}

async function stutter({ chaos, random }: Strike, id: string): Promise<void> {
  chaos.freeze(id)
  await delay(random.between(150, 350))
  chaos.thaw(id)
  await delay(random.between(50, 150))
}
