/**
 * Decides which values a replica runs, for the library, `exec` and the file agent alike.
 *
 *     feed.ts ─► mirror.ts ─► snapshot ─┐
 *            record, health, turn, now ─┴► decision/decide.ts ─► action ─► replica.ts ─► program.ts
 *
 * Read decision/decide.ts first. That folder is pure.
 */
export { contactOf } from './contact.js'
export { forgetCutOffs } from './decision/cut-offs.js'
export { wasTried, type ValueFault } from './decision/faults.js'
export { trimForCache } from './decision/record.js'
export { digestOf } from './decision/refusals.js'
export type { ProgramHealth, ValuesSelection, ReplicaRecord } from './decision/types.js'
export { isSame, isUnset, Values, type VersionedValue } from './decision/values.js'
export { Feed } from './feed.js'
export { FirstValues } from './first-values.js'
export { ledgerOf, type Ledger } from './ledger.js'
export { retryMs, revertAfterMsMin, timerMsMax } from './limits.js'
export type { MirrorListing, MirrorSnapshot } from './mirror.js'
export { waitingText } from './problems.js'
export { faultOf, refusalBy, type Program, type Rejection, type ProgramStep } from './program.js'
export { OpenedSecrets, withoutSecrets } from './reasons.js'
export { replicasOf, withReplicas } from './replicas.js'
export { Reporter, type DatedProblem } from './reporter.js'
export { isProbePath, probeAgent, RequestCounter } from './request-counter.js'
export { answerSimulations } from './simulations.js'
export { listIfStaged, type StagedSource } from './staged-changes.js'
export { narrowedTo, recordOf, storedOf, valuesIn, type StoredRecord } from './stored-record.js'
export { withinTime } from './time.js'
export { Replica } from './replica.js'
export { UserSample } from './user-sample.js'
