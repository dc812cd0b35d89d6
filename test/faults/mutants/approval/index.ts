/** Each of these mutants breaks a promise of docs/reference/security.md. `source` names its guarantee, or its row of the table. */
import type { Mutant } from '../mutant.js'
import { activationMutants } from './activation.js'
import { rollbackMutants } from './rollbacks.js'
import { secrecyMutants } from './secrecy.js'
import { standingMutants } from './standing.js'
import { trialMutants } from './trials.js'

export const approvalMutants: readonly Mutant[] = [
  ...activationMutants,
  ...rollbackMutants,
  ...secrecyMutants,
  ...standingMutants,
  ...trialMutants,
]
