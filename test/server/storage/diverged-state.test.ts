import { mkdir, mkdtemp, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { keepEvidence, setDivergedAside } from '../../../src/server/storage/index.js'

async function directoryOf(t: Test): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), 'diverged-'))
  t.teardown(() => rm(directory, { recursive: true, force: true }))
  for (const name of ['raft', 'state', 'tlog', 'snapshots']) {
    await mkdir(join(directory, name))
    await writeFile(join(directory, name, 'file'), name)
  }
  for (const name of ['guard', 'cosigned']) await writeFile(join(directory, name), name)
  return directory
}

/** A data directory of its own, and why it is there. */
const whole = ['cosigned', 'evidence.json', 'guard', 'raft', 'snapshots', 'state', 'tlog']

await t.test('what was made out of the log is set aside, log and votes stay', async (t) => {
  const directory = await directoryOf(t)
  t.equal(await setDivergedAside(directory), null)
  await keepEvidence(directory, { node: 'a' })
  const folder = join(directory, 'diverged')
  t.equal(await setDivergedAside(directory), folder)
  t.same((await readdir(directory)).sort(), ['cosigned', 'diverged', 'guard', 'raft'])
  t.same((await readdir(folder)).sort(), whole)
  t.same(JSON.parse(await readFile(join(folder, 'evidence.json'), 'utf8')), { node: 'a' })
  t.equal(await readFile(join(folder, 'raft', 'file'), 'utf8'), 'raft')
  t.equal(await setDivergedAside(directory), null, 'once')
})

await t.test('a start that was interrupted is finished by the next one', async (t) => {
  const directory = await directoryOf(t)
  await keepEvidence(directory, {})
  const folder = join(directory, 'diverged')
  await mkdir(folder)
  await rename(join(directory, 'state'), join(folder, 'state'))
  t.equal(await setDivergedAside(directory), folder)
  t.same((await readdir(folder)).sort(), whole)
})

await t.test('a node that differs again waits for a person', async (t) => {
  const directory = await directoryOf(t)
  await keepEvidence(directory, {})
  await setDivergedAside(directory)
  await mkdir(join(directory, 'state'))
  await keepEvidence(directory, {})
  await t.rejects(setDivergedAside(directory), { code: 'DIVERGED' })
  await t.rejects(setDivergedAside(directory), { code: 'DIVERGED' }, 'at each start')
  t.ok((await readdir(directory)).includes('state'))
  await rename(join(directory, 'diverged'), `${directory}-gone`)
  t.teardown(() => rm(`${directory}-gone`, { recursive: true, force: true }))
  t.equal(await setDivergedAside(directory), join(directory, 'diverged'))
})

await t.test('nothing is touched that may be the only copy', async (t) => {
  const directory = await directoryOf(t)
  await keepEvidence(directory, { mayBeOnlyCopy: true })
  const before = await readdir(directory, { recursive: true })
  for (const start of ['the first', 'each']) {
    await t.rejects(setDivergedAside(directory), { code: 'DIVERGED' }, `${start} start refuses`)
  }
  t.same(await readdir(directory, { recursive: true }), before)
  await rm(join(directory, 'diverged.json'))
  t.equal(await setDivergedAside(directory), null, 'a person has decided')
})
