/** Finds the choices of a standing approval that the schema of their file would refuse, just when somebody needs them. */
import { paced } from '../../../../base/pacing.js'
import type { Steps } from '../../../../base/steps.js'
import type { ChangeScene } from '../../../../domain/queries/index.js'
import { choiceName, fitted, type Finding } from '../../../../domain/risk/index.js'

const findingsMax = 3

export function* checkChoiceFiles(scene: ChangeScene): Steps<readonly Finding[]> {
  const findings: Finding[] = []
  for (const choice of scene.choices?.tried ?? []) {
    const refusal = yield* paced(() => scene.checkFiles(choice))
    yield 0
    if (refusal === null) continue
    findings.push({
      ruleId: 'values.refused-choice',
      severity: 'high',
      message: fitted(`The nodes would refuse ${choiceName(choice)}: ${refusal.message}`),
      advice: 'Take that value out of the standing approval, or change the schema first.',
    })
    if (findings.length === findingsMax) break
  }
  return findings
}
