import type { Core } from './core.js'
import { heartbeatIntervalTicks, heartbeatDeadlineTicks } from './rest.js'

/**
 * Returns the number of ticks until the next heartbeat or election. The leader's other timeouts (check-quorum, disk
 * stall, transfer) span many heartbeats and are checked at each one.
 */
export function ticksUntilDue(core: Core): number {
  const { role, now } = core
  if (role.kind === 'leader')
    return Math.max(0, role.heartbeatAtTicks + heartbeatIntervalTicks(core, role) - now)
  const { heartbeatTicks } = core.options
  const electionAtTicks = core.electionStartedAtTicks + core.electionTimeoutTicks
  // Once a heartbeat is nearly due, wake in short steps. One long step could hide a pause of this process.
  const stepAtTicks = Math.max(now, heartbeatDeadlineTicks(core) - Math.floor(heartbeatTicks / 2))
  const atTicks = Math.min(
    electionAtTicks,
    core.doubtEndsAtTicks ?? electionAtTicks,
    stepAtTicks + heartbeatTicks,
  )
  return Math.max(0, atTicks - now)
}
