/**
 * Orders a write here and one in the followed cluster. Their log times alone cannot: each lags behind the clocks by its
 * own amount (docs/reference/approval-model.md#log-time). Within that lag, the times at which people signed decide.
 */
import { decodeBody, type Ms } from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { maxOf, minOf } from '../../base/lists.js'
import type { HistoryView } from '../../domain/queries/index.js'
import { featureLevelMax, messageLifeMs, type CountersignClient } from '../../client/api/index.js'
import type { FederationRoute } from './followed.js'

/** If log time is older than this, a leader adds a Tick before a command. */
const lagMs: Ms = 10_000

/** One signer cannot make the local write seem later: the earliest signature counts here, and the latest there. */
export async function isWrittenAfter(
  { here, there }: FederationRoute,
  local: HistoryView,
  foreign: HistoryView,
): Promise<boolean> {
  if (Math.abs(local.at - foreign.at) > lagMs) return local.at > foreign.at
  const firstHere = minOf(await readSigningTimes(here, local))
  const lastThere = maxOf(await readSigningTimes(there, foreign))
  // A time beyond the lag comes from a wrong clock, or from a message with a longer life.
  const localAt = firstHere > local.at + lagMs ? local.at : Math.max(local.at, firstHere)
  return localAt > Math.max(foreign.at, lastThere)
}

/** When the messages that led to a write were signed. All clients let a message expire a fixed time after that. */
async function readSigningTimes(
  client: CountersignClient,
  { changeId, modRevision }: HistoryView,
): Promise<readonly Ms[]> {
  if (changeId === '') return []
  const { revisions, decisions, actions } = (await client.getChange(changeId)).value
  return [...revisions, ...decisions, ...actions]
    .filter(({ index }) => index <= modRevision)
    .map(({ envelope }) => {
      const decoded = decodeBody(envelope, featureLevelMax)
      if (decoded.kind === 'refused') throw CountersignError.fromRefusal(decoded.refusal)
      return decoded.signed.body.notAfter - messageLifeMs
    })
}
