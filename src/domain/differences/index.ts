/** Compares the old and the new value of a path for display. */
export {
  compareContents,
  compareValues,
  wholeContent,
  type ContentDifference,
} from './compare-contents.js'
export {
  foldLines,
  markLines,
  type ComparedLine,
  type DiffLine,
  type DiffPart,
} from './compare-lines.js'
export {
  contentLine,
  exactLine,
  fieldLines,
  holdsFields,
  isSameWritten,
  lineColumns,
  retypedText,
  sealedReaders,
  valueIn,
  valueLines,
  writtenAt,
  type SignedRevision,
  type WrittenContent,
} from './content.js'
export { isJsonText } from './json-text.js'
export {
  claimOf,
  editNeighbours,
  groupMembers,
  refuseUnread,
  surroundings,
  unverifiedText,
  withoutProof,
  withSurroundings,
  type ClaimedDiff,
  type Neighbour,
  type ShownDiff,
} from './shown-diff.js'
