/**
 * Applies the first entries of a fixture log, and dumps the LevelDB state store and its page files as a fixture.
 * A released recording stays as it is; a new format of the store gets a file of its own:
 *
 *   npm run build && node dist/test/server/node/recovery/record-state-store.js test/fixtures/state-stores/NAME.ndjson
 */
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { recoverState } from '../../../../src/server/node/recovery/recover-state.js'
import { systemDisk } from '../../../../src/server/storage/index.js'
import { MemoryAuditLogDisk, MemorySnapshotDisk } from '../../../support/memory-stores.js'
import { openLevelStateStore } from '../../../../src/server/storage/level-state-store.js'
import { applyTo, recorded } from './histories.js'

const [file] = process.argv.slice(2)
if (file === undefined) throw new Error('Name the file to write.')

const head = { log: 'level-9.ndjson', index: 20 }
const { genesis, clusterId, log } = recorded(head.log)
const folder = await mkdtemp(path.join(tmpdir(), 'countersign-record-'))
// With these sizes the store switches to page files midway, so pages end up both in LevelDB and in files.
const sizes = { smallBytesMax: 32 * 1024, pageFileBytes: 16 * 1024, checkpointPages: 24 }
const stateStore = await openLevelStateStore(folder, systemDisk, sizes)
const { machine } = await recoverState({
  genesis,
  clusterId,
  stateStore,
  firstIndex: 1,
  lastIndex: 0,
  auditLog: new MemoryAuditLogDisk().open(),
  snapshotStore: await new MemorySnapshotDisk(clusterId).open(),
})
for (let index = 1; index <= head.index; index += 1) {
  const { writes, digest } = applyTo(machine, index, log[index - 1] ?? null)
  const derived = machine.unsaved()
  await stateStore.write([...writes, ...derived.writes], { index, term: 1, digest })
  derived.saved()
}
await stateStore.close()

const db = await systemDisk.openLevel(folder, { createIfMissing: false })
const files: Record<string, string> = {}
for (const name of (await readdir(folder)).filter((each) => each.includes('pages'))) {
  files[name] = await readFile(path.join(folder, name), 'base64')
}
const lines: unknown[] = [{ ...head, files }]
for await (const pair of db.iterator()) lines.push(pair.map((bytes) => bytes.toString('base64')))
await db.close()
await rm(folder, { recursive: true })
await writeFile(file, lines.map((line) => `${JSON.stringify(line)}\n`).join(''))
