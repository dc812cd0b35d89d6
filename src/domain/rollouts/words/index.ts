/** Says how far a change has come, and what watches it. */
export {
  adoptionText,
  isExplainedByReplicas,
  isWorthShowing,
  livenessOf,
  nextStepTexts,
  stragglerStateText,
  waitsForText,
  type Liveness,
} from './adoption-texts.js'
export { forecastTexts } from './forecast-texts.js'
export {
  requestFindingText,
  requestGroupNames,
  requestRows,
  requestTones,
} from './request-texts.js'
export {
  curedText,
  nextStagePhrase,
  quotedText,
  rolloutPhrase,
  selectionText,
  stageText,
  titledMark,
  waivedStageText,
  waiverNeedsText,
  waiverText,
  wordText,
  type ShownProgress,
} from './rollout-texts.js'
