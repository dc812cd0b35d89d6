/** What a witness remembers: it is there, or the witness refuses; never an older or empty state. */
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import { systemDisk, type Disk } from '../../../src/server/storage/disk.js'
import { systemFiles, type Files, type OpenFile } from '../../../src/server/storage/files.js'
import { WitnessState } from '../../../src/server/storage/index.js'
import { PowerCutFiles } from '../../../cluster/testing/harness/power-cut-disk.js'

let folders = 0
async function founded(): Promise<string> {
  const directory = path.join(t.testdirName, String(folders++))
  await mkdir(directory, { recursive: true })
  await WitnessState.create(directory)
  return directory
}
async function notesIn(directory: string): Promise<Record<string, string>> {
  const state = await WitnessState.open(directory)
  const notes = Object.fromEntries(state.notes())
  await state.close()
  return notes
}
t.testdir({})

await t.test('what was replaced is there after opening again', async (t) => {
  const directory = await founded()
  t.same(await notesIn(directory), {})
  const state = await WitnessState.open(directory)
  await state.replace('a', 'note of a')
  await state.replace('b', 'note of b\n\u2014 \u00fc')
  await state.replace('a', 'second note of a')
  const expected = { a: 'second note of a', b: 'note of b\n\u2014 \u00fc' }
  t.same(Object.fromEntries(state.notes()), expected)
  await state.close()
  await t.rejects(state.replace('a', 'x'), { code: 'STORE_FAILED' }, 'a closed state takes nothing')
  t.same(await notesIn(directory), expected)
})

await t.test('one process at a time', async (t) => {
  const directory = await founded()
  const state = await WitnessState.open(directory)
  await t.rejects(WitnessState.open(directory), { code: 'STORE_LOCKED' })
  await state.close()
  t.same(await notesIn(directory), {})
})

await t.test('a state that is missing or damaged is a refusal, not an empty state', async (t) => {
  const directory = await founded()
  const state = await WitnessState.open(directory)
  await state.replace('a', 'note')
  await state.close()
  const file = path.join(directory, 'state')
  const good = await readFile(file)
  for (let at = 0; at < good.length; at++) {
    const bad = Buffer.from(good)
    bad[at]! ^= 1
    await writeFile(file, bad)
    await t.rejects(WitnessState.open(directory), { code: 'WITNESS_STATE_LOST' })
  }
  for (const bad of [good.subarray(0, -1), Buffer.alloc(0), Buffer.concat([good, good])]) {
    await writeFile(file, bad)
    await t.rejects(WitnessState.open(directory), { code: 'WITNESS_STATE_LOST' })
  }
  await writeFile(file, good)
  t.same(await notesIn(directory), { a: 'note' }, 'and the refusals have changed nothing')
  await rm(file)
  await t.rejects(WitnessState.open(directory), { code: 'WITNESS_STATE_LOST' })
  const nowhere = path.join(directory, 'not-mounted')
  await t.rejects(WitnessState.open(nowhere), { code: 'WITNESS_STATE_LOST' })
  await t.rejects(readFile(path.join(nowhere, 'lock')), { code: 'ENOENT' }, 'nothing is made there')
})

/** Counts operations that change something, and fails each from the n-th on. */
class FailingFiles implements Files {
  operations = 0
  readonly #below: Files
  readonly #failFrom: number

  constructor(below: Files, failFrom: number) {
    this.#below = below
    this.#failFrom = failFrom
  }

  async open(file: string, mode: 'read' | 'update' | 'create'): Promise<OpenFile> {
    if (mode !== 'read') this.#count()
    const open = await this.#below.open(file, mode)
    return {
      write: async (bytes, position) => {
        this.#count()
        await open.write(bytes, position)
      },
      writeSmall: (bytes, position) => {
        open.writeSmall(bytes, position)
      },
      read: (position, length) => open.read(position, length),
      readSmall: (position, length) => open.readSmall(position, length),
      size: () => open.size(),
      sync: async () => {
        this.#count()
        await open.sync()
      },
      close: () => open.close(),
    }
  }
  async rename(from: string, to: string): Promise<void> {
    this.#count()
    await this.#below.rename(from, to)
  }
  async remove(file: string): Promise<void> {
    this.#count()
    await this.#below.remove(file)
  }
  makeDirectory(directory: string): Promise<void> {
    return this.#below.makeDirectory(directory)
  }
  list(directory: string): Promise<readonly string[]> {
    return this.#below.list(directory)
  }
  async syncDirectory(directory: string): Promise<void> {
    this.#count()
    await this.#below.syncDirectory(directory)
  }

  #count(): void {
    if (this.operations >= this.#failFrom) {
      throw Object.assign(new Error('EIO: the disk is gone'), { code: 'EIO' })
    }
    this.operations++
  }
}

/** One replacement writes with these: remove, create, write, sync, rename, sync of the folder. */
const operationsOfOne = 6

await t.test('a power cut at any operation leaves the old state or the new one', async (t) => {
  for (let failFrom = 0; failFrom <= operationsOfOne; failFrom++) {
    for (const share of [0, 0.5, 1]) {
      const directory = await founded()
      const before = await WitnessState.open(directory)
      await before.replace('a', 'old')
      await before.replace('b', 'other')
      await before.close()
      const cut = new PowerCutFiles(systemFiles)
      const failing = new FailingFiles(cut, failFrom)
      const disk: Disk = { ...systemDisk, files: failing }
      const state = await WitnessState.open(directory, disk)
      const isDurable = await state.replace('a', 'new').then(
        () => true,
        () => false,
      )
      t.equal(isDurable, failFrom === operationsOfOne, `fails from ${failFrom}`)
      if (!isDurable) {
        await t.rejects(state.replace('a', 'newer'), { code: 'STORE_FAILED' }, 'it is over then')
        t.equal(state.notes().get('a'), 'old')
      }
      await cut.cut(() => share)
      await state.close()
      const { a, b } = await notesIn(directory)
      t.equal(b, 'other')
      t.ok(isDurable ? a === 'new' : a === 'old' || a === 'new', `${failFrom}, ${share}: ${a}`)
    }
  }
})
