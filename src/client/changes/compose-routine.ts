/** Composes a request as the use of a standing approval if one covers it, and otherwise as an ordinary change. */
import type { Stage } from '../../approval/index.js'
import type { ErrorCode } from '../../base/error-table.js'
import { failure } from '../../base/failures.js'
import { pushAll } from '../../base/lists.js'
import { titleOf, type CountersignClient } from '../index.js'
import { findUses, type NamedStanding } from '../proposals/standing.js'
import { escapeSentence, plainWords } from '../review/index.js'
import type { Author, ChangeRequest } from './change-request.js'
import { composeChange, type ComposedChange } from './compose-change.js'

type Next = Parameters<typeof composeChange>[3]

export async function composeRoutine(
  client: CountersignClient,
  request: ChangeRequest,
  author: Author,
  next?: Next,
): Promise<ComposedChange & { readonly remarks: readonly string[] }> {
  // The client caches the cluster's time, so the search costs no round trip of its own.
  const [found] = await Promise.all([findUses(client, request, author.person), client.notAfter()])
  const remarks: string[] = []
  let code: ErrorCode = 'NOT_COVERED'
  for (const { approval, request: asUse } of found.uses) {
    const name = `The standing approval ${approval.name}`
    if (isChoice(approval) && (next?.revision ?? 1) > 1) {
      remarks.push(`${name} covers these values only in a new change.`)
      continue
    }
    const use = await composeUse(client, approval, asUse, author, next)
    const result = use.preview?.result
    if (result?.kind !== 'refused') return { ...use, remarks: [] }
    const why = escapeSentence(plainWords(result.refusal.message))
    remarks.push(why.startsWith(name) ? why : `${name} cannot be used now. ${why}`)
    code = result.refusal.code
  }
  if (remarks.length === 0) pushAll(remarks, found.misses)
  // An author who gives no title counts on a use, and a script must not take a waiting change for one.
  if (remarks.length > 0 && (titleOf(request) ?? request.promoted) === undefined) {
    const advice = 'Nothing was changed. To propose it for the usual approvals, add --title "...".'
    throw failure(code, remarks.join('\n'), advice)
  }
  return { ...(await composeChange(client, request, author, next)), remarks }
}

/** A choice takes effect when it is proposed. The use of a form waits for one human. */
export const isChoice = (use: NamedStanding | undefined): boolean =>
  use?.document.choices !== undefined

async function composeUse(
  client: CountersignClient,
  use: NamedStanding,
  request: ChangeRequest,
  author: Author,
  next: Next,
): Promise<ComposedChange> {
  const { rate: _rate, isAccepted: _isAccepted, ...unrated } = author
  const attempt = async (asked: ChangeRequest): Promise<ComposedChange> => {
    const composed = await composeChange(client, asked, isChoice(use) ? unrated : author, next)
    return { ...composed, use, preview: await author.previewUse?.(composed.message) }
  }
  const first = await attempt(request)
  const result = first.preview?.result
  if (result?.kind !== 'refused' || result.refusal.code !== 'STAGES_REQUIRED') return first
  // The plan depends on the risk tier that the standing approval had, and the refusal spells it out.
  const stages = (result.refusal.details?.['stages'] ?? []) as readonly Stage[]
  return attempt({ ...request, stages, isPlanCopied: false, isUnstaged: stages.length === 0 })
}
