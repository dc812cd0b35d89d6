/** Misplaced node folders: one is restored from an older image, or started twice. */
import { cp, rm } from 'node:fs/promises'
import path from 'node:path'
import { NodeProcess } from '../../../../src/tasks/provisioning/launcher/index.js'
import { configure, nodeFolder, type ChaosCluster } from '../chaos-cluster.js'
import { waitFor, pause, type Nemesis } from '../nemesis.js'
import { viewOf } from '../node-views.js'
import { expectChangeActivates } from '../whole-change.js'

/** A generous limit for busy machines. The wait ends as soon as the condition holds. */
const recoversWithinMs = 60_000
const noticedWithinMs = 20_000
/** The least number of entries that the node loses. */
const forgottenMin = 10

const statusOf = (chaos: ChaosCluster, id: string): string =>
  chaos.cluster.file.nodes.find((node) => node.id === id)?.status ?? ''

async function lastIndexOf(chaos: ChaosCluster, id: string): Promise<number> {
  return (await viewOf(id, statusOf(chaos, id)))?.lastIndex ?? 0
}

export const imageBack: Nemesis = {
  name: 'image-back',
  nodesMin: 3,
  what: 'the whole folder of a node goes back to an older image; the others must name it',
  strike: async ({ chaos, random, signal }) => {
    const id = random.pick(chaos.ids)
    const node = chaos.cluster.node(id)
    const folder = nodeFolder(chaos.directory, id)
    const image = path.join(chaos.directory, 'images', id)
    await chaos.stop(id)
    await rm(image, { recursive: true, force: true })
    await cp(folder, image, { recursive: true })
    await chaos.start(id)
    await node.ready()
    const imaged = await lastIndexOf(chaos, id)
    await waitFor(`${id} does not follow.`, recoversWithinMs, async () => {
      return (await lastIndexOf(chaos, id)) >= imaged + forgottenMin
    })

    await chaos.stop(id)
    await rm(folder, { recursive: true })
    await cp(image, folder, { recursive: true })
    const others = chaos.nodes.filter((each) => each !== node)
    const logLengthBefore = others.map((other) => other.log().length)
    chaos.journal.note('fault', 'is put back to an older image', [id])
    await chaos.start(id)
    await node.ready()
    await waitFor(`Nobody noticed that ${id} was set back.`, noticedWithinMs, () =>
      others.some((other, at) => reportsSetBack(other.log().slice(logLengthBefore[at]), id)),
    )
    chaos.journal.note('heal', 'the others have named it', [id])
    await expectChangeActivates(chaos, recoversWithinMs, 'beside a node that was set back')
    await pause(random.between(200, 1000), signal)
  },
}

/** Returns true if one log line reports MEMBER_SET_BACK for this node. */
export function reportsSetBack(log: string, id: string): boolean {
  return log
    .split('\n')
    .some((line) => line.includes('"MEMBER_SET_BACK"') && line.includes(`"${id}"`))
}

const endsWithinMs = 60_000

export const copiedFolder: Nemesis = {
  name: 'copied-folder',
  nodesMin: 3,
  what: "a copy of a node's folder is started beside it; the younger one must end by itself",
  strike: async ({ chaos, random, signal, number }) => {
    const id = random.pick(chaos.ids)
    const node = chaos.cluster.node(id)
    const directory = path.join(chaos.directory, 'copies', String(number))
    await chaos.stop(id)
    await cp(nodeFolder(chaos.directory, id), nodeFolder(directory, id), { recursive: true })
    await chaos.start(id)
    await node.ready()

    const { host, peerPort, clientPort, statusPort } = await chaos.addressPool.node()
    const [peer, client, status] = [peerPort, clientPort, statusPort].map(
      (port) => `${host}:${port}`,
    )
    await configure(directory, id, { listen: { peer, client, status }, advertise: { client } })
    const copy = new NodeProcess({
      id,
      status: status ?? '',
      config: path.join(nodeFolder(directory, id), 'node.json'),
      logFile: path.join(chaos.directory, 'logs', `${id}-copy-${number}.log`),
    })
    copy.start()
    chaos.journal.note('fault', 'runs twice, from a copy of its folder', [id])
    try {
      const sentence = `The copy of ${id} still runs after ${endsWithinMs / 1000} s`
      await waitFor(
        `${sentence}: the two take the connections from each other.`,
        endsWithinMs,
        () => {
          return !copy.isRunning
        },
      )
    } finally {
      if (copy.isRunning) await copy.kill()
    }
    const { code } = await copy.exited()
    if (code === null || code === 0) throw new Error(`The copy of ${id} ended without a reason.`)
    chaos.journal.note('heal', `the copy has ended with exit code ${code}`, [id])
    await node.ready()
    await expectChangeActivates(chaos, recoversWithinMs, 'after a copy of a node had run')
    await pause(random.between(200, 1000), signal)
  },
}
