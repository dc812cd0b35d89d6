/** Writing or reading a snapshot keeps a digest for each part. That must not keep the buffers around it in memory. */
import { setImmediate as nextIteration } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import t from 'tap'
import { systemFiles } from '../../../../src/server/storage/files.js'
import { openSnapshotStore } from '../../../../src/server/storage/snapshots/file-snapshot-store.js'
import { clusterId, headAt } from './snapshot-store-contract.js'

setFlagsFromString('--expose-gc')
const collect = runInNewContext('gc') as () => void

// With pools of this size, each one that is kept shows.
const poolBytes = 1024 * 1024
Buffer.poolSize = poolBytes
const parts = 60

function usePoolUp(): void {
  for (let n = 0; n < 4; n += 1) Buffer.allocUnsafe(poolBytes / 3)
}

async function countRetainedPools(): Promise<number> {
  // The buffers of one collection are freed in the background, at the latest by the next.
  for (let n = 0; n < 3; n += 1) {
    collect()
    await nextIteration()
  }
  return Math.round(process.memoryUsage().arrayBuffers / poolBytes)
}

await t.test('the digests of a snapshot keep no pools of buffers', async (t) => {
  const directory = t.testdir()
  const { snapshots } = await openSnapshotStore({ files: systemFiles, directory, clusterId })
  const before = await countRetainedPools()
  async function* records(): AsyncGenerator<readonly [string, Uint8Array]> {
    for (let n = 0; n < parts; n += 1) {
      usePoolUp()
      yield [String(1000 + n), new Uint8Array(256 * 1024)]
    }
    t.ok((await countRetainedPools()) - before < parts / 4, 'while it is written')
  }
  await snapshots.save(headAt(7), records())
  let read = 0
  for await (const batch of snapshots.records(7)) {
    usePoolUp()
    read += batch.length
    if (read < parts) continue
    t.ok((await countRetainedPools()) - before < parts / 4, 'while it is read')
  }
  t.equal(read, parts)
  await snapshots.close()
})
