/** Evidence for an auditor: the changes of a period, and on request the proof that none is missing. Terminal and page share it. */
export {
  checkProofLines,
  finding,
  type CheckedEvidence,
  type EvidenceCheck,
} from './check-proof.js'
export { csvLines, differenceCsvLines } from './csv.js'
export { isWithoutReceipt, proofLines, type ProofSource } from './make-proof.js'
export { omissionTexts, omittedFrom } from './omissions.js'
export { buildName, evidenceFiles } from './proof-format.js'
export { readersFolder } from './read-check.js'
export {
  cautionsOf,
  goesAround,
  proofReveals,
  reportLines,
  totalsOf,
  verifyCommand,
} from './report.js'
export {
  coveredText,
  isUnder,
  parseEnd,
  parsePrefix,
  parseScope,
  parseStart,
  periodText,
  unendedText,
  type EvidenceScope,
  type ScopeTexts,
} from './scope.js'
