/** Checks who may invite, and verifies what the nodes remember of invitations. */
import { documentIn, type Governed, type PersonKey } from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { failure, ignoring } from '../../base/failures.js'
import {
  invitationIdOf,
  isSignedBy,
  isWithdrawnBy,
  openRecord,
  programText,
  whyMayNotAdd,
  type InvitationRecord,
  type InvitationTerms,
} from '../../client/api/invitations/index.js'
import type { Governance } from '../../client/changes/governed-documents.js'
import type { ClusterReads } from '../../client/changes/index.js'
import { escapeLine } from '../../domain/wording/index.js'

export type RecordsQuery = { readonly id: string } | { readonly keyId: string }

/** The nodes check this too, but only when the invited person has already run `join`. */
export function refuseInviter(
  { governed, standings }: Governance,
  inviter: string,
  terms: InvitationTerms,
): void {
  const author = governed.person(inviter)
  const key = governed.key(terms.keyId)
  const canSign =
    key?.person === inviter &&
    key.status === 'active' &&
    key.uses.includes('propose') &&
    standings.get(key.keyId)?.state !== 'pending'
  if (author?.status !== 'active' || !canSign) {
    throw failure(
      'TOKEN_REFUSED',
      `This key cannot propose as ${inviter}, so it cannot invite.`,
      'See `countersign people` for the state of your keys.',
    )
  }
  const refusal = whyMayNotAdd(governed, author, terms)
  if (refusal !== null) throw CountersignError.fromRefusal(refusal)
}

/** Names every field of the subject, because the inviter signs them. */
export function subjectText({
  adds,
  id,
  groups,
  program,
  replaces,
}: Pick<InvitationTerms, 'adds' | 'id' | 'groups' | 'program' | 'replaces'>): string {
  const what = program === undefined ? '' : ` (${escapeLine(programText(program))})`
  const where = groups.length === 0 ? '' : ` in ${groups.join(', ')}`
  return {
    person: `${program === undefined ? 'the new person ' : ''}${id}${where}${what}`,
    key: `another key of ${id}${what}, who is already a member`,
    node: `the new node ${id}`,
    recipient: `the key with which ${id} opens sealed values${replaces === undefined ? '' : `, in place of ${replaces}`}`,
  }[adds]
}

export function isOpenInvitation(
  { terms, withdrawal }: InvitationRecord,
  governed: Governed,
): boolean {
  return !withdrawal && !(terms.adds === 'person' && governed.person(terms.id))
}

/** Returns the records by invitation id. No node is believed: each signature is verified here. One withdrawal is enough. */
export async function verifyRecords(
  client: ClusterReads,
  texts: readonly string[],
  query: RecordsQuery,
): Promise<ReadonlyMap<string, InvitationRecord>> {
  const found = new Map<string, InvitationRecord>()
  for (const record of [...new Set(texts)].flatMap(recordIn)) {
    const { terms, withdrawal } = record
    const id = invitationIdOf(terms)
    const isWanted = 'id' in query ? terms.id === query.id : terms.keyId === query.keyId
    if (!isWanted || found.get(id)?.withdrawal !== undefined) continue
    const key = await readKey(client, (withdrawal ?? terms).keyId)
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

export async function readKey(client: ClusterReads, keyId: string): Promise<PersonKey | undefined> {
  if (!/^[0-9a-f]{64}$/.test(keyId)) return undefined
  const found = await client.get(`/sys/keys/${keyId}`).catch(ignoring('UNKNOWN_PATH'))
  return documentIn('key', found?.value)
}
