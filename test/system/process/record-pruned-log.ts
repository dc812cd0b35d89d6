/**
 * Records a cluster that has removed its first leaves: the audit log of its node, and a backup that begins with
 * a snapshot. A released recording stays as it is; a new format gets a file of its own:
 *
 *   npm run build && node dist/test/system/process/record-pruned-log.js test/fixtures/folders/NAME.ndjson.gz
 */
import { cp, readdir, readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { gzipSync } from 'node:zlib'
import { ProcessCluster } from '../../../cluster/testing/harness/process-cluster.js'

const [file] = process.argv.slice(2)
if (file === undefined) throw new Error('Name the file to write.')

const environment = { COUNTERSIGN_RAFT_SNAPSHOT_ENTRIES: '40' }
const example = await ProcessCluster.open({ nodes: 1, environment })
try {
  const folder = path.join(example.directory, 'recorded')
  const tlog = `http://${example.cluster.file.nodes[0]?.status ?? ''}/tlog`
  let changes = 0
  const more = (): Promise<string> => example.carry('More', { '/prod/other': (changes += 1) })
  const certified = async (): Promise<number> =>
    Number((await (await fetch(`${tlog}/checkpoint`)).text()).split('\n')[1])
  while ((await certified()) < 270) await more()
  await example.carry('Remove old leaves', { '/sys/cluster/auditFrom': 260 })
  while ((await fetch(`${tlog}/tile/entries/000`, { method: 'HEAD' })).ok) await more()
  await example.countersign('backup', path.join(folder, 'backup'), '--timeout', '60s')
  await example.cluster.stop()
  await cp(path.join(example.directory, 'nodes/node-1/data/tlog'), path.join(folder, 'tlog'), {
    recursive: true,
  })
  const lines: string[] = []
  for (const entry of await readdir(folder, { recursive: true, withFileTypes: true })) {
    if (!entry.isFile()) continue
    const name = path.join(entry.parentPath, entry.name)
    lines.push(`${JSON.stringify([path.relative(folder, name), await readFile(name, 'base64')])}\n`)
  }
  await writeFile(file, gzipSync(lines.join('')))
} finally {
  await example.close()
}
