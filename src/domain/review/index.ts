/** Prepares a change for the person who is about to sign it, alike for the terminal, the page and MCP. */
export { planBatch, whyNotRoutine, type Skipped } from './batch.js'
export {
  compareRevisions,
  differenceText,
  earlierDecision,
  hasFields,
  isSameContent,
  isSpelledOut,
  pathText,
  type RevisionDifference,
  type TermDifference,
  type WriteDifference,
} from './compare-revisions.js'
export { consequenceOf, earlyEndText, suspensionText, type Consequence } from './consequence.js'
export { deliveredEdits, withDoubt, withEffects } from './delivery.js'
export { differenceLine, flagLine, type LineWrite } from './difference-line.js'
export { deploymentFacts, newKeyCheck } from './document-facts.js'
export { currentFiles, type CurrentFile } from './files/current-files.js'
export { foldFile, type FileRow, type Fold } from './files/fold-file.js'
export { splitIntoFiles, summarizeFile, type ShownFile } from './files/shown-files.js'
export { newNodeCheck, newRecipientCheck, nodeCode, recipientCode } from './fingerprints.js'
export { reviewLimits } from './limits.js'
export {
  contentMove,
  endorses,
  movedSince,
  questionOf,
  questions,
  type ReviewMove,
  type ShownChange,
} from './moved-since.js'
export { compareWithCurrent, openChange, type RequestedChange } from './open-change.js'
export { findingsOfMarks, overwriteMarks, writerName } from './overwrite-marks.js'
export { relatedLines, type RelatedLine } from './related-texts.js'
export type { ShownField, ShownObject } from './release-objects.js'
export { flagSentencesOf, planDiff, repeats, sentencesOf, type WrittenDiff } from './sentences.js'
export {
  approvedImages,
  approvedImagesText,
  foldedText,
  releaseContext,
  shownRelease,
  sourceCaveat,
  unverifiedReleaseText,
  type ReleaseContext,
  type ShownRelease,
} from './shown-releases.js'
export {
  clusterText,
  rulesText,
  signatoryText,
  type ShownSignatory,
  type Signatory,
} from './signature.js'
export {
  clockTerms,
  conditionTerms,
  fieldTerms,
  originTerms,
  type SignedTerm,
  type TermContext,
} from './signed-terms.js'
