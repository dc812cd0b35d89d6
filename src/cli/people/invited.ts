/** Takes a request to join from the nodes' mailboxes. No node is believed: each request is verified here. */
import type { Option } from 'commander'
import type { CountersignError } from '../../base/errors.js'
import { badInput, failure } from '../../base/failures.js'
import { membersOf, textOf } from '../../base/unknown-json.js'
import type { CountersignClient } from '../../client/api/index.js'
import {
  addCommand,
  areInvitedTogether,
  gatherEnvironments,
  isSignedBy,
  openRequest,
  type OpenedRequest,
  type InvitationTerms,
} from '../../client/api/invitations/index.js'
import { readKey } from '../../tasks/people/index.js'
import type { Session } from '../session.js'
import { readRecords } from './invitation-records.js'
import { fingerprintOption } from '../shared-options.js'

export interface RequestChoice {
  /** The short code that the invited person or operator has confirmed. */
  readonly code?: string
  /** Set by `invite`, which takes only a request that was made with its own invitation. */
  readonly invitationId?: string
  /** If set, the groups of the invitation do not matter. */
  readonly group?: readonly string[]
  /** The service's present recipient. An invitation that was made before it is used up. */
  readonly replaces?: string | undefined
}

export interface InvitedRequest extends OpenedRequest {
  readonly inviter: string
}

type Subject = Pick<InvitationTerms, 'adds' | 'id'>

export const codeOption = (): Option =>
  fingerprintOption('take the request with this fingerprint, of those that `join` handed in')

/** Returns undefined if no request waits. Throws INPUT_INVALID if several differ and `code` does not choose one. */
export async function findInvited(
  session: Session,
  subject: Subject,
  { code, invitationId, group, replaces }: RequestChoice,
): Promise<InvitedRequest | undefined> {
  const client = await session.client()
  const records = await readRecords(session, { id: subject.id })
  const isWithdrawn = (id: string): boolean => records.get(id)?.withdrawal !== undefined
  if (invitationId !== undefined && isWithdrawn(invitationId)) {
    throw failure('TOKEN_REFUSED', 'The invitation was withdrawn.', 'Make a new one.')
  }
  const all = (await requestsFor(session, client, subject)).filter(
    (one) =>
      (invitationId ?? one.invitationId) === one.invitationId &&
      one.terms.replaces === replaces &&
      !isWithdrawn(one.invitationId),
  )
  const keyIds = all.map(({ key }) => textOf(membersOf(key)['keyId']))
  const known = await Promise.all(keyIds.map((keyId) => readKey(client, keyId)))
  const waiting = all.filter((_, at) => known[at] === undefined)
  const chosen =
    code === undefined
      ? // A request that is already added still contests the others of its invitation.
        all.filter((one) => waiting.some((other) => other.invitationId === one.invitationId))
      : waiting.filter(({ shortCode }) => plainCode(shortCode) === plainCode(code))
  const [first] = chosen
  if (first === undefined && code !== undefined) {
    throw badInput(
      `No request for ${subject.id} has the fingerprint ${code}.`,
      waiting.length === 0
        ? 'Ask them to run `countersign join` again, and to leave it running.'
        : `Do not add ${waiting.map(({ shortCode }) => shortCode).join(' or ')} unless they see that fingerprint.`,
    )
  }
  const asked = ({ fingerprint, terms }: OpenedRequest): string =>
    `${fingerprint} ${group === undefined ? terms.groups.join() : ''}`
  if (new Set(chosen.map(asked)).size > 1) throw conflict(subject, chosen)
  return first
}

/**
 * Returns the requests of all environments that are still to be added with this one. Throws INPUT_INVALID if one is
 * missing, or has a rival and no `code` was confirmed.
 */
export async function findEnvironments(
  session: Session,
  request: OpenedRequest,
  { code }: RequestChoice,
): Promise<readonly OpenedRequest[]> {
  const client = await session.client()
  return gatherEnvironments(request, {
    isRegistered: async (keyId) => (await readKey(client, keyId)) !== undefined,
    async requestsFor(id) {
      const subject = { adds: 'person', id } as const
      const records = [...(await readRecords(session, { id })).values()]
      if (records.some((one) => one.withdrawal && areInvitedTogether(one.terms, request.terms)))
        throw failure('TOKEN_REFUSED', `The invitation for ${id} was withdrawn.`, 'Make a new one.')
      const found = (await requestsFor(session, client, subject)).filter(({ terms }) =>
        areInvitedTogether(terms, request.terms),
      )
      if (found.length > 1 && code === undefined) throw conflict(subject, found)
      return found
    },
  })
}

/** Asks every node, so that one node cannot hide a request. */
async function requestsFor(
  { cluster, eachNodeMs, environment }: Session,
  client: CountersignClient,
  { adds, id }: Subject,
): Promise<readonly InvitedRequest[]> {
  const { clusterId } = await cluster()
  const answers = await Promise.all(
    client.addresses.map((address) =>
      client.mailbox.list(address, { id }, { deadlineMs: eachNodeMs }).catch(() => []),
    ),
  )
  const found = new Map<string, InvitedRequest>()
  for (const request of answers.flat().flatMap(({ json }) => openedIn(json))) {
    const { terms, invitationId, fingerprint } = request
    const name = `${invitationId} ${fingerprint}`
    const isWanted = terms.clusterId === clusterId && terms.adds === adds && terms.id === id
    if (!isWanted || terms.notAfter <= environment.wallMs() || found.has(name)) continue
    const key = await readKey(client, terms.keyId)
    if (key?.status !== 'active' || !isSignedBy(terms, key)) continue
    found.set(name, { ...request, inviter: key.person })
  }
  return [...found.values()]
}

/** A text that is no valid request is left out. */
export function openedIn(json: string): readonly OpenedRequest[] {
  try {
    return [openRequest(JSON.parse(json))]
  } catch {
    return []
  }
}

export function plainCode(code: string): string {
  return code.toUpperCase().replace(/[\s-]/g, '')
}

function conflict(subject: Subject, requests: readonly InvitedRequest[]): CountersignError {
  const codes = requests.map(({ shortCode }) => shortCode)
  const lines = requests.map(({ shortCode, inviter, terms: { groups } }) => {
    const to = groups.length === 0 ? '' : ` to ${groups.join(', ')}`
    return `  ${shortCode}  invited by ${inviter}${to}`
  })
  const next =
    new Set(codes).size === codes.length
      ? `Ask ${subject.id} by phone or in person which fingerprint \`join\` shows. Then: ${addCommand(subject, true)}`
      : 'Some have the same key, and ask for other things. Make a new invitation, and let `invite` wait for its request.'
  const head = `${requests.length} different requests claim to be from ${subject.id}. Somebody else may have the invitation. Nothing was proposed.`
  return failure('INPUT_INVALID', [head, ...lines].join('\n'), next, { shortCodes: codes })
}
