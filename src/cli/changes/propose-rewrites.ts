/** Proposes a series of rewrites: those of `--rewrite`, and those that a restriction needs. A long one takes several runs. */
import { limits, type Hex16 } from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { badInput, failure, usage, withAdvice } from '../../base/failures.js'
import { counted } from '../../base/wording.js'
import {
  composeChange,
  onBaseOf,
  previewMessage,
  type ChangeRequest,
} from '../../client/changes/index.js'
import {
  afterRewrites,
  countProposable,
  findActiveAlready,
  findOpenAlready,
  placesToRewrite,
  planRewrite,
  quotaNext,
  readQuota,
  refuseHeldBack,
  requestOfRewrite,
  rewriteBefore,
  withoutNeedless,
  type Rewrite,
  type RewritePlan,
} from '../../tasks/file-sync/index.js'
import { accessOf } from '../access.js'
import type { Session } from '../session.js'
import { approveAllLine } from '../standing/renew.js'
import { escapeLine } from '../terminal-text.js'
import { warnOfUnreadable } from '../values/unreadable.js'
import { composeRewrite, proposeEach, type ComposePart } from './propose-several.js'
import { ratingAuthor } from './rating-author.js'
import type { Awaited } from './wait.js'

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
  const { person } = await session.author()
  const active = await findActiveAlready(client, person, request, plan)
  return proposeSeries(session, { request, plan, active }).catch(sayHowToGoOn)
}

/**
 * Proposes a restriction. If readers still need what it would hide, the rewrites that free them of that
 * are proposed first, and it waits for them.
 */
export async function proposeAfterRewrites(
  session: Session,
  restriction: ChangeRequest,
  planFor: (places: readonly string[]) => Promise<RewritePlan>,
): Promise<readonly Awaited[]> {
  const client = await session.client()
  const { signer } = await session.signer()
  const { message } = await composeChange(client, restriction, await ratingAuthor(session))
  const { result } = await previewMessage(client, message, signer)
  const places = result.kind === 'refused' ? placesToRewrite(result.refusal) : []
  const plan =
    result.kind === 'refused' && places.length > 0
      ? withoutNeedless(await planFor(places), result.refusal)
      : { entries: [], rewrites: [], remarks: [] }
  return proposeSeries(session, { request: rewriteBefore(restriction), plan, restriction }).catch(
    sayHowToGoOn,
  )
}

interface Series {
  /** The texts and terms of each rewrite. */
  readonly request: ChangeRequest
  readonly plan: RewritePlan
  /** The rewrites that an earlier run has brought into effect. */
  readonly active?: ReadonlyMap<Rewrite, Hex16>
  /** It comes last, and waits for the rewrites. */
  readonly restriction?: ChangeRequest
}

type SeriesPart = Rewrite | ChangeRequest

const isRewrite = (part: SeriesPart): part is Rewrite => 'losesNames' in part

/** Proposes what no earlier run has, as far as the quota of open changes allows. */
async function proposeSeries(session: Session, series: Series): Promise<readonly Awaited[]> {
  const { request, plan, active = new Map<SeriesPart, Hex16>(), restriction } = series
  const { output } = session
  const client = await session.client()
  await refuseHeldBack(client, plan)
  for (const remark of plan.remarks) output.warn(escapeLine(remark))
  const parts: readonly SeriesPart[] = [...plan.rewrites, ...(restriction ? [restriction] : [])]
  const { clusterId } = await session.cluster()
  const open = await findOpenAlready(client, clusterId, parts)
  const known = new Map<SeriesPart, Hex16>([...active, ...open])
  const left = parts.filter((part) => !known.has(part))
  const openIds = [...open.values()]
  if (left.length === 0) return reportOpenAlready(session, openIds)
  if (known.size > 0)
    output.warn(`An earlier run has proposed ${known.size} of the ${parts.length} changes.`)

  const settled = [...known].flatMap(([part, id]) => (isRewrite(part) ? { part, id } : []))
  const rewrites = [...settled.map(({ part }) => part), ...left.filter(isRewrite)]
  const ordered = { ...plan, rewrites }
  const { most, room } = await readQuota(accessOf(session), client, 0)
  const fitting = Math.min(room, Math.max(0, countProposable(ordered) - settled.length))
  const limit =
    fitting === room
      ? `You may have ${counted(most, 'open change')}`
      : `A change can wait for at most ${limits.dependsOnMax} others`
  const stop = (proposed: readonly Hex16[]): never => {
    const waiting = [...openIds, ...proposed]
    if (waiting.length > 0) output.note(approveAllLine(session, waiting))
    const message = `${limit}, so not all is proposed yet.`
    throw failure('QUOTA_EXCEEDED', message, undefined, { waiting })
  }
  if (fitting === 0) stop([])
  if (fitting < left.length)
    output.warn(`${limit}, so this run proposes ${fitting} of ${left.length} changes.`)

  // A value that is written meanwhile must make the change stale, and not be undone by it.
  const base = onBaseOf(plan.entries, null, client)
  const isLate = (part: SeriesPart): boolean => left.indexOf(part) >= fitting
  const compose: ComposePart<SeriesPart> = async (part, _place, proposed) => {
    if (isLate(part)) stop(proposed)
    const earlier = [...settled.map(({ id }) => id), ...proposed]
    if (!isRewrite(part))
      return composeChange(client, afterRewrites(part, earlier), await ratingAuthor(session))
    const rewrite = requestOfRewrite(ordered, request, part, { earlier, count: parts.length })
    return { ...(await composeRewrite(session, base, rewrite)), isRewrite: true }
  }
  const waits = (part: SeriesPart): boolean => isLate(part) || !isRewrite(part) || part.losesNames
  return [...openIds.map(awaitedChange), ...(await proposeEach(session, left, compose, waits))]
}

const awaitedChange = (changeId: Hex16): Awaited => ({ changeId, of: 'change' })

function reportOpenAlready(session: Session, ids: readonly Hex16[]): readonly Awaited[] {
  const changes = ids.map((changeId) => ({ changeId }))
  session.output.result({ ...changes[0], unchanged: true, changes }, () => [
    'All is proposed already. Nothing was signed.',
  ])
  session.output.note(approveAllLine(session, ids))
  return ids.map(awaitedChange)
}

/** The nodes may also refuse before our own count is reached, as when the whole cluster has too many open changes. */
function sayHowToGoOn(thrown: unknown): never {
  const isFull =
    thrown instanceof CountersignError &&
    thrown.code === 'QUOTA_EXCEEDED' &&
    thrown.details['quota'] !== 'perDay'
  if (!isFull) throw thrown
  throw withAdvice(thrown, `${quotaNext} Then run this command again: it proposes what is left.`)
}
