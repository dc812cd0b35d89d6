import { readdir, readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import type { Attack } from '../attack.js'
import { noticeIn } from '../notices.js'

const id = 'node-3'

export const damagedSnapshot: Attack = {
  name: 'damaged-snapshot',
  what: 'an operator edits the snapshot on the disk of a node',
  run: async (record, target) => {
    const node = target.harness.cluster.node(id)
    const folder = path.join(target.dataOf(id), 'snapshots')
    await target.fillLog()
    await node.stop()
    const name = (await readdir(folder)).filter((each) => each.endsWith('.snapshot')).at(-1)
    if (name === undefined) throw new Error(`${id} has no snapshot.`)
    const bytes = await readFile(path.join(folder, name))
    const at = bytes.lastIndexOf('alice')
    bytes.write('mallo', at)
    await writeFile(path.join(folder, name), bytes)
    const lineWith = target.logOf(id)
    record.action(`replaces the name alice in ${name} of ${id}, and starts it`)
    node.start()
    await record.awaitNotice(id, 'STORE_DAMAGED', () =>
      noticeIn(lineWith('; repairing"'), 'STORE_DAMAGED'),
    )
    await node.ready()
  },
}
