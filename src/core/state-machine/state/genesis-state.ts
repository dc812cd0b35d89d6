/** The state at index 0. Genesis is written into the config tree, so that all of it is governed from then on. */
import { foundingLevelOf } from '../../approval/founding-level.js'
import { admitNodes } from '../activation.js'
import { ChangeReader, type ClusterConstants } from '../apply-context.js'
import { beginLog, commitWithLeaves, type Leaf } from '../audit/leaves.js'
import { write } from '../authority.js'
import { State } from './state.js'
import type { StateWrite } from './record-reader.js'

/** Index 1 is always the cluster's first no-op, never an activation. Revision 0 means "does not exist". */
const genesisRevision = 1

export interface GenesisState {
  readonly state: State
  readonly writes: readonly StateWrite[]
  readonly leaves: readonly Leaf[]
}

export function genesisState(constants: ClusterConstants): GenesisState {
  const state = new State()
  state.journal.begin()
  writeGenesis(state, constants)
  const drafts = beginLog({ state, index: 0, term: 0 }, constants.clusterId)
  return { state, ...commitWithLeaves(constants, state, drafts) }
}

function writeGenesis(state: State, constants: ClusterConstants): void {
  const { genesis } = constants
  state.initialise({
    appliedIndex: 0,
    logTime: genesis.createdAt,
    lastTickIndex: 0,
    refusals: 0,
    noise: 0,
  })
  const reader = new ChangeReader(state, constants)
  write({ constants, state, reader, index: genesisRevision }, { kind: 'genesis' })
  const foundingLevel = foundingLevelOf(genesis)
  if (foundingLevel > genesis.featureLevel) state.setMeta({ foundingLevel })
  for (const person of genesis.people) {
    state.people.put(person.id, { registeredAt: genesis.createdAt })
  }
  for (const key of genesis.keys) {
    // Registered at time 0, so that the key has no cool-off.
    state.keys.put(key.keyId, {
      person: key.person,
      registeredAt: 0,
      acknowledgedAt: genesis.createdAt,
    })
  }
  admitNodes(state)
}
