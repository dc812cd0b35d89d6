/** Flips one bit in each kind of file that a node can repair. */
import { open, readdir, stat } from 'node:fs/promises'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import type { NodeProcess } from '../../../src/provisioning/launcher/index.js'
import { nodeFolder } from '../chaos-cluster.js'
import { pause, type Nemesis } from '../nemesis.js'
import type { SeededRandom } from '../seeded-random.js'

interface Victim {
  readonly what: string
  readonly folder: 'raft' | 'snapshots' | 'state'
  readonly name: RegExp
  /** Returns the byte range in which a flipped bit must be detected. */
  readonly range: (size: number) => { readonly from: number; readonly to: number }
}

/** The first record of a file, or the first block of a table. Both are covered by a checksum. */
const head = (size: number) => ({ from: 0, to: Math.min(size, 24) })
/**
 * The newest record of a log file. Losing an older record may be harmless, because it may be superseded. The guard file
 * records where the log ends.
 */
const tail = (size: number) => ({ from: Math.max(0, size - 24), to: size })
const whole = (size: number) => ({ from: 0, to: size })

/**
 * The files that the operating guide calls repairable. The identity and guard files are left alone: the node needs them
 * to tell damage from an old disk, and must be replaced if they are lost.
 */
const victims: readonly Victim[] = [
  { what: 'log file', folder: 'raft', name: /\.log$/, range: tail },
  { what: 'table', folder: 'raft', name: /\.ldb$/, range: head },
  { what: 'snapshot', folder: 'snapshots', name: /\.(snapshot|increment)$/, range: whole },
  { what: 'state table', folder: 'state', name: /\.ldb$/, range: head },
  { what: 'MANIFEST', folder: 'raft', name: /^MANIFEST-/, range: head },
  { what: 'CURRENT', folder: 'raft', name: /^CURRENT$/, range: head },
  { what: 'CURRENT of the state', folder: 'state', name: /^CURRENT$/, range: head },
]

/** The texts that the node must log about damage in each folder, in this order. */
const expectedLog = {
  raft: ['; repairing"', '"msg":"repaired"'],
  snapshots: ['; repairing"', '"msg":"repaired"'],
  state: ['state store discarded, rebuilding'],
} as const

const loggedWithinMs = 30_000
const pollMs = 50

export const byteFlip: Nemesis = {
  name: 'byte-flip',
  nodesMin: 3,
  what: 'one bit changes in a file of a stopped node; it must find that and repair itself',
  strike: async ({ chaos, random, signal, number }) => {
    const id = random.pick(chaos.ids)
    const node = chaos.cluster.node(id)
    await chaos.stop(id)
    const data = path.join(nodeFolder(chaos.directory, id), 'data')
    const { victim, file, size } = await choose(data, number, random)
    const logLengthBefore = node.log().length
    const at = await flipBit(file, victim.range(size), random)
    const where = `${path.relative(data, file)} at ${at} of ${size}`
    chaos.journal.note('fault', `${victim.what}: one bit flipped in ${where}`, [id])
    await pause(random.between(200, 1000), signal)
    await chaos.start(id)
    await node.ready(60_000)
    await expectLogged(
      node,
      logLengthBefore,
      expectedLog[victim.folder],
      `${victim.what}, ${where}`,
    )
    chaos.journal.note('heal', `${victim.what}: found damaged and repaired`, [id])
    await pause(random.between(500, 1500), signal)
  },
}

/** Takes the kinds of file in turn, and skips a kind that the node has not written yet. */
async function choose(
  data: string,
  turn: number,
  random: SeededRandom,
): Promise<{ readonly victim: Victim; readonly file: string; readonly size: number }> {
  for (let step = 0; step < victims.length; step += 1) {
    const victim = victims[(turn + step) % victims.length]
    if (victim === undefined) break
    const folder = path.join(data, victim.folder)
    const found: { readonly file: string; readonly size: number }[] = []
    for (const name of await readdir(folder)) {
      if (!victim.name.test(name)) continue
      const file = path.join(folder, name)
      const { size } = await stat(file)
      if (size > 0) found.push({ file, size })
    }
    // LevelDB numbers its files in ascending order, so the last log file is the current one.
    found.sort((a, b) => (a.file < b.file ? -1 : 1))
    const chosen = victim.range === tail ? found.at(-1) : found.length > 0 && random.pick(found)
    if (chosen !== undefined && chosen !== false) return { victim, ...chosen }
  }
  throw new Error(`${data} has no file that could be damaged.`)
}

/** Returns the offset of the changed byte. */
async function flipBit(
  file: string,
  { from, to }: { readonly from: number; readonly to: number },
  random: SeededRandom,
): Promise<number> {
  const at = from + Math.floor(random.next() * (to - from))
  const handle = await open(file, 'r+')
  try {
    const byte = Buffer.alloc(1)
    await handle.read(byte, 0, 1, at)
    byte[0] = (byte[0] ?? 0) ^ (1 << Math.floor(random.next() * 8))
    await handle.write(byte, 0, 1, at)
    await handle.sync()
    return at
  } finally {
    await handle.close()
  }
}

/** Waits until the node has logged all these texts in order, and throws if it does not. */
async function expectLogged(
  node: NodeProcess,
  logLengthBefore: number,
  texts: readonly string[],
  damage: string,
): Promise<void> {
  const deadline = performance.now() + loggedWithinMs
  let from = logLengthBefore
  for (const text of texts) {
    for (;;) {
      const at = node.log().indexOf(text, from)
      if (at >= 0) {
        from = at + text.length
        break
      }
      if (performance.now() > deadline) {
        throw new Error(`${node.id} never said ${JSON.stringify(text)} about this: ${damage}`)
      }
      await delay(pollMs)
    }
  }
}
