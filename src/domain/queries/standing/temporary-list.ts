/** Lists the temporary changes that have yet to end, and those whose end had to keep values. */
import type { Hex16, Ms } from '../../../core/approval/index.js'
import type { Steps } from '../../../base/steps.js'
import { compareCodeUnits } from '../../../core/signing/index.js'
import type { ReadContext } from '../../../core/state-machine/apply-context.js'
import { isTemporary } from '../../../core/state-machine/state/change-index.js'
import { summaryOf } from '../changes/change-view.js'
import type { TemporaryListed } from '../views.js'
import { temporaryFacts } from './end-view.js'

/** People may be content with a kept value, and then no write would ever end the warning. */
const keptListedMs = 30 * 86_400_000

export function* temporaryIds(current: () => ReadContext, nowMs: Ms): Steps<readonly Hex16[]> {
  const { temporary, kept } = current().state.changeIndex
  const found: { readonly changeId: Hex16; readonly at: Ms }[] = []
  for (const changeId of [...kept, ...temporary]) {
    const { over, until, forMs = 0 } = current().state.changes.get(changeId)?.end ?? {}
    if (over === undefined) found.push({ changeId, at: until ?? nowMs + forMs })
    else if (nowMs < over.at + keptListedMs) found.push({ changeId, at: over.at })
    yield 0
  }
  return found
    .sort((a, b) => a.at - b.at || compareCodeUnits(a.changeId, b.changeId))
    .map(({ changeId }) => changeId)
}

export function temporaryListed(
  context: ReadContext,
  changeId: Hex16,
): TemporaryListed | undefined {
  const change = context.state.changes.get(changeId)
  if (change === undefined) return undefined
  const facts = temporaryFacts(context, change)
  if (facts.holds === undefined && !isTemporary(change)) return undefined
  return { ...summaryOf(context, change), ...facts }
}
