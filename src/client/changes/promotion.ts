/** Chooses the values that a promotion takes, and makes its request (docs/guides/rollouts.md#promote-a-change). */
import {
  limits,
  hasFeature,
  isExcepted,
  restoreId,
  usualPromotionOf,
  type Hex16,
  type Path,
} from '../../core/approval/index.js'
import { definedFields } from '../../base/defined-fields.js'
import { badInput } from '../../base/failures.js'
import { groupedBy } from '../../base/grouped-by.js'
import { invariant } from '../../base/invariant.js'
import { promotedIn, promotionLink } from '../../base/stored-marks.js'
import { counted } from '../../base/wording.js'
import { gapsIn } from '../../domain/formats/index.js'
import { isSameWritten } from '../../domain/differences/index.js'
import { readCurrent, readLevel, titleOf, type ProposedOp } from '../api/index.js'
import { findLeftOut, readPolicies, type ClusterReads, type LeftOutWrite } from '../api/internal.js'
import type { ChangeRequest } from './change-request.js'
import { namesOf } from './path-names.js'
import { findPromotable, type PromotionCandidate, type Promotable } from './promotable.js'
import { quoteSources } from './promoted-reasons.js'

export interface PromotionChoice {
  /** Changes, prefixes and paths. */
  readonly promote: readonly string[]
  readonly leaveOut: readonly string[]
  /** The paths for which the author gives a value. */
  readonly own: ReadonlySet<Path>
}

export interface PromotionPlan extends PromotionChoice {
  readonly found: readonly Promotable[]
  /** All candidates that the author has not ruled out, also several for one path. */
  readonly wanted: readonly PromotionCandidate[]
  readonly taken: readonly PromotionCandidate[]
  readonly kept: ReadonlyMap<WhyKept, readonly PromotionCandidate[]>
}

/** Why a target keeps its value. */
export const keptTexts = {
  excepted: 'excepted by the rule, so left out',
  'only-target': 'only in the target, so kept',
  sealed: 'sealed, so not copied',
  same: 'the same already',
  temporary: 'temporary in the source, so not copied',
  chosen: 'set under a standing approval or for a time, so kept',
  'own-value': 'changed later in the target, so kept',
  unaltered: 'different, but not edited in the source, so kept',
} as const

export type WhyKept = keyof typeof keptTexts

/** Such a value is copied after all if its author names its path. */
export const isTakenByName = (why: WhyKept): boolean =>
  why === 'chosen' || why === 'own-value' || why === 'unaltered'

interface Write {
  readonly changeId?: string
  readonly source?: Path
  readonly path?: Path | undefined
}

/** `place` is a path or prefix on either side, or `rest-of:CHANGE` for all that is not taken from that change. */
export function isAt(place: string, { changeId, source, path }: Write): boolean {
  const id = /^rest-of:([0-9a-f]{4,})$/.exec(place)?.[1]
  if (id !== undefined) return changeId?.startsWith(id) === true
  return [path, source].some((one) =>
    place.endsWith('/') ? one?.startsWith(place) : one === place,
  )
}

export async function planPromotion(
  client: ClusterReads,
  clusterId: string,
  choice: PromotionChoice,
): Promise<PromotionPlan> {
  const { promote, leaveOut, own } = choice
  const found: Promotable[] = []
  for (const given of promote) found.push(await findPromotable(client, clusterId, given))
  const wanted = found
    .flatMap(({ candidates }) => candidates)
    .filter((one) => !own.has(one.path) && !leaveOut.some((place) => isAt(place, one)))
  // A path is promoted if any of its rules or changes takes it.
  const decisive = [...groupedBy(wanted, ({ path }) => path).values()].flatMap((all) => {
    const taking = all.filter((one) => whyKept(one) === null)
    return taking.findLast(({ doubt }) => doubt === undefined) ?? taking[0] ?? all.slice(0, 1)
  })
  const kept = new Map<WhyKept, readonly PromotionCandidate[]>()
  for (const [why, some] of groupedBy(decisive, whyKept)) if (why !== null) kept.set(why, some)
  return { ...choice, found, wanted, kept, taken: decisive.filter((one) => whyKept(one) === null) }
}

function whyKept({ promote, path, before, after, doubt }: PromotionCandidate): WhyKept | null {
  if (isExcepted(promote, path)) return 'excepted'
  if (doubt === 'only-target') return doubt
  if (after !== undefined && (before?.kind === 'sealed' || after.kind === 'sealed')) return 'sealed'
  if (isSameWritten(before, after)) return 'same'
  return doubt === undefined || doubt === 'replaced' || doubt === 'diverged' ? null : doubt
}

/** Throws INPUT_INVALID if the plan is empty, or would copy something other than was meant. */
export async function checkPromotion(client: ClusterReads, plan: PromotionPlan): Promise<void> {
  const { promote, found, taken, own } = plan
  if (taken.length + own.size === 0) {
    throw badInput(
      `There is nothing to promote at ${promote.join(', ')}.`,
      'Compare both sides with `countersign diff PREFIX`. A prefix ends with a slash.',
    )
  }
  const isByChange = found.some(({ change }) => change !== undefined)
  checkTaken(taken, isByChange, limits.largeOpsMax)
  await checkParts(client, taken, own)
}

function checkTaken(
  taken: readonly PromotionCandidate[],
  isByChange: boolean,
  opsMax: number,
): void {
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
  client: ClusterReads,
  taken: readonly PromotionCandidate[],
  own: ReadonlySet<string>,
): Promise<void> {
  const needed = taken
    .flatMap(({ path, after }) =>
      !after || after.kind === 'sealed' ? [] : gapsIn(path, after.value),
    )
    .flatMap(({ path }) => (own.has(path) ? [] : path))
  if (needed.length === 0) return
  const { entries } = await readCurrent(client, needed)
  const missing = needed.filter((path) => entries.get(path) === undefined)
  if (missing.length === 0) return
  throw badInput(
    `An item that was added, moved or changed needs the secret ${namesOf(missing)}, and secrets are not copied.`,
    'Make the edit in the file of that environment, and import it. Or add --seal PATH=FILE for each secret, with --for SERVICE.',
  )
}

export interface Omissions {
  /** The changes of which something is left out. */
  readonly changeIds: readonly Hex16[]
  /** What is left out although the author has not said so. It needs their answer. */
  readonly unconfirmed: readonly LeftOutWrite[]
}

export async function findOmissions(
  client: ClusterReads,
  { promote, leaveOut, found, taken, own }: PromotionPlan,
): Promise<Omissions> {
  const places = promote.filter((given) => given.includes('/'))
  const prefixes = places.filter((place) => place.endsWith('/'))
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
  const leftOut = await findLeftOut(client, {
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
  return {
    changeIds: [...new Set(leftOut.map(({ changeId }) => changeId))],
    unconfirmed: leftOut.filter(
      (one) => one.why !== 'excepted' && !leaveOut.some((place) => isAt(place, one)),
    ),
  }
}

function writersOf(candidates: readonly PromotionCandidate[]): readonly Hex16[] {
  return candidates.flatMap(({ writer }) => writer?.changeId || []).filter((id) => id !== restoreId)
}

/** Adds the promoted values to a request. What the request itself says has priority. */
export async function withPromotion(
  client: ClusterReads,
  clusterId: string,
  request: ChangeRequest,
  { found, taken, own, changeIds }: PromotionPlan & Pick<Omissions, 'changeIds'>,
): Promise<ChangeRequest> {
  const quoted = await quoteSources(client, clusterId, taken, own)
  const title = inTarget(quoted.length === 1 ? quoted[0]?.title : undefined, taken)
  const reasons = quoted.map(({ text }) => text)
  const linked = promotedIn(reasons.join('\n'))
  const promoted = {
    title: title ?? `Promote ${counted(taken.length, 'value')}`,
    reasons: [...reasons, ...changeIds.filter((id) => !linked.includes(id)).map(promotionLink)],
  }
  const sources = (await namesSources(client, request, taken))
    ? quoted.flatMap(({ source }) => source ?? [])
    : []
  const [first] = found.flatMap(({ change }) => change?.body ?? [])
  return {
    ...request,
    ...definedFields({
      title: request.title ?? inTarget(first?.title, taken),
      ticket: request.ticket ?? first?.ticket,
    }),
    promoted,
    dependsOn: [...new Set([...request.dependsOn, ...sources])],
    notSecret: [request, ...quoted].flatMap(({ notSecret = [] }) => notSecret),
    ops: [...request.ops, ...taken.map(opOf)],
  }
}

/** Where a rule demands the promotion, the nodes find its sources themselves. */
async function namesSources(
  client: ClusterReads,
  { emergency }: ChangeRequest,
  taken: readonly PromotionCandidate[],
): Promise<boolean> {
  if (emergency === true || taken.length === 0) return false
  const [governed, level] = await Promise.all([readPolicies(client), readLevel(client)])
  const rules = governed.policies().flatMap(({ document }) => document.rules)
  return usualPromotionOf(rules) !== undefined && hasFeature(level, 'promotedSources')
}

/** A title that names a path in staging would make a change of production look harmless. */
function inTarget(
  title: string | undefined,
  [first]: readonly PromotionCandidate[],
): string | undefined {
  if (title === undefined || first === undefined) return title
  const { from, to } = first.promote
  const moved = title.replace(/(?<![\w/.~-])\/\S+/g, (path) =>
    path.startsWith(from) ? to + path.slice(from.length) : path,
  )
  return moved === title ? title : titleOf({ reason: moved })
}

function opOf({ path, after }: PromotionCandidate): ProposedOp {
  if (after === undefined) return { action: 'delete', path }
  invariant(after.kind !== 'sealed', 'A sealed value is promoted.')
  return {
    action: 'put',
    path,
    value: after.value,
    ...(after.kind === 'detached' && { detach: true }),
  }
}
