import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { keepSetBack, readSetBack } from '../../../src/server/storage/index.js'

await t.test('members on older disks are remembered; a bad reminder is none', async (t) => {
  const directory = await mkdtemp(join(tmpdir(), 'set-back-'))
  t.teardown(() => rm(directory, { recursive: true, force: true }))
  t.same(await readSetBack(directory), [])
  const member = { node: 'b', incarnation: 'b1', lastTerm: 2, lastIndex: 9, noticedMs: 7 }
  await keepSetBack(directory, [member])
  t.same(await readSetBack(directory), [member])
  await keepSetBack(directory, [])
  t.same(await readSetBack(directory), [])
  for (const bad of ['', '{', '{}', '[null, 1, {"node":"b"}]']) {
    await writeFile(join(directory, 'set-back.json'), bad)
    t.same(await readSetBack(directory), [], bad)
  }
})
