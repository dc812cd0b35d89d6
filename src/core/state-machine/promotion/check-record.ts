/** Checks a tally with the verdict `stood`: one node's record of how the replicas have fared with a change. */
import { durationMs, later } from '../../approval/forms/duration.js'
import { limits } from '../../approval/limits.js'
import type { TallyBody } from '../../approval/types.js'
import { refusal, type Refusal } from '../../../base/errors.js'
import type { ReadContext } from '../apply-context.js'
import { tallyRowId, type ChangeRow, type TallyRow } from '../state/records.js'
import { recordTermsOf } from './link-terms.js'
import { latestRevisionOf } from './stood.js'
import { machineText } from '../../../base/refusals/machine-texts.js'

type NodeTally = TallyBody & Pick<TallyRow, 'node'>

export function checkRecord(
  context: ReadContext,
  change: ChangeRow,
  said: NodeTally,
): Refusal | null {
  const { state } = context
  const isCurrent = said.record?.revision === latestRevisionOf(state, change)
  if (!isCurrent || recordTermsOf(context, change) === undefined) {
    return refusal('TRANSITION_NOT_ALLOWED', machineText.noRecordNeeded)
  }
  const before = state.tallies.get(tallyRowId(said))
  if (before !== undefined && said.since <= before.since) {
    return refusal('REPLAYED', `${said.node} has signed a later record.`)
  }
  // The limit must never leave good news in force.
  const isBadNews = before?.record?.units === 'well' && said.record?.units === 'unwell'
  const most = limits.recordsPerWindowMax
  if (isBadNews || oneMoreRecord(context, said).count <= most) return null
  const text = `${said.node} has sent ${most} records in one agreement window, which is the limit.`
  return refusal('QUOTA_EXCEEDED', text, { quota: 'records', most })
}

export function oneMoreRecord(
  { state: { tallies, logTime }, constants }: ReadContext,
  said: NodeTally,
): NonNullable<TallyRow['sent']> {
  const { from = logTime, count = 0 } = tallies.get(tallyRowId(said))?.sent ?? {}
  const until = later(from, durationMs(constants.genesis.agreementWindow))
  // The window lies ahead if log time was set back.
  return from <= logTime && logTime < until
    ? { from, count: count + 1 }
    : { from: logTime, count: 1 }
}
