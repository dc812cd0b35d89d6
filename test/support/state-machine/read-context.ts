/** The state of a harness, for tests that call a query directly. */
import {
  ChangeReader,
  deriveConstants,
  type ReadContext,
} from '../../../src/core/state-machine/apply-context.js'
import { stateFrom } from '../../../src/core/state-machine/state/restore.js'
import type { Scene } from './authority-stories.js'

export function contextOf({
  harness: { genesis, clusterId, machine },
}: Pick<Scene, 'harness'>): ReadContext {
  const constants = deriveConstants(genesis, clusterId)
  const state = stateFrom(machine.records())
  return { constants, state, reader: new ChangeReader(state, constants) }
}
