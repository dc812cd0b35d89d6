/** Nodes cannot write their log output: its disk is full, or its pipe is closed. */
import { mkdir, rm } from 'node:fs/promises'
import path from 'node:path'
import { pause, type Nemesis } from '../nemesis.js'
import { wholeChange } from '../whole-change.js'
import { fill, mountSmallDisk } from './small-disk.js'

const logsOf = (directory: string) => path.join(directory, 'logs')

/** Room for a few minutes of log output under load. */
const diskMiB = 64
const goesOnWithinMs = 60_000

export const logDiskFull: Nemesis = {
  name: 'log-disk-full',
  nodesMin: 1,
  what: 'the disk of all logs fills up, and a node starts on it; or its output is a closed pipe',
  // One strike for each of the two faults.
  strikesMin: 2,
  prepare: async (plan) => {
    await mkdir(logsOf(plan.directory), { recursive: true })
    return mountSmallDisk(plan, logsOf(plan.directory), diskMiB)
  },
  strike: async ({ arena, random, signal, number }) => {
    const id = random.pick(arena.ids)
    const node = arena.cluster.node(id)
    if (number % 2 === 0) {
      const ballast = path.join(logsOf(arena.directory), 'ballast')
      const filledMiB = await fill(ballast)
      arena.journal.note('fault', `disk of the logs full, ${filledMiB} MiB of ballast`)
      await arena.stop(id)
      await arena.start(id)
      await node.ready()
      await wholeChange(arena, goesOnWithinMs, 'while the disk of the logs is full')
      await rm(ballast)
      arena.journal.note('heal', 'space for logs again')
    } else {
      await arena.stop(id)
      await arena.startUnheard(id)
      arena.journal.note('fault', 'started with a closed pipe for its output', [id])
      await node.ready()
      await wholeChange(arena, goesOnWithinMs, 'while nobody reads the output of a node')
      await arena.stop(id)
      await arena.start(id)
      await node.ready()
      arena.journal.note('heal', 'writes to its log again', [id])
    }
    await pause(random.between(200, 1000), signal)
  },
}
