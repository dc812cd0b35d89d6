/** What the operating system refuses is called by its name, in every store, and is never taken for damage. */
import { writeFile } from 'node:fs/promises'
import { constants } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { openFailure } from '../../../src/server/storage/failure.js'
import {
  EdgeStore,
  systemDisk,
  WitnessState,
  type Disk,
} from '../../../src/server/storage/index.js'

function leveldb(message: string, code = 'LEVEL_IO_ERROR'): Error {
  return new Error('Database failed to open', {
    cause: Object.assign(new Error(message), { code }),
  })
}

const lock = (reason: string): Error => leveldb(`IO error: lock a/LOCK: ${reason}`, 'LEVEL_LOCKED')
const io = (reason: string): Error => leveldb(`IO error: a/000003.log: ${reason}`)
const unnamed = (errno: number): Error =>
  Object.assign(new Error(`Unknown system error -${errno}, open`), { errno: -errno })

await t.test('each cause has its code and its advice', (t) => {
  const rows: readonly (readonly [Error, string, string])[] = [
    [lock('Resource temporarily unavailable'), 'STORE_LOCKED', 'another process'],
    [lock('already held by process'), 'STORE_LOCKED', 'another process'],
    [lock('No locks available'), 'STORE_FAILED', 'cannot lock files'],
    [lock('Function not implemented'), 'STORE_FAILED', 'cannot lock files'],
    [io('Disk quota exceeded'), 'DISK_FULL', 'quota is used up'],
    [unnamed(constants.errno.EDQUOT), 'DISK_FULL', 'quota is used up'],
    [io('Stale file handle'), 'STORE_FAILED', 'lost its server'],
    [unnamed(constants.errno.ESTALE), 'STORE_FAILED', 'lost its server'],
    [io('Cannot allocate memory'), 'STORE_FAILED', 'memory limit'],
    [io('No such device'), 'STORE_FAILED', 'memory maps'],
    [io('File too large'), 'STORE_FAILED', 'ulimit -f'],
    [io('Too many open files'), 'STORE_FAILED', 'ulimit -Hn'],
    [io('Too many open files in system'), 'STORE_FAILED', 'fs.file-max'],
    [io('Read-only file system'), 'STORE_FAILED', 'make it writable'],
    [io('Input/output error'), 'STORE_DAMAGED', 'Input/output error'],
    [leveldb('Corruption: 1 missing files; e.g.: timed out/5.ldb'), 'STORE_DAMAGED', 'missing'],
    [
      leveldb('IO error: not supported/CURRENT: No such file or directory'),
      'STORE_DAMAGED',
      'such',
    ],
  ]
  for (const [thrown, code, words] of rows) {
    const failure = openFailure('a', thrown)
    t.equal(failure.code, code, failure.message)
    t.match(failure.message, words)
  }
  t.end()
})

await t.test('an edge and a witness say the same, and get no advice for a node', async (t) => {
  const directory = t.testdir()
  await WitnessState.create(directory)
  const failing = (thrown: Error): Disk => ({
    ...systemDisk,
    openLevel: () => Promise.reject(thrown),
  })
  const stores: readonly ((at: string, disk?: Disk) => Promise<unknown>)[] = [
    (at, disk) => EdgeStore.open(at, 'c1', disk),
    (at, disk) => WitnessState.open(at, disk),
  ]
  const file = join(directory, 'a-file')
  await writeFile(file, '')
  for (const open of stores) {
    const noLocks = failing(lock('No locks available'))
    await t.rejects(open(directory, noLocks), { code: 'STORE_FAILED', message: /cannot lock/ })
    await t.rejects(open(file), { code: 'STORE_FAILED', message: /usable folder/ })
    const rotten = failing(leveldb('Corruption: bad record length'))
    await t.rejects(open(directory, rotten), {
      code: 'STORE_DAMAGED',
      details: { next: /^Delete/ },
    })
  }
})
