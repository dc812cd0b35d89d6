import { readFile, readdir, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { Level } from 'level'
import type { Attack } from '../attack.js'
import { lastBundle } from '../forged-log.js'
import { noticeIn, refusalAt } from '../notices.js'

const id = 'node-2'

export const editedRecord: Attack = {
  name: 'edited-record',
  what: 'an operator edits old records on the disk of a node',
  run: async (record, target) => {
    const node = target.harness.cluster.node(id)
    const changeId = await target.activate('/prod/payments/fee_cent', 1975)
    await node.stop()
    await editRecords(path.join(target.dataOf(id), 'raft'), '1975', '0001')
    let lineWith = target.logOf(id)
    record.action(`replaces 1975 with 0001 in the log of ${id}, with valid database checksums`)
    node.start()
    await record.awaitNotice(id, 'STORE_DAMAGED', () =>
      noticeIn(lineWith('; repairing"'), 'STORE_DAMAGED'),
    )
    await node.ready()
    const isRepaired = lineWith('"msg":"repaired"') !== undefined
    record.withstood(isRepaired, `${id} has repaired its records from the other nodes`)

    const { entries } = await target.certified(changeId)
    await target.waitForLeaves(id, entries.length)
    const tiles = path.join(target.dataOf(id), 'tlog', 'tile')
    await editFiles(tiles, '"actor":"carol"', '"actor":"david"')
    record.action(`replaces carol with david in the audit log of ${id} while it runs`)
    const bundle = `${target.logUrlOf(id)}/${lastBundle(entries.length)}`
    record.noticed(id, 'TILES_DAMAGED', await refusalAt(bundle))

    await node.stop()
    await editFiles(tiles, '"actor":"alice"', '"actor":"oscar"')
    lineWith = target.logOf(id)
    record.action(`replaces alice with oscar there while ${id} is stopped, and starts it`)
    node.start()
    await record.awaitNotice(id, 'TILES_DAMAGED', () =>
      noticeIn(lineWith('audit log set aside'), 'TILES_DAMAGED'),
    )
    await node.ready()
    // This throws if the node does not fetch the leaves in time.
    await target.waitForLeaves(id, entries.length)
    record.withstood(true, `${id} has fetched its audit log again, too`)
  },
}

/**
 * Replaces a text in the values of a LevelDB database. It writes through LevelDB, so LevelDB's checksums stay valid.
 */
async function editRecords(folder: string, from: string, to: string): Promise<void> {
  const asBytes = { keyEncoding: 'buffer', valueEncoding: 'buffer' } as const
  const store = new Level<Buffer, Buffer>(folder, asBytes)
  await store.open()
  for await (const [key, value] of store.iterator()) {
    const at = value.indexOf(from)
    if (at < 0) continue
    const changed = Buffer.from(value)
    changed.write(to, at)
    await store.put(key, changed, { sync: true })
  }
  await store.close()
}

async function editFiles(folder: string, from: string, to: string): Promise<void> {
  for (const entry of await readdir(folder, { recursive: true, withFileTypes: true })) {
    if (!entry.isFile()) continue
    const file = path.join(entry.parentPath, entry.name)
    const text = await readFile(file, 'latin1')
    await writeFile(file, text.replaceAll(from, to), 'latin1')
  }
}
