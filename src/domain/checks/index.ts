/** Reads and words the signed checks of a change. */
export {
  checkFindingsMax,
  checkLabel,
  findingLevels,
  isOfCheck,
  readFindings,
  writeFinding,
  type CheckFinding,
  type FindingPlace,
  type ReportedFinding,
} from './check-findings.js'
export {
  checkAdvice,
  checkPhrase,
  checkSummaryText,
  findingsOfChecks,
  isCheckObstacle,
  refuseUnrequired,
  resultPhrase,
  shownChecks,
  shownResult,
  type ShownCheck,
  type ShownResult,
} from './checks.js'
