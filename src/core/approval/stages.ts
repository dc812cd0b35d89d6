/** Checks the stages that a change or a rule names. */
import type { Refusal } from '../../base/errors.js'
import { fieldText } from '../../base/refusals/approval-texts.js'
import { invalid } from './forms/shape.js'
import { limits } from './limits.js'
import type { ProposeBody, Stage } from './types.js'

/** The trigger of a detector's report that replicas have failed. It takes the place of a signal's name. */
export const replicaReportsTrigger = 'unit-reports'

export function checkStages({
  kind,
  stages,
}: Pick<ProposeBody, 'kind' | 'stages'>): Refusal | null {
  if (stages === undefined) return null
  if (kind !== 'config') {
    return invalid('stages', fieldText.stagesOnlyForConfig({ kind }))
  }
  return checkShares(stages, 'stages')
}

export function checkShares(stages: readonly Stage[], at: string): Refusal | null {
  const shares = stages.flatMap((stage) => ('share' in stage ? [stage.share] : []))
  const last = stages.at(-1)
  if (last === undefined || !('share' in last) || last.share !== limits.stageShareMax) {
    return invalid(at, 'must end with a stage of share 100: everybody gets the change')
  }
  const rises = shares.every((share, i) => i === 0 || share > (shares[i - 1] ?? 0))
  return rises ? null : invalid(at, fieldText.sharesMustRise)
}
