/**
 * Proposes a new sponsor for the agents of a person who leaves. That is a change of its own, because within the removal
 * it would delay that, and give the person a veto on it.
 */
import { isMember, type Person } from '../../approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { shortId } from '../../base/short-id.js'
import { putPerson, type Governance } from '../../changes/governed-documents.js'
import { failureJson, type Output } from '../output.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'
import { proposeIdentity, type FollowUp, type IdentityPlan } from './propose-identity.js'

interface Handover {
  readonly from: string
  readonly to: string
}

export function agentsOf({ people }: Governance, id: string): readonly Person[] {
  return people.filter(
    ({ kind, status, sponsor }) => kind === 'agent' && status === 'active' && sponsor === id,
  )
}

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
      (found) => planOf(found, handover),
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

function planOf(found: Governance, { from, to }: Handover): IdentityPlan {
  const { governed } = found
  const agents = agentsOf(found, from)
  const closedRules = [...governed.policies()].flatMap(({ name, document }) =>
    document.rules.flatMap(({ id, propose }) => {
      const groups = propose?.agents === 'sponsored' ? propose.groups : []
      const admits = (person: string): boolean =>
        groups.some((group) => isMember(governed, group, person))
      return admits(from) && !admits(to) ? `${name}/${id}` : []
    }),
  )
  return {
    ops: agents.map((agent) => putPerson({ ...agent, sponsor: to })),
    title: `${to} answers for the agents of ${from}`,
    remarks: [
      `As their sponsor, ${to} cannot approve the changes of ${agents.map(({ id }) => id).join(', ')}.`,
      ...closedRules.map(
        (rule) =>
          `The rule ${rule} will refuse their changes until ${to} is in a group that may propose there.`,
      ),
    ],
  }
}
