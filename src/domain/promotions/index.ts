/** What ties a change to its counterpart in another environment. */
export {
  groupLinked,
  groupWaiting,
  linkedPlace,
  linkedTitle,
  linkText,
  partTitle,
  whyStranded,
} from './linked-changes.js'
export { groupSameEdits } from './same-edits.js'
export { findSourceFailure, stoodSentences } from './source-texts.js'
