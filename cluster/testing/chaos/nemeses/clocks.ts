/** Faults of the wall clock. */
import { mkdir, rename, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { connect } from '../../../../src/client/api/index.js'
import type { ChaosCluster, ClusterPlan } from '../chaos-cluster.js'
import { pause, type Nemesis } from '../nemesis.js'
import type { SeededRandom } from '../seeded-random.js'
import { expectChangeActivates } from '../whole-change.js'

const clocksOf = (directory: string) => path.join(directory, 'clocks')

/** Well below a day, which is how long the clients' signed messages are valid. */
const jumpMaxMs = 3 * 60 * 60 * 1000

const pollMs = 50

/** This file exists only in the build, so the nemesis cannot run from the sources. */
const preload = fileURLToPath(new URL('../wall-clock.js', import.meta.url))

async function setClock(directory: string, id: string, shiftMs: number): Promise<void> {
  const file = path.join(clocksOf(directory), id)
  await writeFile(`${file}.next`, String(shiftMs))
  await rename(`${file}.next`, file)
}

/** Waits until the node reports a wall time near `timeMs`. Returns false after ten seconds. */
async function showsTime(chaos: ChaosCluster, id: string, timeMs: number): Promise<boolean> {
  const { nodes, ca } = chaos.cluster.file
  const address = nodes.find((node) => node.id === id)?.client ?? ''
  const client = connect({ addresses: [address], ca })
  const deadline = performance.now() + 10_000
  try {
    while (performance.now() < deadline) {
      const { wallTime = 0 } = await client.status(address)
      if (Math.abs(wallTime - timeMs) < 60_000) return true
      await delay(pollMs)
    }
    return false
  } finally {
    client.close()
  }
}

async function withClocks({ directory, environment }: ClusterPlan): Promise<undefined> {
  await mkdir(clocksOf(directory), { recursive: true })
  environment['CHAOS_CLOCKS'] = clocksOf(directory)
  environment['NODE_OPTIONS'] = `${process.env['NODE_OPTIONS'] ?? ''} --import=${preload}`.trim()
}

export const clockJump: Nemesis = {
  name: 'clock-jump',
  nodesMin: 3,
  what: 'the wall clock of one node jumps by up to three hours, forth or back',
  prepare: withClocks,
  strike: async ({ chaos, random, signal }) => {
    const id = random.pick(chaos.ids)
    const jumpMs = Math.round(random.between(0.1, 1) * jumpMaxMs) * (random.chance(0.5) ? 1 : -1)
    chaos.journal.note('fault', `wall clock off by ${(jumpMs / 1000).toFixed(0)} s`, [id])
    await setClock(chaos.directory, id, jumpMs)
    if (!(await showsTime(chaos, id, Date.now() + jumpMs))) {
      throw new Error(`The wall clock of ${id} did not move.`)
    }
    await pause(random.between(500, 4000), signal)
    await setClock(chaos.directory, id, 0)
    chaos.journal.note('heal', 'wall clock right again', [id])
    await pause(random.between(200, 1000), signal)
  },
}

const minuteMs = 60_000
const dayMs = 24 * 60 * minuteMs

export interface Ahead {
  readonly ids: readonly string[]
  readonly aheadMs: number
}

/** Strikes cycle through one node, a majority and all nodes. Every three strikes include one jump of a year. */
export function aheadOf(number: number, ids: readonly string[], random: SeededRandom): Ahead {
  const counts = [1, Math.floor(ids.length / 2) + 1, ids.length]
  const spans = [
    random.between(2, 59) * minuteMs,
    random.between(1, 10) * dayMs,
    random.between(1, 1.1) * 365 * dayMs,
  ]
  const turn = number + Math.floor(number / 3)
  return {
    ids: random.shuffled(ids).slice(0, counts[number % 3]),
    aheadMs: Math.round(spans[turn % 3] ?? 0),
  }
}

/** Long enough for elections and restarts on a busy machine. A cluster that keeps the wrong time exceeds it. */
const recoversWithinMs = 60_000

export const clockReturn: Nemesis = {
  name: 'clock-return',
  nodesMin: 3,
  what: 'clocks of one node, a majority, or all are minutes to a year ahead, and come back',
  prepare: withClocks,
  strikesMin: 3,
  strike: async ({ chaos, random, signal, number }) => {
    const { ids, aheadMs } = aheadOf(number, chaos.ids, random)
    const span = `${(aheadMs / dayMs).toFixed(aheadMs < dayMs ? 2 : 0)} days`
    chaos.journal.note('fault', `wall clocks ahead by ${span}`, ids)
    const aheadForMs = random.between(500, 2000)
    await Promise.all(ids.map((id) => setClock(chaos.directory, id, aheadMs)))
    for (const id of ids) {
      if (await showsTime(chaos, id, Date.now() + aheadMs)) continue
      throw new Error(`The wall clock of ${id} did not move.`)
    }
    await pause(aheadForMs, signal)
    await Promise.all(ids.map((id) => setClock(chaos.directory, id, 0)))
    chaos.journal.note('heal', 'wall clocks right again', ids)
    await expectChangeActivates(chaos, recoversWithinMs, `after clocks were ahead by ${span}`)
  },
}
