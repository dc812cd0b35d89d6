/** Builds a state machine from only what a snapshot would hold. */
import { createMachine, type Machine } from '../../../../src/domain/queries/machine.js'
import { verifyStrict } from '../../../../src/core/signing/index.js'
import type { StateMachineHarness } from '../../../support/state-machine/harness.js'

/** Replays the harness's log into state store records, and restores a new machine from them. */
export function machineBySnapshot(harness: StateMachineHarness): Machine {
  const replay = createMachine(harness.genesis, harness.clusterId)
  const records = new Map<string, Uint8Array>()
  const keep = (writes: ReturnType<Machine['genesisWrites']>): void => {
    for (const { key, value } of writes) {
      if (value === null) records.delete(key)
      else records.set(key, value)
    }
  }
  keep(replay.genesisWrites())
  harness.log.forEach((command, position) => {
    const index = position + 1
    const applied =
      command === null
        ? replay.skip(index, 1)
        : replay.apply({ index, term: 1, command }, verifyStrict)
    keep(applied.writes)
  })
  const { appliedIndex: index, stateDigest: digest } = harness.machine.status()
  const machine = createMachine(harness.genesis, harness.clusterId)
  machine.replaceState(records, { index, digest })
  return machine
}
