// @slow
/** What a released build has stored after removing old leaves (record-pruned-log.ts) opens whole. */
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { gunzipSync } from 'node:zlib'
import t from 'tap'
import { runProgram } from '../../../cluster/testing/harness/program.js'
import { decodeLeaf, readFrontier } from '../../../src/core/audit/index.js'
import { pointOf } from '../../../src/server/storage/audit-log/audit-log-store.js'
import { openAuditLog } from '../../../src/server/storage/audit-log/stored-audit-log.js'
import { StoredTiles } from '../../../src/server/storage/audit-log/stored-tiles.js'
import { systemDisk } from '../../../src/server/storage/index.js'
import { repositoryRoot } from '../../support/repository.js'

const recordings = [
  {
    // By the build 47247746, the first that has both formats.
    file: 'first-pruned-log',
    leaves: 326n,
    backup: {
      size: '325',
      revision: 226,
      changesByState: { ACTIVE: 50 },
      older: { index: 208, records: 444 },
    },
  },
  {
    file: 'pruned-log',
    leaves: 308n,
    backup: {
      size: '307',
      revision: 213,
      changesByState: { ACTIVE: 48 },
      older: { index: 205, records: 449 },
    },
  },
] as const

async function unpack(file: string, folder: string): Promise<void> {
  const recording = await readFile(
    path.join(repositoryRoot, `test/fixtures/folders/${file}.ndjson.gz`),
  )
  for (const line of gunzipSync(recording).toString().trimEnd().split('\n')) {
    const [name, base64] = JSON.parse(line) as [string, string]
    await mkdir(path.dirname(path.join(folder, name)), { recursive: true })
    await writeFile(path.join(folder, name), base64, 'base64')
  }
}

const root = t.testdir()
for (const { file, leaves, backup } of recordings) {
  const folder = path.join(root, file)
  await unpack(file, folder)

  await t.test(`${file}: the node still has the leaves of old activations`, async (t) => {
    const directory = path.join(folder, 'tlog')
    const tiles = new StoredTiles(directory, leaves, systemDisk.files)
    const frontier = await tiles.read(leaves, (read) => readFrontier(leaves, read))
    const log = openAuditLog(directory)
    t.teardown(() => log.close())
    t.equal(await log.continueAt(pointOf(frontier)), 'ready')
    t.equal(log.entriesFrom, 256)
    const kept = await Promise.all(Array.from({ length: 256 }, (_, index) => log.entry(index)))
    const types = kept.flatMap((bytes) => {
      const leaf = bytes && decodeLeaf(bytes)
      return leaf?.kind === 'ok' ? [leaf.value.type] : []
    })
    t.strictSame(new Set(types), new Set(['activated']))
    t.equal(types.length, 40)
  })

  await t.test(`${file}: the backup that begins with a snapshot is verified`, async (t) => {
    const { stdout } = await runProgram(['backup', 'verify', path.join(folder, 'backup'), '--json'])
    t.match(JSON.parse(stdout), { ok: true, result: backup })
  })
}
