/** Proposes to renew the standing approvals that a change of people, keys or groups would stop. */
import {
  evaluateQuorum,
  isActiveHuman,
  minimumForStanding,
  type Governed,
  type Id,
} from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { shortId } from '../../base/short-id.js'
import { standingIfKnown } from '../../client/changes/index.js'
import type { ChangeView } from '../../domain/queries/index.js'
import { isStandingValid } from '../../domain/wording/review/index.js'
import type { Session } from '../session.js'
import { asDue, type Due } from '../standing/due.js'
import { proposeRenewals, renewalLines, type Renewal } from '../standing/renew.js'
import { escapeLine } from '../terminal-text.js'

interface Removal {
  readonly changeId: string
  readonly after: Governed
  /** The people who lose a key or a right. */
  readonly losers: readonly Id[]
}

/** The removal has been proposed already, so no failure here may make its command fail. */
export async function keepStandingApprovals(
  session: Session,
  removal: Removal,
): Promise<readonly Renewal[]> {
  const { output, dirOption } = session
  const id = shortId(removal.changeId)
  const later = `Once ${id} is active, renew the standing approvals that it has stopped: countersign allow --renew${dirOption}`
  try {
    const due = await findStopped(session, removal)
    if (due.length === 0) return []
    output.note('')
    const reason = `Change ${id} takes away one of its approvals.`
    const renewals = await proposeRenewals(session, due, { reason })
    output.note(
      renewalLines(renewals),
      renewals.some(({ changeId }) => changeId !== undefined) &&
        `Ask others than ${escapeLine(removal.losers.join(', '))}, or the renewals may stop too. ${id} does not wait for them, and can be approved alone.`,
      renewals.some(({ error }) => error !== undefined) && later,
    )
    return renewals
  } catch (thrown) {
    const why = escapeLine(CountersignError.from(thrown).message)
    output.note(`No renewal was proposed: ${why}`, `Change ${id} stays proposed. ${later}`)
    return []
  }
}

async function findStopped(
  session: Session,
  { changeId, after, losers }: Removal,
): Promise<readonly Due[]> {
  if (losers.length === 0) return []
  const client = await session.client()
  const minimum = minimumForStanding((await session.cluster()).genesis.floor)
  const due: Due[] = []
  for (const view of (await standingIfKnown(client, {}))?.approvals ?? []) {
    if (!isStandingValid(view) || !view.approvers.some((id) => losers.includes(id))) continue
    if (keepsQuorum((await client.getChange(view.changeId)).value, after, minimum)) continue
    const why = `Change ${shortId(changeId)} would stop the standing approval ${escapeLine(view.name)}.`
    due.push(await asDue(client, view, why))
  }
  return due
}

function keepsQuorum(
  { rules, activation }: ChangeView,
  governed: Governed,
  approversMin: number,
): boolean {
  if (activation === undefined) return false
  const approvers = activation.counted.flatMap(({ person, keyId }) =>
    isActiveHuman(governed.person(person)) && governed.key(keyId)?.status === 'active'
      ? person
      : [],
  )
  const tier = activation.tier === 'none' ? 'high' : activation.tier
  return evaluateQuorum({ rules, tier, governed, approvers, approversMin }).reached
}
