/** Tells the nodes of invitations and withdrawals, and reads them back. */
import type { InvitationRecord } from '../../client/api/invitations/index.js'
import { verifyRecords, type RecordsQuery } from '../../tasks/people/index.js'
import { askEach, throwIfAllFailed } from '../nodes/ask-every-node.js'
import type { Session } from '../session.js'

/** Returns the addresses of the nodes that did not take the record. Throws if none did. */
export async function sendRecord(
  session: Session,
  record: InvitationRecord,
): Promise<readonly string[]> {
  const client = await session.client()
  const how = { deadlineMs: session.eachNodeMs }
  const answers = await askEach(client, (at) => client.mailbox.record(at, record, how))
  throwIfAllFailed(answers)
  return answers.filter(({ error }) => error !== undefined).map(({ address }) => address)
}

/** Returns the invitations for this id or by this key, by invitation id. */
export async function readRecords(
  session: Session,
  query: RecordsQuery,
): Promise<ReadonlyMap<string, InvitationRecord>> {
  const client = await session.client()
  const answers = await Promise.all(
    client.addresses.map((at) =>
      client.mailbox.records(at, query, { deadlineMs: session.eachNodeMs }).catch(() => []),
    ),
  )
  return verifyRecords(client, answers.flat(), query)
}
