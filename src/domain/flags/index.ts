/** Feature flags: their form, and their value for a user. */
export { evaluateFlag, type Evaluated } from './evaluate.js'
export { flagsFolder, hasVariants, publicFlagsFolder } from './flag.js'
