/** Puts what layouts do to settings beside the rows of a diff. */
import { isLayoutPath } from '../../core/approval/index.js'
import { groupedBy } from '../../base/grouped-by.js'
import {
  describeEffects,
  isSettingPath,
  knownValueOf,
  type LayoutEffect,
} from '../layouts/index.js'
import type { DocumentEdit } from '../governance/index.js'
import type { ShownDiff } from '../differences/index.js'

export function deliveredEdits(diff: readonly ShownDiff[]): readonly DocumentEdit[] {
  return diff
    .filter(({ missing }) => missing === undefined)
    .map(({ path, before, after }) => ({
      path,
      before: before && knownValueOf(before),
      after: after && knownValueOf(after),
    }))
}

/** A layout without an effect gets no sentence, so its JSON is shown. */
export function withEffects(
  diff: readonly ShownDiff[],
  effects: readonly LayoutEffect[],
): readonly ShownDiff[] {
  const byCause = groupedBy(effects, ({ cause }) => cause)
  return diff.map((item) => {
    const own = byCause.get(item.path)
    return own === undefined ? item : { ...item, delivery: describeEffects(own) }
  })
}

/** The doubt stands with each layout, or else with the first setting. */
export function withDoubt(diff: readonly ShownDiff[], why: string): readonly ShownDiff[] {
  const layouts = diff.filter(({ path }) => isLayoutPath(path))
  const rows = new Set(
    layouts.length > 0 ? layouts : [diff.find(({ path }) => isSettingPath(path))],
  )
  const text = `What layouts do to names, types and order in files is not certain: ${why}.`
  return diff.map((item) =>
    rows.has(item)
      ? { ...item, delivery: [...(item.delivery ?? []), { text }], isDeliveryUncertain: true }
      : item,
  )
}
