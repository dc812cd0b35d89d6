/** The phrases that all subjects share, and the escaping of untrusted text. Nothing here is replicated, so all may be reworded. */
export {
  compareField,
  compareFields,
  fieldsIn,
  inSubject,
  isSame,
  items,
  names,
  nested,
  quoted,
  without,
  type FieldWording,
  type Sides,
  type Wording,
} from './compare-fields.js'
export {
  escapeJson,
  escapeLine,
  escapeLines,
  escapeMore,
  escapeSentence,
  revealingJson,
} from './escape.js'
export {
  earlyEndText,
  harmText,
  renewalCommand,
  stageNumberText,
  suspensionText,
  triggerText,
} from './events.js'
export { levelTooLow, raiseCommand, supportedLevel } from './feature-level.js'
export { skeletonOf } from './look-alikes.js'
export { numbersIn } from './numbers.js'
export {
  ageMark,
  changeMark,
  joinPhrases,
  phrase,
  plainText,
  renderPhrase,
  timeMark,
  type Fact,
  type Mark,
  type Phrase,
  type TimeText,
} from './phrase.js'
export { plainReason } from './plain-reason.js'
export { missingApprovals, plainWords } from './plain-words.js'
export {
  asFindingMessage,
  clause,
  counted,
  insteadOf,
  isWeaker,
  linesText,
  listed,
  prefixed,
  sentencesAbout,
  unmarked,
  withValues,
  type Clause,
  type DescriptionContext,
  type FlagStyle,
  type Sentence,
  type Weakening,
} from './sentence.js'
export { setOption } from './set-option.js'
export { signersText } from './signers.js'
