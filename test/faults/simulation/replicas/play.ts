/** Plays a history at its level. */
import { simulateReaders } from './real/simulate-readers.js'
import type { Scenario } from './scenario.js'
import type { Outcome } from './witness.js'
import { simulateReplicas } from './simulate-replicas.js'

/** `patienceMs` is how long a real reader may lag. */
export const play = (scenario: Scenario, patienceMs?: number): Promise<Outcome> =>
  scenario.level === 'real' ? simulateReaders(scenario, patienceMs) : simulateReplicas(scenario)
