/**
 * One service in several environments. Each environment has an ordinary invitation and an ordinary request, which is
 * all that a node sees. They belong together because the inviter has signed the same holder in each.
 */
import { badInput } from '../../../base/failures.js'
import type { MemberInvitation } from './invitation.js'
import type { OpenedRequest } from './request.js'
import type { SignedTerms } from './terms.js'

/** Returns the invitation of each environment. */
export function splitInvitation({
  others = [],
  ...first
}: MemberInvitation): readonly MemberInvitation[] {
  return [first, ...others.map((other) => ({ ...first, ...other }))]
}

export function areInvitedTogether(one: SignedTerms, other: SignedTerms): boolean {
  return one.holder === other.holder && one.keyId === other.keyId
}

/** True if one `join` has made both for the environments of one invitation. */
export function areJoiningTogether(one: OpenedRequest, other: OpenedRequest): boolean {
  return (
    one.together !== undefined &&
    areInvitedTogether(one.terms, other.terms) &&
    JSON.stringify(one.together) === JSON.stringify(other.together)
  )
}

/** Groups the rows of a list of requests, with one group for each change that they lead to. */
export function groupRequests<Row>(
  rows: readonly Row[],
  requestOf: (row: Row) => OpenedRequest | undefined,
): readonly (readonly [Row, ...Row[]])[] {
  const groups: { readonly first: OpenedRequest | undefined; readonly rows: [Row, ...Row[]] }[] = []
  for (const row of rows) {
    const request = requestOf(row)
    const group = groups.find(({ first }) => first && request && areJoiningTogether(first, request))
    if (group === undefined) groups.push({ first: request, rows: [row] })
    else group.rows.push(row)
  }
  return groups.map((group) => group.rows)
}

interface Sources {
  /** Returns the requests for an id whose invitations are verified. */
  readonly requestsFor: (id: string) => Promise<readonly OpenedRequest[]>
  readonly isRegistered: (keyId: string) => Promise<boolean>
}

/** Returns the requests that one change adds, with `request` among them. Throws INPUT_INVALID if one has not arrived. */
export async function gatherEnvironments(
  request: OpenedRequest,
  { requestsFor, isRegistered }: Sources,
): Promise<readonly OpenedRequest[]> {
  const found: OpenedRequest[] = []
  for (const { id, keyId } of request.together ?? [{ id: request.terms.id, keyId: '' }]) {
    if (id === request.terms.id) found.push(request)
    // An environment that was added earlier needs no request.
    else if (!(await isRegistered(keyId))) {
      const other = (await requestsFor(id)).find((one) => areJoiningTogether(request, one))
      if (other === undefined) {
        throw badInput(
          `${request.terms.id} was invited together with ${id}, whose request has not arrived. Nothing was proposed.`,
          'Ask its operator to run the same `countersign join` again, and to leave it running.',
        )
      }
      found.push(other)
    }
  }
  // Two environments with one identity could open each other's secrets.
  if (new Set(found.map(({ recipient }) => recipient)).size < found.length) {
    throw badInput(
      `The environments of ${request.terms.id} ask for the same key for sealed values. Nothing was proposed.`,
      'Make a new invitation, and have `countersign join` run in an empty folder.',
    )
  }
  return found
}
