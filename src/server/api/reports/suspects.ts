/** Says which changes are left to undo when a rollback has not made its units well, and how. */
import type { Hex16 } from '../../../core/approval/index.js'
import { filterInSteps } from '../../../base/lists-in-steps.js'
import { maxOf } from '../../../base/lists.js'
import { paced } from '../../../base/pacing.js'
import { shortId } from '../../../base/short-id.js'
import type { Steps } from '../../../base/steps.js'
import { Reach, suspectsOf, type History, type KnownUnit } from '../../../domain/rollouts/index.js'
import type { ConfigReads } from '../../node/ports/index.js'
import type { ChangeView, DeliveredChange } from '../../../domain/queries/index.js'

/** The units of a service have the same suspects, so a sample finds them. */
const unitsAskedMax = 50
const suspectsNamedMax = 5

/** `now` gives the state as the asker may see it. `deliveries` has all recent changes. */
export function* explainSuspects(
  now: () => ConfigReads,
  deliveries: () => readonly DeliveredChange[],
  readers: readonly KnownUnit[],
): Steps<readonly string[]> {
  const troubled = yield* filterInSteps(readers, (unit) => troubleOf(unit) !== undefined)
  if (troubled.length === 0) return []
  const changes: Reach[] = []
  const urgent = new Set<Hex16>()
  for (const { delivery, paths, overwritten, rollback, isUrgent } of yield* paced(deliveries)) {
    if (isUrgent === true) urgent.add(delivery.changeId)
    changes.push(
      new Reach({
        delivery,
        paths,
        overwritten,
        rolledBackAt: rollback?.index,
        isEnd: rollback?.isEnd,
      }),
    )
    yield 0
  }
  const history: History = {
    changes,
    revisionAt: (time) => maxOf([0, ...changes.map((reach) => reach.loggedAt(time))]),
  }
  const ids = new Set<Hex16>()
  const stride = Math.ceil(troubled.length / unitsAskedMax)
  for (const unit of troubled.filter((_unit, at) => at % stride === 0)) {
    const trouble = troubleOf(unit)
    const suspects = suspectsOf({ ...unit, ...(trouble && { trouble }) }, history)
    for (const reach of suspects) {
      const { changeId } = reach.change.delivery
      // Nobody should be told to roll back a kill switch that has worked.
      const hasRunWell = (trouble?.provenRevision ?? 0) >= (reach.deliveredAt(unit) ?? 0)
      if (!(urgent.has(changeId) && hasRunWell)) ids.add(changeId)
    }
    yield 0
  }
  const sentences = new Set<string>()
  for (const id of [...ids].slice(0, suspectsNamedMax)) {
    sentences.add(yield* paced(() => suspectText(now(), id)))
  }
  return [...sentences]
}

/** A unit in a crash loop looks well between two crashes. */
const troubleOf = (unit: KnownUnit): KnownUnit['trouble'] =>
  unit.trouble ?? (unit.isSettling && unit.follows)

/** Returns undefined if the asker may not see the change. */
export function howToUndo(reads: ConfigReads, changeId: Hex16): string | undefined {
  const isVisible = reads.pathsOf(changeId).length > 0
  const change = isVisible ? reads.change(changeId, undefined, 'latest') : undefined
  return change && undoingText(change, reads.status().logTime)
}

function suspectText(reads: ConfigReads, changeId: Hex16): string {
  const how = howToUndo(reads, changeId)
  if (how === undefined) return 'A restricted change is still a suspect. Its readers can see which.'
  return `Change ${shortId(changeId)} is still a suspect: the replicas have never run it well. ${how}`
}

function undoingText({ changeId, wayBack: rollbackPlan }: ChangeView, logTime: number): string {
  const id = shortId(changeId)
  const { state, code, by = [], forMs, until = Infinity } = rollbackPlan ?? {}
  if (state === 'open') return `To undo the change: countersign rollback ${id}`
  if (code === 'FROZEN') {
    return `A freeze stops its rollback. Lift that (countersign freeze list), then: countersign rollback ${id}`
  }
  if (forMs === 0 && by.length > 0) {
    return `It gave up its rollback, so the old values may no longer work. If they do, with new approvals: countersign rollback ${id} --propose`
  }
  const isExpired = until <= logTime
  const ended = isExpired ? 'has expired' : 'no longer fits the current values or rules'
  const reason =
    by.length === 0 ? 'No rollback was approved with it.' : `Its approved rollback ${ended}.`
  return `${reason} With new approvals: countersign rollback ${id} --propose`
}
