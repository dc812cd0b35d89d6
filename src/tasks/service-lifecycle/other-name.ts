/** During a rename a service runs under two names, and a kill switch reaches only the one that it names. */
import {
  differInOneName,
  type ProposeBody,
  type StandingApproval,
} from '../../core/approval/index.js'
import { ignoreFailure } from '../../base/failures.js'
import type { ClusterAccess } from '../../client/changes/index.js'
import { findMoves } from './moves.js'

/** Call it after the choice is sent, so that it delays nothing. */
export async function otherNameWarnings(
  access: ClusterAccess,
  { ops }: ProposeBody,
  { choices = [] }: StandingApproval,
): Promise<readonly string[]> {
  const chosen = choices.flat().map(({ path }) => path)
  // A rename extends the standing approval, so most choices need no read.
  if (!ops.some(({ path }) => chosen.some((one) => differInOneName(one, path)))) return []
  const moves = (await findMoves(access).catch(ignoreFailure)) ?? []
  return moves
    .filter(({ isOldActive }) => isOldActive)
    .flatMap(({ from, to }) => {
      const others = ops.flatMap(({ path }) => {
        if (path.startsWith(from)) return to + path.slice(from.length)
        return path.startsWith(to) ? from + path.slice(to.length) : []
      })
      if (others.length === 0) return []
      return `${from} is being renamed to ${to}, and this reaches only one of them. If replicas run under both names, also set ${others.join(', ')}.`
    })
}
