/** Says which service is unhealthy, why, and what the person on call can do. */
export { cellName, cellsOf, explainTrouble, isUnwellCell, recentHours } from './explain-trouble.js'
export type {
  TroubleChangeFacts,
  TroubleCircumstances,
  NamedCell,
  RecentEvent,
  Trouble,
  TroubleFacts,
  TroubleStep,
} from './types.js'
