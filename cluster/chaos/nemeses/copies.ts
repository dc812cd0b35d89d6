/** Misplaced node folders: one is restored from an older image, or started twice. */
import { cp, rm } from 'node:fs/promises'
import path from 'node:path'
import { NodeProcess } from '../../../src/provisioning/launcher/node-process.js'
import { configure, nodeFolder, type ChaosCluster } from '../chaos-cluster.js'
import { mustCome, pause, type Nemesis } from '../nemesis.js'
import { viewOf } from '../node-views.js'
import { wholeChange } from '../whole-change.js'

/** A generous limit for busy machines. The wait ends as soon as the condition holds. */
const goesOnWithinMs = 60_000
const noticedWithinMs = 20_000
/** The least number of entries that the node loses. */
const forgottenMin = 10

const statusOf = (arena: ChaosCluster, id: string): string =>
  arena.cluster.file.nodes.find((node) => node.id === id)?.status ?? ''

async function lastIndexOf(arena: ChaosCluster, id: string): Promise<number> {
  return (await viewOf(id, statusOf(arena, id)))?.lastIndex ?? 0
}

export const imageBack: Nemesis = {
  name: 'image-back',
  nodesMin: 3,
  what: 'the whole folder of a node goes back to an older image; the others must name it',
  strike: async ({ arena, random, signal }) => {
    const id = random.pick(arena.ids)
    const node = arena.cluster.node(id)
    const folder = nodeFolder(arena.directory, id)
    const image = path.join(arena.directory, 'images', id)
    await arena.stop(id)
    await rm(image, { recursive: true, force: true })
    await cp(folder, image, { recursive: true })
    await arena.start(id)
    await node.ready()
    const imaged = await lastIndexOf(arena, id)
    await mustCome(`${id} does not follow.`, goesOnWithinMs, async () => {
      return (await lastIndexOf(arena, id)) >= imaged + forgottenMin
    })

    await arena.stop(id)
    await rm(folder, { recursive: true })
    await cp(image, folder, { recursive: true })
    const others = arena.nodes.filter((each) => each !== node)
    const saidBefore = others.map((other) => other.log().length)
    arena.journal.note('fault', 'is put back to an older image', [id])
    await arena.start(id)
    await node.ready()
    await mustCome(`Nobody noticed that ${id} was set back.`, noticedWithinMs, () =>
      others.some((other, at) => namesSetBack(other.log().slice(saidBefore[at]), id)),
    )
    arena.journal.note('heal', 'the others have named it', [id])
    await wholeChange(arena, goesOnWithinMs, 'beside a node that was set back')
    await pause(random.between(200, 1000), signal)
  },
}

/** Returns true if one log line reports MEMBER_SET_BACK for this node. */
export function namesSetBack(log: string, id: string): boolean {
  return log
    .split('\n')
    .some((line) => line.includes('"MEMBER_SET_BACK"') && line.includes(`"${id}"`))
}

const endsWithinMs = 60_000

export const copiedFolder: Nemesis = {
  name: 'copied-folder',
  nodesMin: 3,
  what: "a copy of a node's folder is started beside it; the younger one must end by itself",
  strike: async ({ arena, random, signal, number }) => {
    const id = random.pick(arena.ids)
    const node = arena.cluster.node(id)
    const directory = path.join(arena.directory, 'copies', String(number))
    await arena.stop(id)
    await cp(nodeFolder(arena.directory, id), nodeFolder(directory, id), { recursive: true })
    await arena.start(id)
    await node.ready()

    const { host, peerPort, clientPort, statusPort } = arena.places.node()
    const [peer, client, status] = [peerPort, clientPort, statusPort].map(
      (port) => `${host}:${port}`,
    )
    await configure(directory, id, { listen: { peer, client, status }, advertise: { client } })
    const copy = new NodeProcess({
      id,
      status: status ?? '',
      config: path.join(nodeFolder(directory, id), 'node.json'),
      logFile: path.join(arena.directory, 'logs', `${id}-copy-${number}.log`),
    })
    copy.start()
    arena.journal.note('fault', 'runs twice, from a copy of its folder', [id])
    try {
      const sentence = `The copy of ${id} still runs after ${endsWithinMs / 1000} s`
      await mustCome(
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
    arena.journal.note('heal', `the copy has ended with exit code ${code}`, [id])
    await node.ready()
    await wholeChange(arena, goesOnWithinMs, 'after a copy of a node had run')
    await pause(random.between(200, 1000), signal)
  },
}
