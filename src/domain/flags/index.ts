/** Feature flags: their form, and their value for a user. */
export { evaluateFlag, evaluatorOf, User, type Evaluated, type Evaluator } from './evaluate.js'
export { flagsFolder, hasVariants, publicFlagsFolder } from './flag.js'
export { flagFoldersOf, isLiveInput, liveInputsOf, livePlacesOf } from './live-places.js'
