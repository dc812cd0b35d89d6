/** Decides which readers a staged rollout has reached. The result is deterministic. */
import type { Refusal } from '../base/errors.js'
import { fieldText } from '../base/refusals/approval-texts.js'
import { sha256 } from '../signing/index.js'
import { invalid } from './forms/shape.js'
import { limits } from './limits.js'
import type { Hex16, Label, ProposeBody, Reader, Stage } from './types.js'

/** Reports whether the stages 0 to `upTo` include the reader. Only the last stage reaches an anonymous one. */
export function isReached(
  stages: readonly Stage[],
  upTo: number,
  changeId: Hex16,
  reader: Reader | undefined,
): boolean {
  if (upTo >= stages.length - 1) return true
  if (reader === undefined) return false
  const bucket = bucketOf(changeId, reader.unit)
  return stages
    .slice(0, upTo + 1)
    .some((stage) => ('share' in stage ? bucket < stage.share : hasAll(reader, stage.labels)))
}

/** Reports whether this stage is the first to include the reader. */
export function isReachedAt(
  stages: readonly Stage[],
  stage: number,
  changeId: Hex16,
  reader: Reader | undefined,
): boolean {
  if (!isReached(stages, stage, changeId, reader)) return false
  return stage === 0 || !isReached(stages, stage - 1, changeId, reader)
}

/** Returns the unit's bucket, 0 to 99. It depends on the change, so that no unit is always first. */
function bucketOf(changeId: Hex16, unit: string): number {
  const digest = sha256(new TextEncoder().encode(`${changeId}${unit}`))
  return new DataView(digest.buffer, digest.byteOffset).getUint32(0) % 100
}

function hasAll({ labels = [] }: Reader, required: readonly Label[]): boolean {
  return required.every(({ name, value }) =>
    labels.some((label) => label.name === name && label.value === value),
  )
}

/**
 * Returns a function that says whether a unit (a process or host) has the change. The answer is undefined if a stage
 * selects by a label that the metrics lack, unless another stage has reached the unit.
 */
export function havingOf(
  stages: readonly Stage[],
  upTo: number,
  changeId: Hex16,
  readerOf: (unit: string) => Reader | undefined,
): (unit: string) => boolean | undefined {
  const known = new Map<string, boolean | undefined>()
  const names = stages
    .slice(0, upTo + 1)
    .flatMap((stage) => ('labels' in stage ? stage.labels.map(({ name }) => name) : []))
  const evaluate = (unit: string): boolean | undefined => {
    const reader = readerOf(unit) ?? { unit }
    if (isReached(stages, upTo, changeId, reader)) return true
    const says = (name: string): boolean => reader.labels?.some((one) => one.name === name) === true
    return names.every(says) ? false : undefined
  }
  return (unit) => {
    if (!known.has(unit)) known.set(unit, evaluate(unit))
    return known.get(unit)
  }
}

export function checkStages({
  kind,
  stages,
}: Pick<ProposeBody, 'kind' | 'stages'>): Refusal | null {
  if (stages === undefined) return null
  if (kind !== 'config') {
    return invalid('stages', fieldText.stagesOnlyForConfig({ kind }))
  }
  const shares = stages.flatMap((stage) => ('share' in stage ? [stage.share] : []))
  const last = stages.at(-1)
  if (last === undefined || !('share' in last) || last.share !== limits.stageShareMax) {
    return invalid('stages', 'must end with a stage of share 100: everybody gets the change')
  }
  const rises = shares.every((share, at) => at === 0 || share > (shares[at - 1] ?? 0))
  return rises ? null : invalid('stages', fieldText.sharesMustRise)
}
