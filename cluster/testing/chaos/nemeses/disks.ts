/** A disk that fills up. */
import { cp, mkdir, rename, rm } from 'node:fs/promises'
import path from 'node:path'
import { errorTable } from '../../../../src/base/error-table.js'
import { nodeFolder } from '../chaos-cluster.js'
import { pause, type Nemesis } from '../nemesis.js'
import { fill, mountSmallDisk } from './small-disk.js'

const dataOf = (directory: string, id: string) => path.join(nodeFolder(directory, id), 'data')
const ballastOf = (directory: string, id: string) => path.join(dataOf(directory, id), 'ballast')

/** Room for a node's reserve file (32 MiB) and a few minutes of load. */
const diskMiB = 128

/** The node whose data folder is on the small disk. */
const smallDisk = 'node-1'

export const diskFull: Nemesis = {
  name: 'disk-full',
  nodesMin: 3,
  what: 'the disk of one node fills up to the last byte; later there is space again',
  prepare: async (plan) => {
    const { directory } = plan
    const data = dataOf(directory, smallDisk)
    const aside = `${data}.aside`
    await rename(data, aside)
    await mkdir(data)
    const why = mountSmallDisk(plan, data, diskMiB)
    if (why !== undefined) return why
    await cp(aside, data, { recursive: true })
    await rm(aside, { recursive: true })
    return undefined
  },
  strike: async (strike) => {
    const { chaos, random, signal } = strike
    const ballast = ballastOf(chaos.directory, smallDisk)
    chaos.allowExit(smallDisk, errorTable.DISK_FULL.exit)
    chaos.journal.note('fault', `disk full, ${await fill(ballast)} MiB of ballast`, [smallDisk])
    await pause(random.between(2000, 5000), signal)
    const { isRunning } = chaos.cluster.node(smallDisk)
    await rm(ballast, { force: true })
    chaos.journal.note('heal', `space again; the node ${isRunning ? 'had gone on' : 'had ended'}`, [
      smallDisk,
    ])
    if (isRunning) await chaos.stop(smallDisk)
    await chaos.start(smallDisk)
    await pause(random.between(1000, 3000), signal)
  },
}
