/** Proposes what has different readers as separate changes: the values of `--rewrite`, and those of `--promote`. */
import {
  folderOfLayout,
  isLayoutPath,
  layoutValue,
  parseLayout,
  type Hex16,
  type Path,
} from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { badInput, usage, withAdvice } from '../../base/failures.js'
import { pushAll } from '../../base/lists.js'
import { counted } from '../../base/wording.js'
import { groupedBy } from '../../base/grouped-by.js'
import { partMark } from '../../base/stored-marks.js'
import {
  composeChange,
  previewMessage,
  readPolicies,
  readReadership,
  onBaseOf,
  type ChangeRequest,
  type ComposedChange,
} from '../../client/changes/index.js'
import {
  type RewritePlan,
  afterRewrites,
  lostLines,
  placesToRewrite,
  planRewrite,
  quotaNext,
  refuseHeldBack,
  requestOfRewrite,
  rewriteBefore,
  splitLayout,
  withoutNeedless,
} from '../../tasks/file-sync/index.js'
import type { CountersignClient, ProposedOp } from '../../client/api/index.js'
import type { Output } from '../output.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'
import { warnOfUnreadable } from '../values/unreadable.js'
import { asDryRunEnd, DryRunEnd } from '../dry-run.js'
import { foresee, refusalIn } from './foresee.js'
import { askToLeaveOut } from './leave-out.js'
import { proposeChange } from './propose-change.js'
import { ratingAuthor } from './rating-author.js'
import type { Awaited } from './wait.js'
import { isSameWritten } from '../../domain/differences/index.js'

export async function proposeRewrite(
  session: Session,
  request: ChangeRequest,
  places: readonly string[],
): Promise<readonly Awaited[]> {
  if (request.ops.length > 0) {
    throw usage('--rewrite alters no value.', 'Propose the other values as a change of their own.')
  }
  const client = await session.client()
  const plan = await planRewrite(client, (await session.cluster()).clusterId, places)
  if (plan.entries.length === 0) {
    throw badInput(
      `There are no values to write again at ${places.join(', ')}.`,
      'Give a prefix that ends with a slash. A glob with * selects nothing, and only keeps its paths apart.',
    )
  }
  for (const place of places.filter((one) => one.endsWith('/')))
    await warnOfUnreadable(session, place)
  return proposePlan(session, request, plan)
}

/**
 * Proposes a restriction. If readers still need what it would hide, the rewrites that free them of that
 * are proposed first, and it waits for them.
 */
export async function proposeAfterRewrites(
  session: Session,
  request: ChangeRequest,
  planFor: (places: readonly string[]) => Promise<RewritePlan>,
): Promise<readonly Awaited[]> {
  const client = await session.client()
  const author = await ratingAuthor(session)
  const { signer } = await session.signer()
  const compose = (earlier: readonly Hex16[] = []): Promise<ComposedChange> =>
    composeChange(client, afterRewrites(request, earlier), author)
  const { result } = await previewMessage(client, (await compose()).message, signer)
  const places = result.kind === 'refused' ? placesToRewrite(result.refusal) : []
  if (result.kind !== 'refused' || places.length === 0) return proposeChange(session, compose)
  const plan = withoutNeedless(await planFor(places), result.refusal)
  return proposePlan(session, rewriteBefore(request), plan, compose).catch(sayHowToGoOn)
}

function sayHowToGoOn(thrown: unknown): never {
  const isFull =
    thrown instanceof CountersignError &&
    thrown.code === 'QUOTA_EXCEEDED' &&
    thrown.details['quota'] !== 'perDay'
  if (!isFull) throw thrown
  throw withAdvice(thrown, `${quotaNext} Then run this command again: it proposes what is left.`)
}

async function proposePlan(
  session: Session,
  request: ChangeRequest,
  plan: RewritePlan,
  composeLast?: (earlier: readonly Hex16[]) => Promise<ComposedChange>,
): Promise<readonly Awaited[]> {
  const client = await session.client()
  await refuseHeldBack(client, plan)
  for (const remark of plan.remarks) session.output.warn(escapeLine(remark))
  // A value that is written meanwhile must make the change stale, and not be undone by it.
  const base = onBaseOf(plan.entries, null, client)
  const parts = composeLast ? [...plan.rewrites, composeLast] : plan.rewrites
  const compose: ComposePart<(typeof parts)[number]> = async (part, _place, earlier) => {
    if (typeof part === 'function') return part(earlier)
    const rewrite = requestOfRewrite(plan, request, part, { earlier, count: parts.length })
    return { ...(await composeRewrite(session, base, rewrite)), isRewrite: true }
  }
  return proposeEach(
    session,
    parts,
    compose,
    (part) => typeof part === 'function' || part.losesNames,
  )
}

/** A rollback could bring the old layout back. So a rewrite gets stages and a rollback only if the nodes or its author ask for them. */
export async function composeRewrite(
  session: Session,
  client: CountersignClient,
  request: ChangeRequest,
): Promise<ComposedChange> {
  const author = await ratingAuthor(session)
  const { signer } = await session.signer()
  const staged: ChangeRequest = { rollback: { plan: 'inverse' }, ...request }
  const plain: ChangeRequest = { ...request, isUnstaged: true, rollback: { plan: 'none' } }
  const usual = await composeChange(client, staged, author)
  const isExempt = usual.reviewed.diff.every(({ before, after }) => isSameWritten(before, after))
  const isAsked = (request.stages ?? request.rollback ?? request.emergency) !== undefined
  const mayBePlain = !isAsked && (isExempt || usual.message.body.stages === undefined)
  const tried = mayBePlain ? await composeChange(client, plain, author) : usual
  const { result } = await previewMessage(client, tried.message, signer)
  return result.kind === 'refused' ? usual : tried
}

export async function proposeByReaders(
  session: Session,
  request: ChangeRequest,
  givenTitle: string | undefined,
): Promise<readonly Awaited[]> {
  const client = await session.client()
  const author = await ratingAuthor(session)
  const readership = await readReadership(client)
  const keyOf = (path: Path): string => readership.of(path).key
  const ops = new Map(request.ops.map((op) => [op.path, op]))
  for (const op of readership.documents.length === 0 ? [] : request.ops) {
    ops.delete(op.path)
    for (const part of await splitIfLayout(session, op, request.ops, keyOf)) {
      if (!ops.has(part.path)) ops.set(part.path, part)
    }
  }
  const groups = [...groupedBy([...ops.values()], ({ path }) => keyOf(path)).values()]
  if (groups.length === 0)
    throw badInput('There is nothing else to promote.', 'Nothing was proposed.')
  return proposeEach(session, groups, (some, place) => {
    // A title that was taken from a restricted change must not go to other readers.
    const title = `${givenTitle ?? request.promoted?.title ?? ''}${place}`
    return composeChange(
      client,
      { ...request, ops: some, ...(groups.length > 1 && { title, isOneOfSeveral: true }) },
      author,
    )
  })
}

async function splitIfLayout(
  session: Session,
  op: ProposedOp,
  all: readonly ProposedOp[],
  keyOf: (path: Path) => string,
): Promise<readonly ProposedOp[]> {
  const layout = isLayoutPath(op.path) && 'value' in op ? parseLayout(op.value) : undefined
  if (layout === undefined) return [op]
  const client = await session.client()
  const { value } = await client.list(`${folderOfLayout(op.path)}/`, {
    reader: 'tree',
  })
  const paths = [...value, ...all].map(({ path }) => path).filter((path) => !isLayoutPath(path))
  const split = splitLayout(op.path, layout, paths, keyOf)
  if (split === null) return [op]
  const rules = (await readPolicies(client)).policies().flatMap(({ document }) => document.rules)
  if (rules.some(({ promote }) => promote !== undefined && op.path.startsWith(promote.to))) {
    await askToLeaveOut(
      session,
      `${op.path} cannot be promoted, because it would name paths with other readers. Without it, new names come last and lose their spelling.`,
      { instead: 'To promote layouts, restrict both environments alike.', places: [op.path] },
    )
    return []
  }
  for (const line of lostLines(split.lost)) session.output.warn(escapeLine(line))
  const active = new Map(value.map(({ path, content }) => [path, content]))
  return [...split.parts]
    .map(([path, part]) => ({ action: 'put', path, value: layoutValue(part) }) as const)
    .filter((put) => !isSameWritten(active.get(put.path), { kind: 'value', value: put.value }))
}

type ComposePart<Part> = (
  part: Part,
  place: string,
  earlier: readonly Hex16[],
) => Promise<ComposedChange>

/**
 * With `--json`, the result is that of the first change. If there are several, `changes` lists them all. The nodes can check a
 * part that `waitsForEarlier` only once those exist. If they would refuse a part before that one, none is signed.
 */
export async function proposeEach<Part>(
  session: Session,
  parts: readonly Part[],
  compose: ComposePart<Part>,
  waitsForEarlier: (part: Part) => boolean = () => false,
): Promise<readonly Awaited[]> {
  const { output } = session
  const isOne = parts.length === 1
  if (parts.length > 1)
    output.warn(`These are ${parts.length} separate changes. Each needs its own approvals.`)
  const waiting = parts.findIndex((part, at) => at > 0 && waitsForEarlier(part))
  const placeOf = (at: number): string => (isOne ? '' : partMark(at + 1, parts.length))
  // These parts only count the earlier ones.
  const drafts = parts
    .slice(0, waiting < 0 ? parts.length : waiting)
    .map((part, at) => () => compose(part, placeOf(at), Array<Hex16>(at).fill('')))
  if (session.isDryRun && parts.length > 0) await showEach(session, drafts, parts.length)
  await checkLater(session, drafts)
  const changes: object[] = []
  const result: Output['result'] = (value, lines) => {
    if (output.json && !isOne) changes.push(value)
    else output.result(value, lines)
  }
  let proposed: readonly Awaited[] = []
  for (const [at, part] of parts.entries()) {
    const earlier = proposed.map(({ changeId }) => changeId)
    const signing = { ...session, output: { ...output, result } }
    proposed = [
      ...proposed,
      ...(await proposeChange(signing, () => compose(part, placeOf(at), earlier))),
    ]
  }
  if (changes.length > 0) output.result({ ...changes[0], changes }, () => [])
  return proposed
}

type Draft = () => Promise<ComposedChange>

async function checkLater(session: Session, [first, ...later]: readonly Draft[]): Promise<void> {
  // Composing may need a touch of a hardware key.
  if (later.length === 0 || (await session.signer()).signer.description !== undefined) return
  // This stops a plain secret before a later part can take it to a node.
  await first?.()
  for (const draft of later) {
    const composed = await draft()
    const refusal = refusalIn(await foresee(session, composed))
    if (refusal === undefined) continue
    const { title } = composed.message.body
    session.output.note(`Nothing was signed, because "${escapeLine(title)}" would be refused.`)
    throw refusal
  }
}

/** A dry run goes on after the first question, so that it shows every change that can be checked. */
async function showEach(session: Session, drafts: readonly Draft[], count: number): Promise<never> {
  const changes: object[] = []
  for (const draft of drafts) {
    const end = await proposeChange(session, draft).catch(asDryRunEnd)
    if (end instanceof DryRunEnd) pushAll(changes, end.changes)
    session.output.note('')
  }
  const rest = `${counted(count - drafts.length, 'further change')} would follow, which the nodes can check only once these exist.`
  throw new DryRunEnd({ changes, further: drafts.length < count ? [rest] : [] })
}
