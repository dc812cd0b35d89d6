/** Explains governed documents and their changes to people. Nothing here is replicated, so all may be reworded. */
export { findApprovalGaps, type ApprovalGap, type WaitingApprover } from './approval-gaps.js'
export { describeDocuments, type DocumentEdit } from './describe.js'
export { Environments, type Location } from './environments.js'
export {
  earlyEndText,
  harmText,
  renewalCommand,
  stageNumberText,
  suspensionText,
  triggerText,
} from './events.js'
export { describeFlag, flagWordsOf, type FlagWords } from './flags/flag-edit.js'
export { flagEffectsOf, refusalOfRules } from './flags/flag-effects.js'
export { flagStateTexts, flagSummary, flagSummaryOfJson, ruleText } from './flags/flag-state.js'
export { listedFlagOf, stepText } from './flags/listed-flags.js'
export { malformedFlagText, outdatedStepsReason, outdatedStepsText } from './flags/warnings.js'
export { keyKindText } from './identities.js'
export { keepsRunningText, lapseTexts } from './keeps-running.js'
export { levelTooLow, raiseCommand, supportedLevel } from './feature-level.js'
export { layoutsIn, withSide } from './layouts/delivery.js'
export { layoutEffects, type LayoutEffect } from './layouts/effects.js'
export {
  comparedValuesMax,
  isSettingPath,
  knownValueOf,
  readAround,
  type Around,
  type Question,
} from './layouts/read-around.js'
export { FileBounds } from './layouts/file-bounds.js'
export {
  asPartOfFile,
  isPartOfFile,
  isReviewMark,
  syntaxOf,
  withSyntax,
  type Syntax,
} from './layouts/syntax.js'
export { describeEffects } from './layouts/sentences.js'
export { describeLostPowers, describeNarrowedRollbacks } from './lost-powers.js'
export { schemaFaults } from './policy-schema.js'
export { signersText } from './signers.js'
export {
  asFindingMessage,
  type DescriptionContext,
  type FlagStyle,
  type Sentence,
  type Weakening,
} from './sentence.js'
export { shorterForms } from './shorten-schema.js'
export { trialStateWords } from './trial-states.js'
export { uncheckedIn, type Unchecked } from './unchecked-keywords.js'
export {
  endingText,
  ongoingText,
  quotedCounts,
  requestHarmText,
  rollbackHarmText,
} from './incidents.js'
export { describeWidenings } from './access.js'
export { warnOfIdleParts } from './idle-schema.js'
export {
  actionsText,
  allowedText,
  choiceText,
  choosersText,
  powerText,
  standingText,
  stepsTexts,
} from './standing.js'
export { isTrueCopyText, trueCopyText } from './true-copy.js'
export { describeLogin } from './restrictions.js'
