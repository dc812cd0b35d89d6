/**
 * Proposes a new sponsor for the agents of a person who leaves. That is a change of its own, because within the removal
 * it would delay that, and give the person a veto on it.
 */
import { CountersignError } from '../../base/errors.js'
import { shortId } from '../../base/short-id.js'
import { planHandover, type Handover } from '../../tasks/people/index.js'
import { failureJson, type Output } from '../output.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'
import { proposeIdentity, type FollowUp } from './propose-identity.js'

/** The removal has been proposed already, so no failure here may make its command fail. */
export async function handOver(
  session: Session,
  handover: Handover,
  removalId: string,
): Promise<FollowUp> {
  const { output, dirOption } = session
  const { from, to: sponsor } = handover
  // Scripts read the id of the removal from stdout.
  const result: Output['result'] = (_value, lines) => output.note(lines())
  try {
    output.note('')
    const changeId = await proposeIdentity(
      { ...session, output: { ...output, result } },
      { reason: `Change ${shortId(removalId)} removes the sponsor ${from}.` },
      (found) => planHandover(found, handover),
    )
    return { changeIds: [changeId], json: { handover: { sponsor, changeId } } }
  } catch (thrown) {
    const error = CountersignError.from(thrown)
    output.note(
      `No new sponsor was proposed: ${escapeLine(error.message)}`,
      `Change ${shortId(removalId)} stays proposed, and will stop the agents of ${from}. For each, run: countersign person sponsor <agent> <person>${dirOption}`,
    )
    return { changeIds: [], json: { handover: { sponsor, error: failureJson(error) } } }
  }
}
