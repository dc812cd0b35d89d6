/** The leader's check that every member's build knows a feature level before the log may raise it. */
import { featureLevelMax, featureLevelPath } from '../approval/bodies/features.js'
import { isOpen } from '../approval/change-state.js'
import type { Hex16, Op } from '../approval/types.js'
import { refusal, type Refusal } from '../../base/errors.js'
import type { ChangeReader } from './apply-context.js'
import type { AdmittedMessage } from './admit.js'
import type { State } from './state/state.js'

export interface MemberBuild {
  readonly id: string
  /** Null if this process has had no contact with the member. It is then assumed to support only the current level. */
  readonly featureLevelMax: number | null
}

interface LevelCheck {
  readonly state: State
  readonly reader: ChangeReader
  /** Read at most once, and only if a level is at stake. */
  readonly builds: Iterable<MemberBuild>
  /** Returns the feature level that applying this message now would result in. */
  readonly levelAfter: () => number
}

/**
 * Refuses a message that proposes or could activate a feature level that some member does not support. That includes a
 * Tick, because an approved change may wait for its schedule, a window or the end of a freeze.
 *
 * A member whose build does not know the level would halt (activation.ts). The leader checks at the proposal and again
 * before each message that could activate it, because members join, leave and restart while people approve. The
 * replicated state knows nothing of builds.
 */
export function checkBuilds(message: AdmittedMessage | 'tick', check: LevelCheck): Refusal | null {
  const level = levelAimedAt(message, check)
  const inForce = check.state.governance.featureLevel
  if (level <= inForce) return null
  const behind = [...check.builds].filter((build) => level > (build.featureLevelMax ?? inForce))
  if (behind.length === 0 && level <= featureLevelMax) return null
  return refusal('LEVEL_UNSUPPORTED', unsupportedLevelText(level, behind, message !== 'tick'), {
    level,
    behind,
  })
}

function levelAimedAt(message: AdmittedMessage | 'tick', check: LevelCheck): number {
  if (message === 'tick') {
    const raising = check.state.changeIndex.openOn([featureLevelPath])
    return raising.size === 0 ? 0 : check.levelAfter()
  }
  switch (message.word) {
    case 'propose':
      return proposedLevel(message.body.ops)
    case 'approve':
    case 'activate':
    case 'check':
    // A rollback may remove the freeze or rule that blocked the new level.
    case 'rollback':
    case 'detect':
      return levelReached(message.body.changeId, check)
    default:
      return 0
  }
}

/** Returns the level that this change sets, or that an approved change waiting for it would set. */
function levelReached(changeId: Hex16, { state, reader, levelAfter }: LevelCheck): number {
  const raising = state.changeIndex.openOn([featureLevelPath])
  if (raising.size === 0) return 0
  const change = raising.has(changeId) ? state.changes.get(changeId) : undefined
  if (change !== undefined && isOpen(change)) return proposedLevel(reader.body(change).ops)
  return levelAfter()
}

function proposedLevel(ops: readonly Op[]): number {
  const op = ops.find(({ path }) => path === featureLevelPath)
  return op !== undefined && 'value' in op && typeof op.value === 'number' ? op.value : 0
}

function unsupportedLevelText(
  level: number,
  behind: readonly MemberBuild[],
  wasSent: boolean,
): string {
  if (behind.length === 0) {
    return `This build does not support feature level ${level}. Upgrade it.`
  }
  const each = behind.map(({ id, featureLevelMax: known }) =>
    known === null
      ? `${id} has not answered since the leader started`
      : `${id} supports up to ${known}`,
  )
  return (
    `Some nodes may not support feature level ${level}: ${each.join('; ')}. ` +
    `Upgrade and start these nodes, or remove them${wasSent ? ', then try again' : ''}.`
  )
}
