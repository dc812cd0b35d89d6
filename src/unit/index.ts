/** What the library and the file agent share: taking or refusing new values, going back, and reporting both. */
export { revertAfterMsMin, timerMsMax } from './limits.js'
export { OpenedSecrets, withoutSecrets } from './reasons.js'
export { Reporter, type DatedProblem } from './reporter.js'
export { withinTime } from './time.js'
export { keptValuesIn, type KeptValues, type Service } from './service.js'
export { Uptake } from './uptake.js'
export { PastWrites, type PastSource } from './past-writes.js'
export { faultOf, holdBack, type HoldBackOptions } from './hold-back.js'
export {
  isUnset,
  Values,
  type ConfigChange,
  type Edits,
  type ValuesView,
  type VersionedValue,
} from './values.js'
export { reachOf } from './reverter.js'
export type { TurnTaker } from './turn-taker.js'
