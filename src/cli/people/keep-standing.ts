/** Proposes to renew the standing approvals that a change of people, keys or groups would stop. */
import { CountersignError } from '../../base/errors.js'
import { shortId } from '../../base/short-id.js'
import { findStoppedStanding, type Effects } from '../../tasks/people/index.js'
import type { Session } from '../session.js'
import { asDue, type DueStanding } from '../standing/due.js'
import { proposeRenewals, renewalLines, type Renewal } from '../standing/renew.js'
import { escapeLine } from '../terminal-text.js'

interface Removal extends Pick<Effects, 'after' | 'losers'> {
  readonly changeId: string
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

/** For a dry run, in which the change has no id yet. */
export async function stoppedStandingTexts(
  { client, cluster }: Session,
  effects: Pick<Effects, 'after' | 'losers'>,
): Promise<readonly string[]> {
  const stopped = await findStoppedStanding(await client(), (await cluster()).genesis, effects)
  return stopped.map(
    ({ name }) => `This would stop the standing approval ${name}, unless it is renewed.`,
  )
}

async function findStopped(
  session: Session,
  { changeId, after, losers }: Removal,
): Promise<readonly DueStanding[]> {
  const client = await session.client()
  const { genesis } = await session.cluster()
  const due: DueStanding[] = []
  for (const view of await findStoppedStanding(client, genesis, { after, losers })) {
    const why = `Change ${shortId(changeId)} would stop the standing approval ${escapeLine(view.name)}.`
    due.push(await asDue(client, view, why))
  }
  return due
}
