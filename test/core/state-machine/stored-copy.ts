/** A state machine as it is just after a start: its state is in a store, and every record that it reads is counted. */
import type { Steps } from '../../../src/base/steps.js'
import { replaceStore, sourceIn } from '../../../src/server/node/recovery/fill-store.js'
import { openMachine, type Machine } from '../../../src/domain/queries/machine.js'
import { MemoryStateDisk } from '../../support/memory-stores.js'
import type { StateMachineHarness } from '../../support/state-machine/harness.js'

export interface StoredCopy {
  readonly machine: Machine
  /** The keys of all records that were read, in order. */
  readonly keysRead: readonly string[]
  /** Returns how many records `work` reads from the store. */
  readonly readsOf: (work: () => unknown) => number
  /** Runs all steps, and returns how many records they read in all and at most in one step. */
  readonly take: <T>(steps: Steps<T>) => {
    readonly result: T
    readonly all: number
    readonly most: number
    readonly mostBytes: number
  }
}

export async function storedCopyOf(
  harness: StateMachineHarness,
  cacheShare = 1,
): Promise<StoredCopy> {
  const store = new MemoryStateDisk().open()
  const digest = harness.machine.recomputeDigest()
  await replaceStore(store, [[...harness.machine.records()]], {
    index: harness.index,
    term: 1,
    digest,
  })
  const stored = sourceIn(store)
  const keysRead: string[] = []
  let reads = 0
  let bytes = 0
  const get = (key: string): Uint8Array | undefined => {
    const found = stored.get(key)
    // Index pages have this prefix. They are not counted, because their number grows only logarithmically.
    if (key.startsWith('~')) return found
    keysRead.push(key)
    reads += 1
    bytes += found?.length ?? 0
    return found
  }
  const readsOf = (work: () => unknown): number => {
    const before = reads
    work()
    return reads - before
  }
  return {
    machine: openMachine(harness.genesis, harness.clusterId, {
      source: { ...stored, get },
      digest,
      cacheShare,
    })!,
    keysRead,
    readsOf,
    take(steps) {
      const before = reads
      let most = 0
      let mostBytes = 0
      for (;;) {
        const from = { reads, bytes }
        const step = steps.next()
        most = Math.max(most, reads - from.reads)
        mostBytes = Math.max(mostBytes, bytes - from.bytes)
        if (step.done === true) return { result: step.value, all: reads - before, most, mostBytes }
      }
    },
  }
}
