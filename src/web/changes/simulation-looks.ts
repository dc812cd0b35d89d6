/** A simulation is not in the log, so no event says that it has ended. */
import { useEffect } from 'preact/hooks'
import { isOpen } from '../../core/approval/index.js'
import { isUnderFlags } from '../../domain/flags/index.js'
import type { ChangeView } from '../../domain/queries/index.js'

/** It usually ends within a second of the proposal. A later one shows with the next movement of log time. */
const looksMs = [1000, 4000]

/** Calls `look` a few times for a revision that writes flags and has no result yet. */
export function useLooksForSimulation(
  change: Pick<ChangeView, 'state' | 'contentDigest' | 'paths' | 'simulations'> | undefined,
  look: () => void,
): void {
  const isDone = change?.simulations?.every(({ isRunning }) => isRunning !== true) === true
  const isAwaited =
    change !== undefined && isOpen(change.state) && change.paths.some(isUnderFlags) && !isDone
  useEffect(() => {
    const timers = isAwaited ? looksMs.map((ms) => setTimeout(look, ms)) : []
    return () => {
      for (const timer of timers) clearTimeout(timer)
    }
  }, [isAwaited, change?.contentDigest])
}
