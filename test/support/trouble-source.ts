/** Lets `readTrouble`, which composes what `status` prints, read straight from a state machine. */
import { CountersignError } from '../../src/base/errors.js'
import { atOnce } from '../../src/base/steps.js'
import type { TroubleSource } from '../../src/client/changes/index.js'
import type { StateMachineHarness } from './state-machine/harness.js'

export function troubleSourceOf(
  harness: StateMachineHarness,
  replicas: Pick<TroubleSource, 'service' | 'adoption'>,
): TroubleSource {
  const { reads } = harness.machine
  return {
    ...replicas,
    async get(path) {
      const value = reads.get(path, 'tree')
      if (value === undefined) throw new CountersignError('UNKNOWN_PATH', 'Nothing is set.')
      return { value, revision: harness.index }
    },
    list: async (prefix) => ({
      value: reads.list(prefix, { limit: 100 }),
      revision: harness.index,
    }),
    change: async (id) => harness.change(id),
    incident: async (id) => reads.incident(id)!,
    async events(query) {
      const { events } = atOnce(reads.timeline({ ...query, to: Infinity, examinedMax: 100 }))
      return events.map((event) => ({ ...event, difference: undefined }))
    },
  }
}
