/** Says what a flag gives to whom, and what an edit of it does. */
export { describeFlag, flagWordsOf } from './flag-edit.js'
export { flagEffectsOf, refusalOfRules } from './flag-effects.js'
export { flagStateTexts, flagSummary, flagSummaryOfJson, ruleText } from './flag-state.js'
export { listedFlagOf, listedStepsOf, stepText, type ListedFlag } from './listed-flags.js'
export { shownSimulations } from './simulation-texts.js'
export { malformedFlagText, outdatedStepsReason, outdatedStepsText } from './warnings.js'
