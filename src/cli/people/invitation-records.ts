/** Tells the nodes of invitations and withdrawals, and reads them back. No node is believed: each signature is verified here. */
import { documentIn, type PersonKey } from '../../core/approval/index.js'
import { ignoring } from '../../base/failures.js'
import type { CountersignClient } from '../../client/api/index.js'
import {
  invitationIdOf,
  isSignedBy,
  isWithdrawnBy,
  openRecord,
  type InvitationRecord,
} from '../../client/api/invitations/index.js'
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

/** Returns the invitations for this id or by this key, by invitation id. One node's withdrawal is enough. */
export async function readRecords(
  session: Session,
  query: { readonly id: string } | { readonly keyId: string },
): Promise<ReadonlyMap<string, InvitationRecord>> {
  const client = await session.client()
  const answers = await Promise.all(
    client.addresses.map((at) =>
      client.mailbox.records(at, query, { deadlineMs: session.eachNodeMs }).catch(() => []),
    ),
  )
  const found = new Map<string, InvitationRecord>()
  for (const record of [...new Set(answers.flat())].flatMap(recordIn)) {
    const { terms, withdrawal } = record
    const id = invitationIdOf(terms)
    const isWanted = 'id' in query ? terms.id === query.id : terms.keyId === query.keyId
    if (!isWanted || found.get(id)?.withdrawal !== undefined) continue
    const key = await keyDocument(client, (withdrawal ?? terms).keyId)
    if (key && (withdrawal ? isWithdrawnBy(record, key) : isSignedBy(terms, key)))
      found.set(id, record)
  }
  return found
}

function recordIn(json: string): readonly InvitationRecord[] {
  try {
    return [openRecord(JSON.parse(json))]
  } catch {
    return []
  }
}

export async function keyDocument(
  client: CountersignClient,
  keyId: string,
): Promise<PersonKey | undefined> {
  if (!/^[0-9a-f]{64}$/.test(keyId)) return undefined
  const found = await client.get(`/sys/keys/${keyId}`).catch(ignoring('UNKNOWN_PATH'))
  return documentIn('key', found?.value)
}
