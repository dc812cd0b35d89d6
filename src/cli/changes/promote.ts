/** `--promote`: takes the values of a change from the environment that a rule's `promote` names. */
import {
  isExcepted,
  changeLimits,
  restoreId,
  type Hex16,
  type Ms,
} from '../../core/approval/index.js'
import { definedFields } from '../../base/defined-fields.js'
import { badInput, usage } from '../../base/failures.js'
import { groupedBy } from '../../base/grouped-by.js'
import { invariant } from '../../base/invariant.js'
import { maxOf } from '../../base/lists.js'
import { promotedIn, promotionLink } from '../../base/stored-marks.js'
import { lengthText } from '../../base/time-text.js'
import {
  findLeftOut,
  findPromotable,
  quoteSources,
  type Candidate,
  type ChangeRequest,
  type Promotable,
} from '../../client/changes/index.js'
import {
  readCurrent,
  readLevel,
  type OpenedRevision,
  type ProposedOp,
} from '../../client/api/index.js'
import { isSameWritten } from '../../domain/wording/review/index.js'
import { gapsIn } from '../../domain/formats/index.js'
import { table } from '../columns.js'
import { namesOf } from '../present/diff.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'
import { warnOfUnreadable } from '../values/unreadable.js'
import { confirmLeftOut, isAt } from './leave-out.js'
import { counted } from '../../base/wording.js'

export interface PromoteOptions {
  readonly promote?: readonly string[]
  readonly leaveOut?: readonly string[]
}

/** Adds the promoted values to a request. What the request itself says has priority. */
export async function withPromoted(
  session: Session,
  request: ChangeRequest,
  { promote = [], leaveOut = [] }: PromoteOptions,
): Promise<ChangeRequest> {
  if (promote.length === 0) {
    if (leaveOut.length === 0) return request
    throw usage('--leave-out needs --promote.', 'Add --promote CHANGE, or drop --leave-out.')
  }
  const { output } = session
  const { clusterId } = await session.cluster()
  const found: Promotable[] = []
  for (const given of promote)
    found.push(await findPromotable(await session.client(), clusterId, given))
  const own = new Set(request.ops.map(({ path }) => path))
  const wanted = found
    .flatMap(({ candidates }) => candidates)
    .filter((one) => !own.has(one.path) && !leaveOut.some((place) => isAt(place, one)))
  // A path is promoted if any of its rules or changes takes it.
  const decisive = [...groupedBy(wanted, ({ path }) => path).values()].flatMap((all) => {
    const taking = all.filter((one) => whyLeftOut(one) === null)
    return taking.findLast(({ doubt }) => doubt === undefined) ?? taking[0] ?? all.slice(0, 1)
  })
  const byReason = groupedBy(decisive, whyLeftOut)
  for (const [why, some] of byReason) {
    if (why !== null) output.note(`${why}: ${namesOf(some.map(({ path }) => path))}`)
  }
  const others = found.flatMap((one) => one.others)
  if (others.length > 0) output.note(`under no rule with promote, so left out: ${namesOf(others)}`)
  const taken = byReason.get(null) ?? []
  if (taken.length + own.size === 0) {
    throw badInput(
      `There is nothing to promote at ${promote.join(', ')}.`,
      'Compare both sides with `countersign diff PREFIX`. A prefix ends with a slash.',
    )
  }
  const changes = found.flatMap(({ change }) => change ?? [])
  checkTaken(
    taken,
    changes.length > 0,
    changeLimits(await readLevel(await session.client())).opsMax,
  )
  await checkParts(session, taken, own)
  const incomplete = await accountForSources(session, { promote, leaveOut }, { found, taken, own })
  const hasToStand = wanted.some(({ requiredMs }) => requiredMs > 0)
  if (!output.json && (hasToStand || output.detail === 'whole'))
    output.note(await sourceLines(session, taken, wanted))
  const quoted = await quoteSources(await session.client(), clusterId, taken, own)
  const title = quoted.length === 1 ? quoted[0]?.title : undefined
  const reasons = quoted.map(({ text }) => text)
  const linked = promotedIn(reasons.join('\n'))
  const promoted = {
    title: title ?? `Promote ${counted(taken.length, 'value')}`,
    reasons: [...reasons, ...incomplete.filter((id) => !linked.includes(id)).map(promotionLink)],
  }
  return {
    ...request,
    ...textsFrom(changes, request),
    promoted,
    notSecret: [request, ...quoted].flatMap(({ notSecret = [] }) => notSecret),
    ops: [...request.ops, ...taken.map(opOf)],
  }
}

interface Selection {
  readonly found: readonly Promotable[]
  readonly taken: readonly Candidate[]
  /** The paths for which the author has given something. */
  readonly own: ReadonlySet<string>
}

/** Has the author agree to all that is left out, and returns the changes that it belongs to. */
async function accountForSources(
  session: Session,
  { promote, leaveOut }: Required<PromoteOptions>,
  { found, taken, own }: Selection,
): Promise<readonly Hex16[]> {
  const places = promote.filter((given) => given.includes('/'))
  const prefixes = places.filter((place) => place.endsWith('/'))
  for (const prefix of prefixes) await warnOfUnreadable(session, prefix)
  const named = found.flatMap(({ change }) => change?.body.changeId ?? [])
  const candidates = found.flatMap((one) => one.candidates)
  const secrets = candidates.filter(
    ({ before, after, doubt }) =>
      doubt === undefined && [before?.kind, after?.kind].includes('sealed'),
  )
  const changeIds = [...named, ...writersOf([...taken, ...secrets])]
  // A missing secret may date from the first import, whose other values are not being promoted.
  const copiedFrom = new Set(writersOf(taken))
  const missing = new Set(secrets.map(({ source }) => source))
  // A change or a place stands for its edits, and not for what has always differed between the environments.
  const unedited = new Set(
    candidates.flatMap(({ source, doubt }) => (doubt === 'unaltered' ? source : [])),
  )
  const leftOut = await findLeftOut(await session.client(), {
    changeIds,
    written: [...own, ...taken.map(({ path }) => path)],
    isAsked: (one) =>
      !unedited.has(one.source ?? '') &&
      (named.includes(one.changeId) ||
        missing.has(one.source ?? '') ||
        (copiedFrom.has(one.changeId) &&
          (one.source === undefined
            ? prefixes.length > 0
            : places.some((place) => isAt(place, one))))),
  })
  // A misspelt path would let the value through, so it is an error.
  const known = [...candidates, ...leftOut, ...changeIds.map((changeId) => ({ changeId }))]
  const unknown = leaveOut.find((place) => !known.some((one) => isAt(place, one)))
  if (unknown !== undefined) {
    throw badInput(
      `--leave-out ${unknown} names nothing that would be promoted.`,
      'Give a whole path on either side, or a prefix that ends with a slash.',
    )
  }
  await confirmLeftOut(
    session,
    leftOut.filter((one) => one.why !== 'excepted' && !leaveOut.some((place) => isAt(place, one))),
  )
  return [...new Set(leftOut.map(({ changeId }) => changeId))]
}

function writersOf(candidates: readonly Candidate[]): readonly Hex16[] {
  return candidates.flatMap(({ writer }) => writer?.changeId || []).filter((id) => id !== restoreId)
}

function whyLeftOut({ promote, path, before, after, doubt }: Candidate): string | null {
  if (isExcepted(promote, path)) return 'excepted by the rule, so left out'
  if (doubt === 'only-target') return 'only in the target, so kept (use --delete)'
  if (after !== undefined && (before?.kind === 'sealed' || after.kind === 'sealed')) {
    return 'sealed, so not copied (use --seal)'
  }
  if (isSameWritten(before, after)) return 'the same already'
  if (doubt === 'temporary') return 'temporary in the source, so not copied (use --set)'
  if (doubt === 'chosen')
    return 'set under a standing approval or for a time, so kept (use --promote PATH)'
  if (doubt === 'own-value') return 'changed later in the target, so kept (use --promote PATH)'
  return doubt === 'unaltered'
    ? 'different, but not by an edit, so kept (use --promote PATH)'
    : null
}

function checkTaken(taken: readonly Candidate[], isByChange: boolean, opsMax: number): void {
  const replaced = taken.filter(({ doubt }) => doubt === 'replaced').map(({ source }) => source)
  if (replaced.length > 0) {
    throw badInput(
      `A later change has replaced ${namesOf(replaced)}.`,
      'Add --promote for that change too (`countersign history PATH` names it), or use --leave-out.',
    )
  }
  const diverged = taken.filter(({ doubt }) => doubt === 'diverged').map(({ path }) => path)
  if (diverged.length > 0) {
    throw badInput(
      `${namesOf(diverged)} differed from its source before this change, so a copy would overwrite more than the edit.`,
      'Make the edit in the file of that environment, and import it. Or add --leave-out PATH, or --promote PATH to copy all of it.',
    )
  }
  const twice = [...groupedBy(taken, ({ source }) => source).values()].find((all) => all.length > 1)
  if (isByChange && twice !== undefined) {
    throw badInput(
      `Rules promote this change to ${twice.map(({ promote }) => promote.to).join(' and ')}.`,
      'Choose one, and give each other prefix to --leave-out.',
    )
  }
  if (taken.length <= opsMax) return
  throw badInput(
    `${taken.length} values differ, and a change holds at most ${opsMax}.`,
    'Promote narrower prefixes, one change for each. `countersign diff PREFIX` lists the values.',
  )
}

/** Secrets are not copied, so the target must have those of each item already. */
async function checkParts(
  session: Session,
  taken: readonly Candidate[],
  own: ReadonlySet<string>,
): Promise<void> {
  const needed = taken
    .flatMap(({ path, after }) =>
      !after || after.kind === 'sealed' ? [] : gapsIn(path, after.value),
    )
    .flatMap(({ path }) => (own.has(path) ? [] : path))
  if (needed.length === 0) return
  const { entries } = await readCurrent(await session.client(), needed)
  const missing = needed.filter((path) => entries.get(path) === undefined)
  if (missing.length === 0) return
  throw badInput(
    `An item that was added, moved or changed needs the secret ${namesOf(missing)}, and secrets are not copied.`,
    'Make the edit in the file of that environment, and import it. Or add --seal PATH=FILE for each secret, with --for SERVICE.',
  )
}

function opOf({ path, after }: Candidate): ProposedOp {
  if (after === undefined) return { action: 'delete', path }
  invariant(after.kind !== 'sealed', 'A sealed value is promoted.')
  return {
    action: 'put',
    path,
    value: after.value,
    ...(after.kind === 'detached' && { detach: true }),
  }
}

function textsFrom(
  [first]: readonly OpenedRevision[],
  { title, ticket }: ChangeRequest,
): Pick<ChangeRequest, 'title' | 'ticket'> {
  return definedFields({ title: title ?? first?.body.title, ticket: ticket ?? first?.body.ticket })
}

const rowsMax = 20

/** How much of a value's age counts is for the nodes to say, once the change is proposed. */
async function sourceLines(
  session: Session,
  taken: readonly Candidate[],
  all: readonly Candidate[],
): Promise<string[]> {
  const client = await session.client()
  const length = (ms: Ms): string => lengthText(Math.floor(Math.max(0, ms) / 1000)) || '0s'
  const rows: string[][] = []
  for (const { path, source } of taken.slice(0, rowsMax)) {
    const [write] = (await client.history(source, { limit: 1 })).value
    const age = write?.rollout
      ? 'still in its stages'
      : length(session.environment.wallMs() - (write?.at ?? 0))
    const times = all.filter((one) => one.path === path).map(({ requiredMs }) => requiredMs)
    rows.push([escapeLine(source), age, length(maxOf(times))])
  }
  const more = taken.length > rowsMax ? [`and ${taken.length - rowsMax} more`] : []
  return [
    ...table(
      ['TAKEN FROM', 'AGE', 'REQUIRED'],
      session.output.detail === 'brief' ? joinAlike(rows) : rows,
    ),
    ...more,
  ]
}

/** The values of one change have the same age, and the diff names them all. */
function joinAlike(rows: readonly (readonly string[])[]): string[][] {
  return [...groupedBy(rows, ([, ...times]) => times.join()).values()].map((alike) => {
    const [source = '', ...times] = alike[0] ?? []
    return [alike.length === 1 ? source : `${source} and ${alike.length - 1} more`, ...times]
  })
}
