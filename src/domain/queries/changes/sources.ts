/** The changes whose values are promoted: what approvers see of them, and what the nodes need to keep their records. */
import {
  isDeploymentPath,
  isOpen,
  type Hex16,
  type Revision,
  type SourceTerms,
} from '../../../core/approval/index.js'
import { definedFields } from '../../../base/defined-fields.js'
import { groupedBy } from '../../../base/grouped-by.js'
import { maxOf } from '../../../base/lists.js'
import type { ReadContext } from '../../../core/state-machine/apply-context.js'
import { linkTermsOf, recordTermsOf } from '../../../core/state-machine/promotion/link-terms.js'
import { standings } from '../../../core/state-machine/promotion/obstacle.js'
import { latestRevisionOf, sourceTermsOf } from '../../../core/state-machine/promotion/stood.js'
import { isRollingOut } from '../../../core/state-machine/state/change-index.js'
import type { ChangeRow, TallyRow } from '../../../core/state-machine/state/records.js'
import type { SourceView } from '../views.js'
import { deliveredChange, type DeliveredChange } from './deliveries.js'

export function sourceViews(context: ReadContext, change: ChangeRow): readonly SourceView[] {
  const { state } = context
  const all = isOpen(change) ? standings(context, change) : []
  return [...groupedBy(all, ({ write }) => write?.changeId)].flatMap(([changeId, own]) => {
    const writer = changeId ? state.changes.get(changeId) : undefined
    if (writer === undefined) return []
    const { since, agreed } = own.find(({ lacks }) => lacks !== undefined) ?? own[0] ?? {}
    const record = agreed && {
      units: agreed.record.units,
      wellMs: agreed.record.wellMs,
      unwellMs: agreed.record.unwellMs,
      counts: agreed.counts,
      at: agreed.since,
    }
    const reported = own.filter(({ source }) => !isDeploymentPath(source))
    const terms = reported.every(({ isLinked }) => isLinked === true)
      ? linkTermsOf(context, change)
      : sourceTermsOf(state, writer)
    return {
      changeId: writer.changeId,
      title: writer.title,
      paths: [...new Set(own.map(({ source }) => source))],
      requiredMs: maxOf(own.map(({ requiredMs }) => requiredMs)),
      needsRecord: reported.length > 0 && terms !== undefined,
      ...definedFields({ since, record }),
    }
  })
}

const latestMax = 100

/** Returns the changes that may need a record, each with the index of the latest proposal that waits for it, or 0. */
export function possibleSources(context: ReadContext): ReadonlyMap<Hex16, Revision> {
  const { governance, writeIndex, activations, changeIndex, changes } = context.state
  const found = new Map<Hex16, Revision>()
  const rules = [...governance.policies()].flatMap(({ document }) => document.rules)
  const promotes = rules.some(({ promote }) => promote !== undefined)
  if (!promotes && rules.every(({ bake }) => bake?.reports === undefined)) return found
  for (const id of promotes ? writeIndex.latestActivations(latestMax) : []) {
    const activation = activations.get(id)
    if (activation !== undefined) found.set(activation.changeId, 0)
  }
  for (const change of [...changeIndex.open].flatMap((id) => changes.get(id) ?? [])) {
    if (!promotes && linkTermsOf(context, change) === undefined) continue
    for (const { changeId } of standings(context, change).flatMap(({ write }) => write ?? [])) {
      found.set(changeId, Math.max(change.openedIndex, found.get(changeId) ?? 0))
    }
  }
  return found
}

export interface RecordedSource extends SourceTerms {
  readonly change: DeliveredChange
  readonly revision: Revision
  readonly isRollingOut: boolean
  /** The latest record of each node. */
  readonly tallies: readonly TallyRow[]
}

/** Returns undefined if no rule or link asks for a record of the change, or none of its values is left to promote. */
export function recordedSource(context: ReadContext, changeId: Hex16): RecordedSource | undefined {
  const { state } = context
  const row = state.changes.get(changeId)
  const terms = row && recordTermsOf(context, row)
  if (row === undefined || terms === undefined) return undefined
  const revision = latestRevisionOf(state, row)
  const paths = terms.paths.filter((path) => state.writeIndex.lastRevision(path) === revision)
  const change = paths.length === 0 ? undefined : deliveredChange(context, changeId)
  if (change === undefined || revision === undefined) return undefined
  const tallies = state.tallyIndex.of(changeId).filter(({ verdict }) => verdict === 'stood')
  return { ...terms, paths, change, revision, isRollingOut: isRollingOut(row), tallies }
}
