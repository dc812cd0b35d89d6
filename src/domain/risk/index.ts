/** Risk reports, with a folder for each family of findings. */
export {
  configurationOf,
  hasOnlySecrets,
  isSame,
  type BakingChange,
  type RiskEdit,
  type Finding,
  type InputLimit,
  type OpenRiskChange,
  type PastOutcome,
  type PastChange,
  type RiskPlan,
  type Severity,
  type Subject,
  type TriedChoice,
  type TriedChoices,
} from './subject.js'
export { editWeight, weightOf, weightOfEdit } from './weight.js'
export { assess, readReport, type Analyses, type RiskReport } from './report.js'
export { coverageText, riskLabel } from './label.js'
export {
  ratingOf,
  type Basis,
  type BasisCoverage,
  type BasisObstacle,
  type Rating,
  type Unevaluated,
} from './basis/basis.js'

export { checkSettings } from './values/check-settings.js'
export { findDeprecatedNames } from './values/deprecated-names.js'
export type { RiskSetting } from './values/setting.js'
export type { KnownSecret } from './security/secrets.js'
export { findConflicts } from './conflicts.js'
export { findOneWayPaths } from './rollback.js'
export { findImpact } from './impact/impact.js'
export { readServices } from './impact/services.js'
export { findApprovalGaps } from './approvers.js'
export { checkExtent, findSealed, findUnread, recallEarlierChanges } from './changed-paths.js'
export { findPlanRisks } from './infrastructure-plans.js'
export { findWeakenings } from './weakening-findings.js'
export { utcText } from './utc-text.js'
export { falseAlarmsIn, withFalseAlarms, withoutFalseAlarms } from './security/false-alarms.js'
export { proseHoldsSecret } from './security/secrets-in-prose.js'
export { hasSubstitution } from './security/substitutions.js'
export { isIndirect, isPlaceholder, withoutReferences } from './security/references.js'
export {
  checkSecrets,
  isSuspect,
  plainSecretsIn,
  plainWritesOf,
  withoutPlainSecrets,
  type PlainWrite,
} from './security/plain-secrets.js'
export { findApplyFaults } from './kubernetes/find-faults.js'
export { fitted } from './fitted.js'
export { startWarningGist, startWarningOf } from './start-warnings.js'
export { choiceName, choicesToTry, triedChoicesMax } from './choices.js'
