/** Nodes cannot write their log output: its disk is full, or its pipe is closed. */
import { mkdir, rm } from 'node:fs/promises'
import path from 'node:path'
import { pause, type Nemesis } from '../nemesis.js'
import { expectChangeActivates } from '../whole-change.js'
import { fill, mountSmallDisk } from './small-disk.js'

const logsOf = (directory: string) => path.join(directory, 'logs')

/** Room for a few minutes of log output under load. */
const diskMiB = 64
const recoversWithinMs = 60_000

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
  strike: async ({ chaos, random, signal, number }) => {
    const id = random.pick(chaos.ids)
    const node = chaos.cluster.node(id)
    if (number % 2 === 0) {
      const ballast = path.join(logsOf(chaos.directory), 'ballast')
      const filledMiB = await fill(ballast)
      chaos.journal.note('fault', `disk of the logs full, ${filledMiB} MiB of ballast`)
      await chaos.stop(id)
      await chaos.start(id)
      await node.ready()
      await expectChangeActivates(chaos, recoversWithinMs, 'while the disk of the logs is full')
      await rm(ballast)
      chaos.journal.note('heal', 'space for logs again')
    } else {
      await chaos.stop(id)
      await chaos.startWithClosedPipe(id)
      chaos.journal.note('fault', 'started with a closed pipe for its output', [id])
      await node.ready()
      await expectChangeActivates(
        chaos,
        recoversWithinMs,
        'while nobody reads the output of a node',
      )
      await chaos.stop(id)
      await chaos.start(id)
      await node.ready()
      chaos.journal.note('heal', 'writes to its log again', [id])
    }
    await pause(random.between(200, 1000), signal)
  },
}
