/** Finds the standing approvals that need a renewal, now or soon. */
import { openStates, standingPathOf, type Id } from '../../core/approval/index.js'
import { ignoreFailure } from '../../base/failures.js'
import { shortId } from '../../base/short-id.js'
import { standingIfKnown } from '../../client/changes/index.js'
import type { CountersignClient, ReadOptions } from '../../client/api/index.js'
import { renewalCommand } from '../../domain/wording/index.js'
import { isStandingValid, standingWarning } from '../../domain/changes/index.js'
import type { StandingView } from '../../domain/queries/index.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'

export interface DueStanding {
  readonly view: StandingView
  /** Sentences that are safe to print. */
  readonly text: string
  /** False if it is renewed only by name. */
  readonly isRenewable: boolean
}

export async function findDue(
  session: Session,
  views: readonly StandingView[],
  read: ReadOptions = {},
): Promise<readonly DueStanding[]> {
  const client = await session.client()
  const nowMs = session.environment.wallMs()
  const due: DueStanding[] = []
  for (const view of views) {
    const warning = standingWarning(view, nowMs)
    if (warning === undefined) continue
    if (isStandingValid(view)) {
      // An approval that lasts only days would otherwise be due again right after its renewal.
      const { openedAt } = (await client.getChange(view.changeId, read)).value
      if (nowMs < (openedAt + view.document.until) / 2) continue
    }
    due.push(await asDue(client, view, warning, read))
  }
  return due
}

/** A renewal that nobody has named must not lift a person's suspension, or make an open change stale. */
export async function asDue(
  client: CountersignClient,
  view: StandingView,
  why: string,
  read: ReadOptions = {},
): Promise<DueStanding> {
  const path = standingPathOf(view.name)
  const { value: rows } = await client.listChanges({ ...read, states: openStates, prefix: path })
  const open = rows.find(({ paths }) => paths.includes(path))
  if (open !== undefined) {
    const text = `${why} A change of it is open: countersign show ${shortId(open.changeId)}`
    return { view, text, isRenewable: false }
  }
  if (view.suspended?.why !== 'person') return { view, text: why, isRenewable: true }
  const text = `${why} To lift its suspension: ${renewalCommand(escapeLine(view.name))}`
  return { view, text, isRenewable: false }
}

/** Returns those that the person uses or answers for. A node that does not answer leaves the list empty. */
export async function findDueFor(
  session: Session,
  person: Id,
  local: boolean,
): Promise<readonly DueStanding[]> {
  const read = { local, deadlineMs: session.eachNodeMs }
  const list = await standingIfKnown(await session.client(), read)
  const own = (list?.approvals ?? []).filter(({ people, approvers, maySuspend }) =>
    [...people, ...approvers, ...maySuspend].includes(person),
  )
  return (await findDue(session, own, read).catch(ignoreFailure)) ?? []
}
