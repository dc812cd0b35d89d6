/** Feature flags: their form, their value for a user, and the short words that change them. */
export { evaluateFlag, evaluatorOf, User, type Evaluated, type Evaluator } from './evaluate.js'
export { flagsFolder, hasVariants, publicFlagsFolder } from './flag.js'
export type { Rule, Targeted } from './flag.js'
export { joinFolder, type KnownValues } from './folder.js'
export { flagFoldersOf, isLiveInput, liveInputsOf, livePlacesOf } from './live-places.js'
export { findMalformed, foldersAround, type MalformedFlag } from './malformed.js'
export {
  flagsFolderOf,
  flagOfRulesPath,
  isUnderFlags,
  publicFlagAt,
  rulesPathOf,
} from './places.js'
export { onlyVariantOf, readRuled, type Ruled } from './ruled.js'
export { atPercent, isStepOf, stepOf, stepsAmong, type Step } from './steps.js'
export {
  flagInFolder,
  flagInValue,
  meaningOfWord,
  percentIn,
  wordFor,
  type Meaning,
  type StoredFlag,
} from './words.js'
