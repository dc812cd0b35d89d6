// @integration
/** A state store that an earlier build has left opens whole, and goes on. Recorded by record-state-store.ts. */
import { readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { recoverState } from '../../../../src/server/node/recovery/recover-state.js'
import { createMachine } from '../../../../src/domain/queries/machine.js'
import { systemDisk } from '../../../../src/server/storage/index.js'
import { MemoryAuditLogDisk, MemorySnapshotDisk } from '../../../support/memory-stores.js'
import { recordKeyRange, stateKeys } from '../../../../src/server/storage/keys.js'
import { openLevelStateStore } from '../../../../src/server/storage/level-state-store.js'
import { readRepositoryFile } from '../../../support/repository.js'
import { applyTo, recorded } from './histories.js'

const folder = 'test/fixtures/state-stores'

const kept: Readonly<Record<string, (key: Buffer) => boolean>> = {
  'as it is': () => true,
  'with its records alone, as the first release wrote it': (key) =>
    key[0] === recordKeyRange.gte[0] || key.equals(stateKeys.applied),
}

for (const name of readdirSync(folder)) {
  const [first = '', ...lines] = readRepositoryFile(`${folder}/${name}`).trimEnd().split('\n')
  const head = JSON.parse(first) as {
    readonly log: string
    readonly index: number
    readonly files?: Readonly<Record<string, string>>
  }
  const puts = lines.map((line) => {
    const [key, value] = JSON.parse(line) as [string, string]
    const bytes = (text: string) => Buffer.from(text, 'base64')
    return { type: 'put', key: bytes(key), value: bytes(value) } as const
  })
  const { genesis, clusterId, log } = recorded(head.log)

  for (const [how, isKept] of Object.entries(kept)) {
    await t.test(`${name}, ${how}`, async (t) => {
      const directory = t.testdir()
      const db = await systemDisk.openLevel(directory, { createIfMissing: true })
      await db.batch(puts.filter(({ key }) => isKept(key)))
      await db.close()
      for (const [file, bytes] of Object.entries(head.files ?? {})) {
        writeFileSync(join(directory, file), bytes, 'base64')
      }

      const whole = createMachine(genesis, clusterId)
      const auditLog = new MemoryAuditLogDisk().open()
      await auditLog.startAt({ size: 0, frontier: [] })
      await auditLog.append(whole.genesisLeaves())
      for (let index = 1; index <= head.index; index += 1) {
        await auditLog.append(applyTo(whole, index, log[index - 1] ?? null).leaves)
      }

      const stateStore = await openLevelStateStore(directory)
      const hasPageFiles = head.files !== undefined && how === 'as it is'
      t.equal(stateStore.isUnchecked, hasPageFiles, 'page files are taken as they are')
      if (hasPageFiles) {
        const isIndexed = readdirSync(directory).includes('pages.index')
        t.equal(isIndexed, 'pages.index' in (head.files ?? {}), 'and so is their index')
      }
      const { machine, appliedIndex, rebuilt } = await recoverState({
        genesis,
        clusterId,
        stateStore,
        auditLog,
        firstIndex: 1,
        lastIndex: log.length,
        snapshotStore: await new MemorySnapshotDisk(clusterId).open(),
      })
      t.same([appliedIndex, rebuilt], [head.index, null])
      t.ok([...machine.verifyStored()].length > 0, 'every record is read and checked')
      t.same(machine.reads.changes({ limit: 100 }), whole.reads.changes({ limit: 100 }))
      for (let index = head.index + 1; index <= log.length; index += 1) {
        const command = log[index - 1] ?? null
        t.same(applyTo(machine, index, command), applyTo(whole, index, command))
      }
      await stateStore.close()
    })
  }
}
