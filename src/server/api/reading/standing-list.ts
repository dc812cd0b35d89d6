/** The standing approvals and the temporary changes, for gRPC and HTTP. */
import type { Steps } from '../../../base/steps.js'
import type { ConfigReads } from '../../node/ports/index.js'
import type { StandingList, TemporaryListed } from '../../../domain/queries/index.js'
import { differenceOf } from './differences.js'
import { paced } from '../../../base/pacing.js'

/** Temporary changes in one list. Exceeded: those that end last are left out. See docs/reference/limits.md#large-answers. */
const temporaryListedMax = 1000

export function* listStanding(now: () => ConfigReads, nowMs: number): Steps<StandingList> {
  const approvals = yield* now().standingApprovals(nowMs)
  const temporary: TemporaryListed[] = []
  for (const changeId of yield* now().temporaryIds(nowMs)) {
    if (temporary.length === temporaryListedMax) break
    const row = yield* paced(() => now().temporary(changeId))
    if (row !== undefined) temporary.push({ ...row, difference: differenceOf(now(), row) })
    yield 2 * (row?.paths.join().length ?? 0)
  }
  return { approvals, temporary }
}
