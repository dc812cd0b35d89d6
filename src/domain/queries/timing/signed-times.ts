/** Warns of each time in a proposal that will not hold as it is signed. */
import {
  durationMs,
  durationText,
  isAbortOnly,
  kindOfPath,
  later,
} from '../../../core/approval/index.js'
import type { ChangeKind } from '../../../core/approval/index.js'
import { timeText } from '../../../base/time-text.js'
import { membersOf } from '../../../base/unknown-json.js'
import type { ReadContext } from '../../../core/state-machine/apply-context.js'
import { decideGrant } from '../../../core/state-machine/rollback/plan.js'
import type { ChangeRow } from '../../../core/state-machine/state/records.js'
import { findFrozenSpans, msToLastStage, type TimingForecast } from './forecast.js'

/** A time this recent stands for "now", as when a pipeline signs what its clock said a moment ago. */
const recentMs = 10 * 60_000

export function warnOfSignedTimes(
  context: ReadContext,
  change: ChangeRow,
  forecast: TimingForecast,
): readonly string[] {
  return [warnOfSchedule, warnOfOpen, warnOfUse, warnOfRollback, warnOfFreezes].flatMap((warn) => [
    ...warn(context, change, forecast),
  ])
}

function* warnOfSchedule(
  { reader }: ReadContext,
  change: ChangeRow,
  { table, prompt }: TimingForecast,
): Iterable<string> {
  const { notBefore = Infinity } = reader.body(change).schedule ?? {}
  if (change.state !== 'OPEN' || notBefore > table.now - recentMs) return
  const effect =
    table.isManual || prompt.waits.length > 0
      ? 'it holds nothing back'
      : 'the change takes effect at once with its last approval'
  yield `Its schedule, ${timeText(notBefore)}, has passed, so ${effect}. If it should wait, its author must give a new time with --not-before.`
}

function* warnOfOpen(
  { reader }: ReadContext,
  change: ChangeRow,
  { table }: TimingForecast,
): Iterable<string> {
  const { open } = reader.body(change)
  const allowedMs = table.approveBy - (change.openFrom ?? table.now)
  if (change.state !== 'OPEN' || open === undefined || durationMs(open) <= allowedMs) return
  const limit =
    allowedMs < reader.binding(change).terms.openMs
      ? 'it then reaches the maximum age of a change'
      : 'its rules allow no more'
  yield `It has ${durationText(allowedMs)} to collect approvals, not ${open}: ${limit}. That time ends at ${timeText(table.approveBy)}.`
}

function* warnOfUse(
  { reader, constants }: ReadContext,
  change: ChangeRow,
  { table, first }: TimingForecast,
): Iterable<string> {
  const { use } = reader.body(change)
  if (use === undefined) return
  if (change.kind === 'emergency') {
    yield `Its time to activate, ${use}, does not apply: an emergency has one deadline for approval and activation, ${timeText(table.approveBy)}.`
    return
  }
  const { useMs } = reader.binding(change).terms
  if (useMs < durationMs(use)) {
    yield `It has ${durationText(useMs)} to activate after approval, not ${use}: its rules allow no more.`
  }
  const lifeEnd = change.lifeDeadline ?? later(table.now, constants.lifeMaxMs)
  if (first !== undefined && table.expiryAfter(table.approvedAt ?? table.approveBy) === lifeEnd) {
    yield `Its time to activate ends at ${timeText(lifeEnd)} at the latest, when it reaches the maximum age of a change (${constants.genesis.lifeMax}).`
  }
}

function* warnOfRollback(
  context: ReadContext,
  change: ChangeRow,
  { table, first }: TimingForecast,
): Iterable<string> {
  const body = context.reader.body(change)
  const until = isAbortOnly(body) ? undefined : body.rollback?.until
  const kinds: readonly ChangeKind[] = body.rollback?.ops ? ['rollback', 'config'] : ['rollback']
  const freezes = change.kind === 'freeze' ? [] : findFrozenSpans(context, change, table.now, kinds)
  if (until === undefined && freezes.length === 0) return
  const found = decideGrant(context, change)
  if (found.kind === 'none') return
  const { forMs } = found.grant
  if (until !== undefined && forMs < durationMs(until)) {
    const length = forMs === 0 ? 'until its last stage begins' : `for ${durationText(forMs)}`
    yield `It can be rolled back without new approvals ${length}, not for ${until}: its rules allow no more.`
  }
  if (first === undefined) return
  const end = first.opensAt + msToLastStage(body.stages) + forMs
  const freeze = freezes.find((one) => one.from < end && one.until > first.opensAt)
  if (freeze === undefined) return
  yield `The freeze ${freeze.id} stops its rollback from ${timeText(freeze.from)} until ${timeText(freeze.until)}. The time to roll back is not extended for that.`
}

function* warnOfFreezes(
  { reader }: ReadContext,
  change: ChangeRow,
  { first }: TimingForecast,
): Iterable<string> {
  if (first === undefined) return
  for (const op of reader.body(change).ops) {
    const isFreeze = 'value' in op && kindOfPath(op.path) === 'freeze'
    const { from, until } = membersOf(isFreeze ? op.value : null)
    if (typeof from !== 'number' || typeof until !== 'number') continue
    if (until <= first.opensAt) {
      yield `${op.path} will freeze nothing: its end, ${timeText(until)}, has passed by the time that this change can be active.`
    } else if (from < first.opensAt - recentMs) {
      yield `${op.path} applies as written here only once this change is active, not from ${timeText(from)}. It still ends at ${timeText(until)}.`
    }
  }
}
