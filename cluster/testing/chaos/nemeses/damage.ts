/** Flips one bit in each kind of file that a node can repair. */
import { open, readdir, readFile, rm, stat } from 'node:fs/promises'
import path from 'node:path'
import { nodeFolder } from '../chaos-cluster.js'
import { pause, type Nemesis } from '../nemesis.js'
import type { SeededRandom } from '../seeded-random.js'
import { startOnDamage } from './damage-response.js'

interface Victim {
  readonly what: string
  readonly folder: 'raft' | 'snapshots' | 'state'
  readonly name: RegExp
  /** Returns the byte range in which a flipped bit must be detected. */
  readonly range: (size: number) => { readonly from: number; readonly to: number }
}

interface SizedFile {
  readonly file: string
  readonly size: number
}

const tableName = /\.ldb$/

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
  { what: 'table', folder: 'raft', name: tableName, range: head },
  { what: 'snapshot', folder: 'snapshots', name: /\.(snapshot|increment)$/, range: whole },
  { what: 'state table', folder: 'state', name: tableName, range: head },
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

/** The manual promises that a start checks a snapshot, and the tables of the state, up to this size. */
const checkedAtStartBytes = 4 * 1024 * 1024
/** Larger files are checked from 30 s after the start. */
const respondsWithinMs = 120_000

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
    const at = await flipBit(file, victim.range(size), random)
    const where = `${path.relative(data, file)} at ${at} of ${size}`
    chaos.journal.note('fault', `${victim.what}: one bit flipped in ${where}`, [id])
    await pause(random.between(200, 1000), signal)
    const damagedBytes = await readFile(file)
    const response = await startOnDamage({
      node,
      start: async () => {
        await chaos.start(id)
        // `startOnDamage` checks every exit until it returns.
        chaos.allowExit(id)
      },
      damage: `${victim.what}, ${where}`,
      repairTexts: expectedLog[victim.folder],
      isCheckedAtStart: await isCheckedAtStart(victim, file),
      // A rebuilt store uses the same names again, so the content is compared.
      isFileThere: async () =>
        (await readFile(file).catch(() => null))?.equals(damagedBytes) === true,
      withinMs: respondsWithinMs,
    })
    chaos.forbidExit(id)
    if (response === 'replaced unread' && victim.folder === 'state') {
      // A compaction may have copied the damage. A later read would stop the node while another one is damaged.
      await chaos.stop(id)
      await rm(path.dirname(file), { recursive: true })
      await chaos.start(id)
      await node.ready(respondsWithinMs)
    }
    chaos.journal.note('heal', `${victim.what}: ${response}`, [id])
    await pause(random.between(500, 1500), signal)
  },
}

async function isCheckedAtStart({ folder, name }: Victim, file: string): Promise<boolean> {
  if (folder === 'snapshots') return (await stat(file)).size <= checkedAtStartBytes
  if (folder === 'raft' || name !== tableName) return true
  const tables = await filesIn(path.dirname(file), tableName)
  return tables.reduce((sum, { size }) => sum + size, 0) <= checkedAtStartBytes
}

/** Returns the files of this kind that are not empty. */
async function filesIn(folder: string, kind: RegExp): Promise<SizedFile[]> {
  const found: SizedFile[] = []
  for (const name of await readdir(folder)) {
    if (!kind.test(name)) continue
    const file = path.join(folder, name)
    const { size } = await stat(file)
    if (size > 0) found.push({ file, size })
  }
  return found
}

/** Takes the kinds of file in turn, and skips a kind that the node has not written yet. */
async function choose(
  data: string,
  turn: number,
  random: SeededRandom,
): Promise<SizedFile & { readonly victim: Victim }> {
  for (let step = 0; step < victims.length; step += 1) {
    const victim = victims[(turn + step) % victims.length]
    if (victim === undefined) break
    const found = await filesIn(path.join(data, victim.folder), victim.name)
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
