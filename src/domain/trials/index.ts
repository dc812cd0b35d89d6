/** Reads and words the trials of a change. */
export { trialStateWords } from './trial-states.js'
export {
  foldTrials,
  speaksAgainst,
  summariesBesideTrials,
  trialAdvice,
  trialGist,
  trialSummaryText,
  trialsUnfoldedMax,
  trialWarning,
  type TrialRow,
} from './trial-texts.js'
export {
  checksBesideTrials,
  findingsOfTrials,
  hasFailedTrial,
  shownTrials,
  type ShownTrial,
} from './trials.js'
