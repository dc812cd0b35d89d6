/**
 * Dumps the data folder of an edge as a fixture: its genesis, then each LevelDB record. The edge holds a change, a
 * finished rollout and a change from the middle of another rollout. It has missed a write of /prod/b under a restriction
 * that was lifted since. A released recording stays as it is:
 *
 *   npm run build && node dist/test/daemons/edge/record-folder.js test/fixtures/folders/NAME.ndjson.gz
 */
import { writeFile } from 'node:fs/promises'
import { gzipSync } from 'node:zlib'
import t from 'tap'
import { systemDisk } from '../../../src/server/storage/index.js'
import { until } from '../../support/in-process-cluster.js'
import { minute } from '../../support/state-machine/harness.js'
import { ReceiptHarness } from '../../support/state-machine/receipt-harness.js'
import { edgeBelow, upstream } from './upstream.js'

const [file] = process.argv.slice(2)
if (file === undefined) throw new Error('Name the file to write.')

await t.test('recorded', async (t) => {
  const rollback = { plan: 'inverse', by: [{ count: 1, group: 'operators' }] } as const
  const harness = new ReceiptHarness({ prod: { bake: { for: '1m' }, rollback } }, 14)
  const stages = [10, 100].map((share) => ({ share, bake: '1m' }))
  harness.tick(minute)
  harness.activated({ '/prod/a': 1, '/prod/gone': 1 })
  for (let tick = 0; tick < 3; tick += 1) harness.tick(2 * minute)
  harness.activated({ '/prod/a': 2, '/prod/gone': null }, { stages })
  for (let tick = 0; tick < 3; tick += 1) harness.tick(2 * minute)
  harness.activated({ '/prod/b': 1 })
  for (let tick = 0; tick < 3; tick += 1) harness.tick(2 * minute)
  harness.activated({ '/prod/a': 3 }, { stages })
  const on = await upstream(t, harness)
  const directory = t.testdir()
  const { edge } = await edgeBelow(t, harness, { join: [on.address], directory })
  await until(() => edge.status().ready)
  const restrict = (glob: string): void => {
    const readers = { paths: [glob], people: ['bob'], groups: [] }
    harness.activated({ '/sys/readers/one': readers }, { kind: 'policy' })
    on.cluster.deliver()
  }
  restrict('/prod/b')
  on.write('/prod/b', 2)
  const missed = on.write('/prod/c', 1)
  await until(() => edge.status().revision === missed)
  restrict('/prod/other')
  const revision = on.write('/prod/d', 1)
  await until(() => edge.status().revision === revision)
  await edge.stop()

  const db = await systemDisk.openLevel(directory, { createIfMissing: false })
  const lines: unknown[] = [{ genesis: harness.genesis, revision }]
  for await (const pair of db.iterator()) lines.push(pair.map((bytes) => bytes.toString('base64')))
  await db.close()
  await writeFile(file, gzipSync(lines.map((line) => `${JSON.stringify(line)}\n`).join('')))
})
