/** Words a risk report, and puts its findings beside the lines of a diff. */
export { lineAbout, lineOfCheck, placeFindings, type PlacedFindings } from './place-findings.js'
export {
  basisFacts,
  briefVerdictText,
  raisedRiskText,
  severityText,
  signedLabel,
  signedRating,
  unevaluatedTexts,
  verdictText,
} from './risk-texts.js'
