/** The cases about the steps of a flag. */
import {
  comparedSteps,
  forgedSteps,
  honestSteps,
} from '../../core/audit/receipt/flag-step-cases.js'
import { caseOf, caseOfForgery } from './make-case.js'
import type { ReceiptCase } from './receipt-verdict.js'

export async function flagStepCases(): Promise<readonly ReceiptCase[]> {
  return [
    ...Object.entries(await honestSteps()).map(([name, each]) => caseOf(`step: ${name}`, each)),
    ...(await forgedSteps()).map(caseOfForgery),
    ...(await comparedSteps()).map(({ name, receipt, isValid }) =>
      caseOf(`step: ${name}`, receipt, isValid ? {} : { code: 'PROOF_INVALID' }),
    ),
  ]
}
