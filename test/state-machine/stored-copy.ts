/** A machine as it is right after a start: its state lies in a store, and each read of a record is counted. */
import type { Steps } from '../../src/base/steps.js'
import { replaceStore, sourceIn } from '../../src/node/recovery/fill-store.js'
import { openMachine, type Machine } from '../../src/state-machine/index.js'
import { MemoryStateDisk } from '../../src/storage/index.js'
import type { World } from './world.js'

export interface StoredCopy {
  readonly machine: Machine
  /** How many records this work reads from the store. */
  readsOf(work: () => unknown): number
  /** Takes all steps, and says how many records they read together and the most that one of them reads. */
  take<T>(steps: Steps<T>): { readonly result: T; readonly all: number; readonly most: number }
}

export async function storedCopyOf(world: World): Promise<StoredCopy> {
  const store = new MemoryStateDisk().open()
  const digest = world.machine.recomputeDigest()
  await replaceStore(store, [[...world.machine.records()]], { index: world.index, term: 1, digest })
  const stored = sourceIn(store)
  let reads = 0
  const get = (key: string): Uint8Array | undefined => {
    // Pages of the indexes begin so; their number grows with the logarithm.
    if (!key.startsWith('~')) reads += 1
    return stored.get(key)
  }
  const readsOf = (work: () => unknown): number => {
    const before = reads
    work()
    return reads - before
  }
  return {
    machine: openMachine(world.genesis, world.clusterId, { source: { ...stored, get }, digest })!,
    readsOf,
    take(steps) {
      const before = reads
      for (let most = 0; ;) {
        const from = reads
        const step = steps.next()
        most = Math.max(most, reads - from)
        if (step.done === true) return { result: step.value, all: reads - before, most }
      }
    },
  }
}
