/** The audit log of a StateMachineHarness, in a store that a node could serve to its peers. */
import { createMachine, type Machine } from '../../../../src/domain/queries/machine.js'
import type { Leaf } from '../../../../src/core/state-machine/audit/leaves.js'
import type { ServedAuditLog } from '../../../../src/server/node/recovery/peer-answers.js'
import { verifyStrict } from '../../../../src/core/signing/index.js'
import type { TreePoint } from '../../../../src/server/storage/index.js'
import { MemoryAuditLogDisk } from '../../../support/memory-stores.js'
import {
  nodeAt,
  StateMachineHarness,
  type HarnessOptions,
} from '../../../support/state-machine/harness.js'

export const founders = [1, 2, 3].map((n) => nodeAt(`node-${n}`, 7100 + n))

export function auditHarness(options: HarnessOptions = {}): StateMachineHarness {
  return new StateMachineHarness({
    ...options,
    genesis: { featureLevel: 3, nodes: founders, ...options.genesis },
  })
}

export interface ReplayedLog {
  readonly machine: Machine
  readonly leaves: readonly Leaf[]
  /** The state's records, by key. */
  readonly records: ReadonlyMap<string, Uint8Array>
}

/** Replays the first `entries` of the harness's log on a new machine. */
export function replay(harness: StateMachineHarness, entries = harness.log.length): ReplayedLog {
  const machine = createMachine(harness.genesis, harness.clusterId)
  const leaves = [...machine.genesisLeaves()]
  const records = new Map<string, Uint8Array>()
  const writes = [...machine.genesisWrites()]
  for (const [at, command] of harness.log.slice(0, entries).entries()) {
    const index = at + 1
    const applied =
      command === null
        ? machine.skip(index, 1)
        : machine.apply({ index, term: 1, command }, verifyStrict)
    leaves.push(...applied.leaves)
    writes.push(...applied.writes)
  }
  for (const { key, value } of writes) {
    if (value === null) records.delete(key)
    else records.set(key, value)
  }
  return { machine, leaves, records }
}

export function treeIn(machine: Machine): TreePoint {
  const facts = machine.audit()
  if (facts === null) throw new Error('this state has no audit log')
  return { size: facts.size, frontier: facts.frontier }
}

/** Returns the audit log as a node holds it after applying all entries. */
export async function holderOf({ machine, leaves }: ReplayedLog): Promise<ServedAuditLog> {
  const store = new MemoryAuditLogDisk().open()
  await store.continueAt({ size: 0, frontier: [] })
  await store.append(leaves)
  return { store, certified: () => machine.audit()?.certified ?? null, follows: () => true }
}
