/** The values that a setting had before, from the history of its path. */
import { groupedBy } from '../../../base/grouped-by.js'
import { differencesOf } from '../changes/compare.js'
import type { ChangedLeaf, ComparedScalar } from '../changes/differences.js'
import { isPlain } from '../changes/tree.js'
import type { RiskEdit, PastChange } from '../subject.js'
import { weightOfEdit } from '../weight.js'

export const didHarm = ({ outcome }: PastChange): boolean =>
  outcome === 'rolled-back' || outcome === 'blamed'

export const scalarText = (value: ComparedScalar): string => (value === null ? '' : String(value))

export function leafName({ path, inside }: Pick<ChangedLeaf, 'path' | 'inside'>): string {
  return inside === '' ? path : `${path}.${inside}`
}

interface Write {
  readonly leaf: Pick<ChangedLeaf, 'path' | 'inside' | 'before' | 'after'>
  readonly isHarmful: boolean
}

/** The weight of the past edits that are compared, newest first. Comparing parses the documents inside texts. */
const weightMax = 600_000

/**
 * Returns a function that lists the values of a changed setting that did no harm, oldest first. A value counts once
 * each time it is chosen. Rewriting the object around it is no choice, and says nothing about other values.
 */
export function acceptedValues(
  edits: readonly RiskEdit[],
  history: readonly PastChange[],
): (leaf: ChangedLeaf) => readonly string[] {
  const paths = new Set(edits.map(({ path }) => path))
  const writes: Write[] = []
  let left = weightMax
  for (const past of history.toReversed()) {
    for (const edit of past.edits) {
      if (!paths.has(edit.path)) continue
      const weight = weightOfEdit(edit)
      if (weight > left) continue
      left -= weight
      for (const leaf of leavesOf(edit)) writes.push({ leaf, isHarmful: didHarm(past) })
    }
  }
  const byName = groupedBy(writes.reverse(), ({ leaf }) => leafName(leaf))
  return (leaf) => {
    const accepted: string[] = []
    let last: ComparedScalar | undefined
    for (const write of [...(byName.get(leafName(leaf)) ?? []), { leaf, isHarmful: true }]) {
      const { before, after } = write.leaf
      if (before !== undefined && before !== last) accepted.push(scalarText(before))
      if (after !== undefined && !write.isHarmful) accepted.push(scalarText(after))
      last = after
    }
    return accepted
  }
}

/** Cached, because consecutive analyses see the same history. */
const compared = new WeakMap<RiskEdit, readonly Write['leaf'][]>()

function leavesOf(edit: RiskEdit): readonly Write['leaf'][] {
  let leaves = compared.get(edit)
  if (leaves === undefined) {
    const { path, before, after } = edit
    if (isPlain(before) && isPlain(after))
      return before === after ? [] : [{ path, inside: '', before, after }]
    leaves = differencesOf({ edits: [edit] }).leaves.map(({ path, inside, before, after }) => ({
      path,
      inside,
      before,
      after,
    }))
    compared.set(edit, leaves)
  }
  return leaves
}
