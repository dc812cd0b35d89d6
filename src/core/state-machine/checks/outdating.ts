/**
 * A result names the paths whose values the check read, and the index at which it read them. A later write there
 * outdates it, so two changes that each pass alone cannot take effect together unchecked.
 *
 * So does the activation of a change that it depends on. The check may have seen a revision of that change which wrote
 * other paths than the one that takes effect.
 */
import { predates } from '../../approval/bodies/features.js'
import { isSystemPath } from '../../approval/forms/path.js'
import { limits } from '../../approval/limits.js'
import { Effect } from '../../approval/rules/effect.js'
import type { CheckBody, Hex16, Path, Revision } from '../../approval/types.js'
import { compareCodeUnits } from '../../signing/json.js'
import type { ApplyContext } from '../apply-context.js'
import { activationRowId, checkRowPrefix, type ChangeRow } from '../state/records.js'
import type { State } from '../state/state.js'

/**
 * Returns the index of a write that outdates a result on its arrival, or undefined. The search is bounded: a result
 * that is too many activations behind is outdated in any case.
 */
export function outdatedOnArrival(
  state: State,
  { basedOn, reads }: Pick<CheckBody, 'basedOn' | 'reads'>,
  dependsOn: readonly Hex16[] = [],
): Revision | undefined {
  if (reads === undefined) return undefined
  let looked = 0
  for (const id of state.writeIndex.activationsFrom(activationRowId(basedOn + 1, 0))) {
    const activation = state.activations.get(id)
    if (activation === undefined) continue
    if (++looked > limits.checkActivationsBehindMax) return activation.index
    if (dependsOn.includes(activation.changeId)) return activation.index
    const written = activation.written.map(({ path }) => path)
    if (changedBy(state, written)(reads)) return activation.index
  }
  return undefined
}

/** Marks the results as outdated that read one of these paths, or whose change depends on the writer. */
export function outdateChecks(
  { state, reader, index, events }: ApplyContext,
  writer: Hex16,
  written: readonly Path[],
): void {
  const { reading } = state.changeIndex
  if (reading.size === 0) return
  const isChanged = changedBy(state, written)
  for (const changeId of [...reading].sort(compareCodeUnits)) {
    const change = state.changes.get(changeId)
    if (change === undefined) continue
    const isAwaited = reader.body(change).dependsOn?.includes(writer) === true
    const isTouched = (reads: readonly Path[] = []): boolean =>
      reads.length > 0 && (isAwaited || isChanged(reads))
    if (!isTouched(change.checkReads)) continue
    for (const id of state.checks.firstIds(checkRowPrefix(change))) {
      const row = state.checks.get(id)
      if (row === undefined || row.outdatedIndex !== undefined || !isTouched(row.reads)) continue
      state.checks.put(id, { ...row, outdatedIndex: index })
    }
    noteResults(state, change, index)
    events.push({ kind: 'checksOutdated', changeId })
  }
}

/** Updates the change's row after one of its results was written. */
export function noteResults(state: State, change: ChangeRow, index: Revision): void {
  const reads = state.checks.firstIds(checkRowPrefix(change)).flatMap((id) => {
    const row = state.checks.get(id)
    return row === undefined || row.outdatedIndex !== undefined ? [] : row.reads
  })
  const { checkReads: _before, ...rest } = change
  state.changes.put(change.changeId, {
    ...rest,
    updatedIndex: index,
    ...(reads.length > 0 && { checkReads: [...new Set(reads)].sort(compareCodeUnits) }),
  })
}

/** Returns a test of `reads`. Any value is taken to have members, because a needless check costs less than reading it. */
function changedBy(
  { governance }: State,
  written: readonly Path[],
): (reads: readonly Path[]) => boolean {
  const touched = withAncestors(written)
  const isTouched = (reads: readonly Path[]): boolean => reads.some((path) => touched.has(path))
  if (predates(governance, 'effects')) return isTouched
  const effect = new Effect(written, governance, () => ['unknown'])
  return (reads) =>
    isTouched(reads) ||
    effect.reaches(reads.filter((path) => path !== '/').map((path) => `${path}/**`))
}

/** Returns every entry of `reads` that would cover one of these paths. The root covers nothing under `/sys/`. */
function withAncestors(paths: readonly Path[]): ReadonlySet<Path> {
  const found = new Set<Path>()
  for (const path of paths) {
    if (!isSystemPath(path)) found.add('/')
    for (let end = path.length; end > 0; end = path.lastIndexOf('/', end - 1)) {
      found.add(path.slice(0, end))
    }
  }
  return found
}
