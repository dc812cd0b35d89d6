/** Leads from a linked change or a part to the review of all that belong with it, so that a person approves once. */
import { groupLinked, planBatch } from '../../domain/wording/review/index.js'
import type { WaitingAnswer } from '../../server/api/admin/index.js'
import type { OpenedChange } from '../changes/open-answer.js'
import { waitingShownMax } from '../find/waiting.js'
import { useAnswer } from '../http.js'
import { linkTo, routeWith } from '../routes.js'
import { partOf } from '../../core/approval/index.js'

export function ReviewLinked({
  shown,
  person,
}: {
  readonly shown: OpenedChange
  readonly person: string
}) {
  const { changeId } = shown.change
  const isRoutine = planBatch([shown], person, changeId).groups.length > 0
  const answer = useAnswer<WaitingAnswer>(
    isRoutine ? routeWith('/waiting', { person, limit: waitingShownMax }) : null,
  )
  if (!isRoutine || answer.kind !== 'ready') return null
  const asked = answer.value.own.changes.filter(({ needs }) => needs === 'approval')
  const group = groupLinked(asked).find((rows) => rows.some((row) => row.changeId === changeId))
  if (group === undefined || group.length === 1) return null
  return (
    <a class="button" href={linkTo(['review'], { change: changeId })}>
      {partOf(changeId) ? `Review all ${group.length} parts` : 'Review both environments'}
    </a>
  )
}
