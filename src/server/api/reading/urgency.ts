import type { Due, WaitingChange, WaitingListed } from '../../../domain/queries/index.js'

/** A waiting change as one person sees it: its authors are asked for an answer. */
type Waiting = Omit<WaitingChange, 'needs'> & Pick<WaitingListed, 'needs'>

export interface Ranked {
  readonly change: Waiting
  readonly due: Due | null
  /** True for an emergency change that is not active yet, and for any change due within an hour. */
  readonly isUrgent: boolean
}

const soonMs = 3_600_000

/** Sorts the most urgent change first. Ties go to the change that has waited longer. */
export function byUrgency(changes: readonly Waiting[], nowMs: number): readonly Ranked[] {
  const ranked = changes.map((change) => {
    const due = dueOf(change)
    const rank = rankOf(change, nowMs)
    return { change, due, isUrgent: rank <= ranks.endsSoon, rank }
  })
  const timeOf = ({ due }: Ranked): number => due?.atMs ?? Number.MAX_SAFE_INTEGER
  return ranked
    .sort(
      (a, b) =>
        a.rank - b.rank || timeOf(a) - timeOf(b) || a.change.openedIndex - b.change.openedIndex,
    )
    .map(({ change, due, isUrgent }) => ({ change, due, isUrgent }))
}

/** Ratification ranks above approval: missing it rolls production back, while an approval can be redone. */
const ranks = { emergency: 0, endsSoon: 1, ratification: 2, people: 3, time: 4 } as const

function rankOf(change: Waiting, nowMs: number): number {
  const { needs, isEmergency, deadline = Infinity, closesAt = Infinity } = change
  if (needs === 'time') return ranks.time
  if (isEmergency && needs !== 'ratification') return ranks.emergency
  if (Math.min(deadline, closesAt) - nowMs <= soonMs) return ranks.endsSoon
  return needs === 'ratification' ? ranks.ratification : ranks.people
}

function dueOf({ needs, deadline, opensAt, closesAt }: Waiting): Due | null {
  const moments = [
    [needs === 'ratification' ? 'reverts' : 'expires', deadline],
    ['opens', opensAt],
    ['closes', needs === 'time' ? undefined : closesAt],
  ] as const
  return moments.reduce<Due | null>(
    (first, [what, atMs]) =>
      atMs !== undefined && atMs < (first?.atMs ?? Infinity) ? { what, atMs } : first,
    null,
  )
}
