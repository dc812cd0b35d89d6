/** Works out what will return by itself: at the ends of temporary changes, and if nobody ratifies an emergency. */
import type { Hex16, Ms, Path, Revision } from '../../../core/approval/index.js'
import { paced } from '../../../base/pacing.js'
import { shortId } from '../../../base/short-id.js'
import type { Steps } from '../../../base/steps.js'
import { compareCodeUnits } from '../../../core/signing/index.js'
import type { ReadContext } from '../../../core/state-machine/apply-context.js'
import {
  findTemporaryBefore,
  findUndoneUnderChoice,
  findUnratifiedBefore,
  writeBefore,
} from '../../../core/state-machine/rollback/rests-on.js'
import { isTemporary, isUnderReview } from '../../../core/state-machine/state/change-index.js'
import type { ChangeRow } from '../../../core/state-machine/state/records.js'
import type { State } from '../../../core/state-machine/state/state.js'
import { findReturning } from '../../../core/state-machine/temporary/returning.js'

export interface PendingEnd {
  readonly changeId: Hex16
  /** Absent for an emergency, which stays if people ratify it. */
  readonly until?: Ms
  /** The revision of the write that returns, or 0 if the path is deleted. */
  readonly returns: readonly { readonly path: Path; readonly revision: Revision }[]
}

/** Pending ends after each of which a change is tried. Exceeded: the later ones are tried together. See docs/reference/limits.md#trials. Unlisted. */
export const pendingEndsMax = 6

/** Most emergencies are ratified, so a lapse is sorted after all that is certain. */
const lapseAt = Number.MAX_SAFE_INTEGER

/** Completes "starts with this ...". */
export function afterEndText({ changeId, until }: Omit<PendingEnd, 'returns'>): string {
  return until === undefined
    ? `if nobody ratifies the emergency ${shortId(changeId)}`
    : `after the temporary change ${shortId(changeId)} ends`
}

/** Returns the ends in their order. Each writes over those before it. */
export function* pendingEnds(
  current: () => ReadContext,
  isWanted: (path: Path) => boolean,
): Steps<readonly PendingEnd[]> {
  const { temporary, underReview } = current().state.changeIndex
  const paths = new Set<Path>()
  for (const changeId of [...temporary, ...underReview]) {
    const own = yield* paced(() => returningPaths(current(), changeId, isWanted))
    for (const path of own) paths.add(path)
    yield own.length
  }
  const ends = new Map<Hex16, Ending & { readonly returns: PendingEnd['returns'][number][] }>()
  for (const path of paths) {
    for (const { revision, ...ending } of yield* paced(() => [...endsAt(current().state, path)])) {
      const end = ends.get(ending.changeId) ?? { ...ending, returns: [] }
      ends.set(end.changeId, end)
      end.returns.push({ path, revision })
    }
    yield 0
  }
  const sorted = [...ends.values()]
    .sort((a, b) => a.at - b.at || compareCodeUnits(a.changeId, b.changeId))
    .map(({ at, ...end }): PendingEnd => (at === lapseAt ? end : { ...end, until: at }))
  return [
    ...withinLimit(sorted.filter(({ until }) => until !== undefined)),
    ...withinLimit(sorted.filter(({ until }) => until === undefined)),
  ]
}

/** An earlier value stays away if, for example, a newer schema refuses it. */
function returningPaths(
  context: ReadContext,
  changeId: Hex16,
  isWanted: (path: Path) => boolean,
): readonly Path[] {
  const change = context.state.changes.get(changeId)
  const paths = change?.paths.filter(isWanted) ?? []
  if (paths.length === 0 || !isTemporary(change)) return paths
  const kept = new Set(findReturning(context, change).kept?.paths)
  return paths.filter((path) => !kept.has(path))
}

interface Ending {
  readonly changeId: Hex16
  readonly at: Ms
}

/** A value beneath another returns only if it lasts longer than that. */
function* endsAt(state: State, path: Path): Iterable<Ending & { readonly revision: Revision }> {
  let top: Ending | undefined
  for (let below = Infinity; ;) {
    const change =
      findTemporaryBefore(state, path, below) ??
      findUnratifiedBefore(state, path, below) ??
      (top && findUndoneUnderChoice(state, path, below))
    const at = change === undefined ? Infinity : endOf(state, change)
    if (top !== undefined && at > top.at) {
      const write = writeBefore(state, path, below)
      yield { ...top, revision: write?.content.kind === 'deleted' ? 0 : (write?.modRevision ?? 0) }
    }
    if (change === undefined) return
    if (at > (top?.at ?? 0)) top = { changeId: change.changeId, at }
    if (top === undefined) return
    below = state.activationOf(change)?.index ?? 0
  }
}

/** Returns 0 for a change whose time is over. */
function endOf({ logTime }: State, change: ChangeRow): Ms {
  if (isTemporary(change)) return change.end.until ?? logTime + change.end.forMs
  const mayLapse = isUnderReview(change) && change.review.overdue === undefined
  return mayLapse && change.end === undefined ? lapseAt : 0
}

function withinLimit(ends: readonly PendingEnd[]): readonly PendingEnd[] {
  const rest = ends.slice(pendingEndsMax - 1)
  const last = rest.at(-1)
  if (last === undefined) return ends
  const returns = rest.flatMap((one) => one.returns)
  return [...ends.slice(0, pendingEndsMax - 1), { ...last, returns }]
}
