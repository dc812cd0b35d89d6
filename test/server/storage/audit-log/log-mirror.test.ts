// @slow
/**
 * A mirror whose process ends, or whose power goes, at every operation that changes the disk: it opens at
 * the checkpoint before the running step or at the one after it, with a tree that gives its root.
 */
import { mkdir, stat, writeFile } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import { checkTiles } from '../../../../src/server/storage/audit-log/stored-tiles.js'
import type { BinaryLevel } from '../../../../src/server/storage/disk.js'
import { publicFiles, type Files } from '../../../../src/server/storage/files.js'
import {
  LogMirror,
  readMirror,
  type MirroredCheckpoint,
} from '../../../../src/server/storage/audit-log/log-mirror.js'
import { MemoryFiles } from '../../../support/memory-files.js'
import { PowerCutFiles } from '../../../../cluster/testing/harness/power-cut-disk.js'
import { parseCheckpoint } from '../../../../src/core/audit/index.js'
import { ExampleLog, utf8 } from '../../../support/example-log.js'
import { NaiveTree } from '../../../support/naive-tree.js'
import { cuts } from '../crash-points.js'
import { StoppingDisk } from '../stopping-disk.js'

const tree = NaiveTree.ofSize(700)
const log = new ExampleLog(1)
const sizes = [3, 300, 520]
const base = t.testdir()
/** The lock has a test of its own, below. */
const freeLock = (): Promise<BinaryLevel> =>
  Promise.resolve({ batch: () => undefined, close: () => Promise.resolve() } as never)

function signed(size: number): MirroredCheckpoint {
  const note = log.note(tree, size)
  const checkpoint = parseCheckpoint(note.text)
  if (checkpoint.kind === 'refused') throw new Error(checkpoint.why)
  return { note, checkpoint: checkpoint.value }
}

async function growTo(mirror: LogMirror, size: number): Promise<void> {
  const from = Number(mirror.held?.checkpoint.size ?? 0n)
  await mirror.expect(signed(size))
  const store = await mirror.openStore()
  await store.append(Array.from({ length: size - from }, (_, i) => utf8(`entry ${from + i}`)))
  await mirror.commit(store, signed(size))
}

async function sizeIn(directory: string, files: Files = publicFiles): Promise<number> {
  const held = await readMirror(directory, files)
  if (held === null) return 0
  await checkTiles(held.tiles, held.checkpoint.root, () => undefined)
  return Number(held.checkpoint.size)
}

for (const [name, cut] of Object.entries(cuts)) {
  await t.test(`the process ends at every operation: ${name}`, async (t) => {
    let point = 1
    for (let isOver = false; !isOver; point++) {
      const files = new MemoryFiles()
      const power = new PowerCutFiles(files)
      const disk = new StoppingDisk({ files: power, openLevel: freeLock }, point)
      let done = 0
      try {
        const mirror = await LogMirror.open('mirror', disk)
        for (const size of sizes) {
          await growTo(mirror, size)
          done++
        }
        isOver = true
      } catch (thrown) {
        if (!disk.hasStopped) throw thrown
      }
      await disk.settled()
      await power.cut(cut(point))

      const found = await sizeIn('mirror', files)
      const allowed = [sizes[done - 1] ?? 0, sizes[done] ?? sizes.at(-1)]
      if (!allowed.includes(found)) t.fail(`point ${point}: at ${found}, not ${String(allowed)}`)
      // And it goes on from there, whatever lies about.
      const mirror = await LogMirror.open('mirror', { files, openLevel: freeLock })
      if (mirror.pending !== null && mirror.pending.checkpoint.size <= BigInt(found)) {
        t.fail(`point ${point}: what is held is not pending`)
      }
      await growTo(mirror, 700)
      if ((await sizeIn('mirror', files)) !== 700) t.fail(`point ${point}: it does not grow on`)
    }
    t.comment(`${point} crash points`)
    t.ok(point > 60)
  })
}

await t.test('one writer at a time; everybody may read', async (t) => {
  const directory = path.join(base, 'locked')
  const mirror = await LogMirror.open(directory)
  await growTo(mirror, 3)
  await t.rejects(LogMirror.open(directory), { code: 'STORE_LOCKED' })
  t.equal(await sizeIn(directory), 3)
  for (const name of ['checkpoint', 'tile/0/000.p/3', 'tile/entries/000.p/3']) {
    t.equal((await stat(path.join(directory, name))).mode & 0o044, 0o044, name)
  }
  await mirror.close()
})

await t.test('a pending checkpoint outlives the process, and ends with its mirror', async (t) => {
  const directory = path.join(base, 'pending')
  const first = await LogMirror.open(directory)
  t.equal(first.pending, null)
  await first.expect(signed(300))
  await first.close()
  const second = await LogMirror.open(directory)
  t.equal(second.held, null)
  t.equal(second.pending?.checkpoint.size, 300n)
  await growTo(second, 300)
  t.equal(second.pending, null)
  await second.close()
})

await t.test('a checkpoint that is none is damage, not a new mirror', async (t) => {
  const directory = path.join(base, 'damaged')
  await mkdir(directory)
  for (const text of ['', 'x', `${log.text(tree, 3)}\n`, 'x'.repeat(1024 * 1024 + 1)]) {
    await writeFile(path.join(directory, 'checkpoint'), text)
    await t.rejects(LogMirror.open(directory), { code: 'TILES_DAMAGED' })
    await t.rejects(readMirror(directory), { code: 'TILES_DAMAGED' })
  }
})
