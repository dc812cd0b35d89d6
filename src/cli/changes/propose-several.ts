/** Proposes what has different readers as separate changes, such as the values of `--promote`. */
import {
  folderOfLayout,
  isLayoutPath,
  layoutValue,
  parseLayout,
  type Hex16,
  type Path,
} from '../../core/approval/index.js'
import { badInput } from '../../base/failures.js'
import { pushAll } from '../../base/lists.js'
import { counted } from '../../base/wording.js'
import { groupedBy } from '../../base/grouped-by.js'
import { partMark } from '../../base/stored-marks.js'
import {
  composeChange,
  previewMessage,
  readPolicies,
  readReadership,
  type ChangeRequest,
  type ComposedChange,
} from '../../client/changes/index.js'
import { lostLines, splitLayout } from '../../tasks/file-sync/index.js'
import type { CountersignClient, ProposedOp } from '../../client/api/index.js'
import type { Output } from '../output.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'
import { asDryRunEnd, DryRunEnd } from '../dry-run.js'
import { foresee, refusalIn } from './foresee.js'
import { askToLeaveOut } from './leave-out.js'
import { proposeChange } from './propose-change.js'
import { ratingAuthor } from './rating-author.js'
import type { Awaited } from './wait.js'
import { isSameWritten } from '../../domain/differences/index.js'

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

export type ComposePart<Part> = (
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
