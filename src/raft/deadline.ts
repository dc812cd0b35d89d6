/** When time next matters to the core, so that its owner need not wake it for every tick. */
import type { Core } from './core.js'
import { beatTicks, leaderOwesAtTicks } from './rest.js'

/**
 * So many ticks may be handed in at once; fewer start no heartbeat and no election. What else a leader judges by
 * time (its quorum, its disk, a transfer) takes many heartbeats, and is looked at with each.
 */
export function ticksUntilDue(core: Core): number {
  const { role, now } = core
  if (role.kind === 'leader')
    return Math.max(0, role.heartbeatAtTicks + beatTicks(core, role) - now)
  const { heartbeatTicks } = core.options
  const electionAtTicks = core.electionStartedAtTicks + core.electionTimeoutTicks
  // Silence is counted in short steps: a long one could hide that this process stood still itself.
  const stepAtTicks = Math.max(now, leaderOwesAtTicks(core) - Math.floor(heartbeatTicks / 2))
  const atTicks = Math.min(
    electionAtTicks,
    core.doubtEndsAtTicks ?? electionAtTicks,
    stepAtTicks + heartbeatTicks,
  )
  return Math.max(0, atTicks - now)
}
