/** Composes a request as the use of a standing approval if one covers it, and otherwise as an ordinary change. */
import type { ErrorCode } from '../../base/error-table.js'
import { CountersignError } from '../../base/errors.js'
import { failure, ignoreFailure } from '../../base/failures.js'
import { pushAll } from '../../base/lists.js'
import { shortId } from '../../base/short-id.js'
import { titleOf } from '../api/index.js'
import {
  entriesAt,
  findUses,
  leavesAsItIs,
  type NamedStanding,
  type ClusterReads,
} from '../api/internal.js'
import { escapeSentence, renewalCommand } from '../../domain/wording/index.js'
import { unusableText } from '../../domain/changes/index.js'
import type { Author, ChangeRequest } from './change-request.js'
import { composeChange, type ComposedChange } from './compose-change.js'
import { withCurrentFlags } from './flag-words.js'

type Next = Parameters<typeof composeChange>[3]

type Routine = ComposedChange & { readonly remarks: readonly string[] }

export async function composeRoutine(
  client: ClusterReads,
  request: ChangeRequest,
  author: Author,
  next?: Next,
): Promise<Routine> {
  const composed = await composeUnderApproval(client, request, author, next)
  // A step is a whole flag. If that was written meanwhile, the step would undo the write.
  const revisions = new Map(composed.message.body.base.map((one) => [one.path, one.modRevision]))
  if (request.flagWords?.some(({ path, modRevision }) => (revisions.get(path) ?? 0) > modRevision))
    return composeRoutine(client, await withCurrentFlags(client, request), author, next)
  const temporary = await findExtended(client, composed)
  if (temporary === undefined) return composed
  const { lasts, stages } = composed.message.body
  const effect =
    lasts === undefined ? 'keeps them for ever' : `ends them ${lasts} after it takes effect`
  const remark = `The temporary change ${escapeSentence(shortId(temporary))} has set these values already. This one ${effect}.`
  const extension = {
    ...composed,
    isRewrite: true as const,
    remarks: [...composed.remarks, remark],
  }
  const hasOwnPlan = request.stages !== undefined && request.isPlanCopied !== true
  if (stages === undefined || hasOwnPlan) return extension
  // Values that all replicas run already need no stages.
  const plain = await composeUnderApproval(
    client,
    { ...request, isUnstaged: true },
    author,
    next,
  ).catch(ignoreFailure)
  if (plain === undefined || plain.use?.name !== composed.use?.name) return extension
  const isAccepted = await author.isAccepted?.(plain.message)
  return isAccepted === true ? { ...extension, ...plain, remarks: extension.remarks } : extension
}

/** Returns the id of a running temporary change whose values the proposal only repeats. */
async function findExtended(
  client: ClusterReads,
  { reviewed: { diff } }: ComposedChange,
): Promise<string | undefined> {
  if (!diff.every(leavesAsItIs)) return undefined
  const written = new Set(diff.map(({ path }) => path))
  const { temporary } = (await client.listStanding()).value
  return temporary.find(
    ({ end, holds = [] }) => end?.state === 'running' && holds.some((path) => written.has(path)),
  )?.changeId
}

async function composeUnderApproval(
  client: ClusterReads,
  request: ChangeRequest,
  author: Author,
  next?: Next,
): Promise<Routine> {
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
    const isRepeated = isChoice(approval) && use.reviewed.diff.every(leavesAsItIs)
    if (isRepeated && (await isSettled(client, use)))
      return { ...use, isSetAlready: true, remarks: [] }
    const result = use.preview?.result
    if (result?.kind !== 'refused')
      return { ...use, ...(isRepeated && { isRewrite: true }), remarks: [] }
    remarks.push(unusableText(approval.name, result.refusal))
    if (result.refusal.code === 'SUSPENDED')
      remarks.push(`To propose its renewal: ${renewalCommand(approval.name)}`)
    code = result.refusal.code
  }
  if (remarks.length === 0) pushAll(remarks, found.misses)
  // An author who gives no title counts on a use, and a script must not take a waiting change for one.
  if (remarks.length > 0 && (titleOf(request) ?? request.promoted) === undefined) {
    const obstacle = await whyNotProposable(client, request, author, next)
    const advice = obstacle ?? 'To propose it for the usual approvals, add --title "...".'
    throw failure(
      code,
      remarks.join('\n'),
      `Nothing was changed. ${advice}`,
      obstacle === undefined ? { missingOption: 'title' } : {},
    )
  }
  return { ...(await composeChange(client, request, author, next)), remarks }
}

/** Choosing a value again matters while it has an end, or while some replicas have another one. */
async function isSettled(client: ClusterReads, use: ComposedChange): Promise<boolean> {
  const paths = use.reviewed.diff.map(({ path }) => path)
  const [entries, temporary] = await Promise.all([
    entriesAt(client, paths),
    findExtended(client, use),
  ])
  return (
    temporary === undefined && [...entries.values()].every(({ rollout }) => rollout === undefined)
  )
}

const obstacleTexts: Readonly<Partial<Record<ErrorCode, string>>> = {
  AUTHOR_NOT_ALLOWED:
    'You may not propose it for the usual approvals. Ask somebody who may: `countersign policy show` names their groups.',
  PERSON_INACTIVE: 'You are suspended or removed, and can propose nothing. Ask somebody else.',
  KEY_REVOKED: 'Your key has been revoked, and can propose nothing. Sign with an active key.',
}

/** Returns undefined unless the nodes say that this author could not propose the change with a title either. */
async function whyNotProposable(
  client: ClusterReads,
  request: ChangeRequest,
  { rate: _rate, isAccepted: _isAccepted, ...author }: Author,
  next: Next,
): Promise<string | undefined> {
  try {
    const { message } = await composeChange(client, { ...request, title: 'Preview' }, author, next)
    const result = (await author.previewUse?.(message))?.result
    return result?.kind === 'refused' ? obstacleTexts[result.refusal.code] : undefined
  } catch (thrown) {
    if (!(thrown instanceof CountersignError)) throw thrown
    return obstacleTexts[thrown.code]
  }
}

/** A choice takes effect when it is proposed. The use of a form waits for one human. */
export const isChoice = (use: NamedStanding | undefined): boolean =>
  use?.document.choices !== undefined

async function composeUse(
  client: ClusterReads,
  use: NamedStanding,
  request: ChangeRequest,
  author: Author,
  next: Next,
): Promise<ComposedChange> {
  // A choice has no risk tier of its own, and only the stages of the rules, even if it copies an earlier change.
  const { rate: _rate, isAccepted: _isAccepted, ...unrated } = author
  const { stages: _copied, ...unplanned } = request
  const composed = isChoice(use)
    ? await composeChange(client, unplanned, unrated, next)
    : await composeChange(client, request, author, next)
  return { ...composed, use, preview: await author.previewUse?.(composed.message) }
}
