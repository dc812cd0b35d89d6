/** Feature flags: their form, their value for a user, and the short words that change them. */
export { isShort, readCondition, testOf } from './conditions.js'
export type { Bound, BoundName, Condition } from './conditions.js'
export { findDoubtfulText, looksLikeTest } from './doubtful-texts.js'
export {
  decidingRuleOf,
  evaluateFlag,
  evaluatorOf,
  type Evaluated,
  type Evaluator,
} from './evaluate.js'
export { flagFoldersOf, flagsFolder, hasVariants, publicFlagsFolder, readTargeted } from './flag.js'
export type { FlagRule, Targeted } from './flag.js'
export { joinFolder, type KnownFlagValues } from './folder.js'
export { productOf } from './foreign.js'
export { keepUsers, rulesToKeepUsers } from './keep-users.js'
export { findMalformed, foldersAround, type MalformedFlag } from './malformed.js'
export {
  movesOf,
  newlySplitOf,
  shortfallsOf,
  unreachedRulesOf,
  type FlagMove,
  type FlagRules,
} from './moves.js'
export {
  flagKeyOf,
  flagsAmong,
  flagsFolderOf,
  flagsOutside,
  flagOfRulesPath,
  isUnderFlags,
  publicFlagAt,
  rulesPathOf,
} from './places.js'
export {
  isForAll,
  isPlaceKeeper,
  onlyVariantOf,
  readRuled,
  withRules,
  type Ruled,
} from './ruled.js'
export { isStepOf, stepOf, stepsAmong, type FlagStep } from './steps.js'
export { killVariantOf, toggleOf, type Toggle } from './toggle.js'
export { User, type UserContext } from './user.js'
export {
  flagInFolder,
  flagInValue,
  meaningOfWord,
  percentIn,
  stepVariantOf,
  wordFor,
  type WordMeaning,
  type StoredFlag,
} from './words.js'
export {
  sampledContextBytesMax,
  sampledUsersMax,
  sampledUsersMin,
  shownCountMin,
  simulatedFlagBytesMax,
  simulatedFlagsMax,
  simulatedRulesMax,
} from './simulation/limits.js'
export { Simulator, type Sampled } from './simulation/simulator.js'
export { rulesOf, type FlagEdit } from './simulation/tally.js'
export type { FlagQuestion, SimulatedFlag, SimulatedRule, Simulation } from './simulation/types.js'
