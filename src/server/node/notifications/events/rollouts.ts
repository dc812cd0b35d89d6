import { stageNumberText } from '../../../../domain/wording/index.js'
import type { LiveChange, RunningRollout } from '../../../../domain/queries/index.js'
import { changeNotification, type Notification, type NotificationScan } from '../notification.js'
import { say } from '../phrase.js'

/** Skips the first stage, which is the activation and has its own notice. */
export function ofStages(
  scan: NotificationScan,
  { changeId, rollout }: LiveChange,
): readonly Notification[] {
  const { moves = [], stages = [] } = rollout ?? {}
  return moves.slice(1).flatMap(({ stage, index, at }) => {
    const place = stageNumberText({ stage, stages: stages.length })
    const now = stage === stages.length - 1 ? 'everybody' : place
    const key = `${changeId}-${stage}`
    return changeNotification(
      scan,
      { type: 'rollout.moved', changeId, index, key, at },
      (name) => ({
        sentence: say`${name} has reached ${now}.`,
        data: { stage, stages: stages.length },
      }),
    )
  })
}

export function ofPause(
  scan: NotificationScan,
  { changeId, stage, stages }: RunningRollout,
): readonly Notification[] {
  const { paused, moves = [] } = scan.reads.change(changeId, undefined, 'latest')?.rollout ?? {}
  if (paused === undefined) return []
  const { at, by, emergency, standing } = paused
  const other =
    standing === undefined ? 'an emergency change' : 'a switch under a standing approval'
  const why = emergency === undefined ? `by ${by.join(', ')}` : `because ${other} overwrote it`
  // A rollout may be paused twice at the same stage, so the key has the time.
  const event = { changeId, at, index: moves.at(-1)?.index ?? 0, key: `${changeId}-${at}` }
  return changeNotification(scan, { ...event, type: 'rollout.paused' }, (name, { authors }) => ({
    sentence: say`${name} is paused ${why}. It reaches no more readers until it is resumed.`,
    data: { stage, stages },
    to: authors.filter((author) => !by.includes(author)),
  }))
}
