/**
 * Only an operator creates a data directory, and only once. Neither a second initialisation nor a start recreates it.
 */
import assert from 'node:assert/strict'
import { mkdir, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { CountersignError } from '../../../../src/base/errors.js'
import { logIndex, term } from '../../../../src/core/raft/index.js'
import { initialiseDataDirectory, openStores } from '../../../../src/server/storage/index.js'
import type { CodedScenario } from './scenario.js'

const identity = { clusterId: 'c1'.repeat(32), nodeId: 'node-1', incarnation: '1c'.repeat(16) }
const reserveBytes = 4096

/** Returns the vote and term that a start reads from the directory. */
async function voteIn(directory: string): Promise<string> {
  const { recovered, ...stores } = await openStores({ directory, identity, reserveBytes })
  await stores.logStore.close()
  await stores.stateStore.close()
  await stores.snapshots.close()
  const { term: votedIn, votedFor } = recovered.hardState
  return `${String(votedFor)} in ${votedIn}`
}

async function vote(directory: string): Promise<void> {
  const { logStore, stateStore, snapshots } = await openStores({
    directory,
    identity,
    reserveBytes,
  })
  const hardState = { term: term(7), votedFor: 'node-2', commit: logIndex(0) }
  const nothing = { install: null, purgeTo: null, truncateAfter: null, entries: [] }
  await logStore.write({ ...nothing, hardState })
  await logStore.close()
  await stateStore.close()
  await snapshots.close()
}

async function codeOf(work: Promise<unknown>): Promise<string> {
  try {
    await work
    return 'none'
  } catch (thrown) {
    return CountersignError.from(thrown).code
  }
}

export const foundedOnce: CodedScenario = {
  number: 73,
  name: '73-founded-once',
  title: 'a data directory is founded again, and a node starts on an empty one',
  source: 'O#1535',
  proves: 'both are refused: what the node has voted and acknowledged is not forgotten',
  run: async () => {
    const folder = await mkdtemp(join(tmpdir(), 'countersign-scenario-'))
    try {
      const directory = join(folder, 'data')
      const create = (): Promise<void> =>
        initialiseDataDirectory({ directory, ...identity, reserveBytes })
      await create()
      await vote(directory)
      assert.equal(await codeOf(create()), 'ALREADY_INITIALISED')
      assert.equal(await voteIn(directory), 'node-2 in 7')
      const unmounted = join(folder, 'unmounted')
      await mkdir(unmounted)
      assert.equal(await codeOf(voteIn(unmounted)), 'NO_IDENTITY')
    } finally {
      await rm(folder, { recursive: true, force: true })
    }
  },
}
