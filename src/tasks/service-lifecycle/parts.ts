/** Divides the writes of a retirement or a rename into parts that the nodes accept as changes. */
import { isStandingPath, kindOfPath, Readership } from '../../core/approval/index.js'
import { groupedBy } from '../../base/grouped-by.js'
import { inBatches, type ChangeRequest } from '../../client/changes/index.js'
import { splitImport } from '../file-sync/index.js'
import type { ProposedOp } from '../../client/api/index.js'
import type { DiffView } from '../../domain/queries/index.js'
import { valuesOf } from '../../client/changes/governed-documents.js'
import type { Holdings } from './holdings.js'

export interface LifecyclePart extends Partial<
  Pick<ChangeRequest, 'asserts' | 'activate' | 'notSecret'>
> {
  /** What it does, for its title. */
  readonly what: string
  readonly ops: readonly ProposedOp[]
}

export function partOfOps(what: string, ops: readonly ProposedOp[]): readonly LifecyclePart[] {
  return ops.length === 0 ? [] : [{ what, ops }]
}

/** Rules come last, because a change of them voids the approvals that were given under them. */
export function documentParts(ops: readonly ProposedOp[]): readonly LifecyclePart[] {
  const alone = ops.filter(({ action, path }) => action === 'put' && isStandingPath(path))
  const ofKind = (kind: string, what: string): readonly LifecyclePart[] =>
    inBatches(ops.filter((op) => kindOfPath(op.path) === kind && !alone.includes(op))).map(
      (some) => ({ what, ops: some }),
    )
  return [
    ...alone.map((op) => ({ what: 'update a standing approval', ops: [op] })),
    ...ofKind('identity', 'update groups and pipelines'),
    ...ofKind('schema', 'update schemas'),
    ...ofKind('freeze', 'update freezes'),
    ...ofKind('policy', 'update rules'),
  ]
}

export function readershipOf({ documents, governed }: Holdings): Readership {
  return new Readership(valuesOf(documents, 'readers'), governed.people())
}

/** Each batch fits into one change, and has one set of readers. */
export function inSettingBatches(
  holdings: Holdings,
  writes: readonly DiffView[],
): readonly (readonly DiffView[])[] {
  const readership = readershipOf(holdings)
  const groups = groupedBy(writes, ({ path }) => readership.of(path).key)
  return [...groups.values()].flatMap((group) => splitImport(group).batches)
}
