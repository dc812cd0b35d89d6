/** `--promote`: takes the values of a change from the environment that a rule's `promote` names. */
import type { Ms } from '../../core/approval/index.js'
import { usage } from '../../base/failures.js'
import { groupedBy } from '../../base/grouped-by.js'
import { maxOf } from '../../base/lists.js'
import { lengthText } from '../../base/time-text.js'
import {
  checkPromotion,
  findOmissions,
  isTakenByName,
  keptTexts,
  planPromotion,
  withPromotion,
  type PromotionCandidate,
  type ChangeRequest,
  type WhyKept,
} from '../../client/changes/index.js'
import { table } from '../columns.js'
import { namesOf } from '../present/diff.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'
import { warnOfUnreadable } from '../values/unreadable.js'
import { confirmLeftOut } from './leave-out.js'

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
  const client = await session.client()
  const own = new Set(request.ops.map(({ path }) => path))
  const plan = await planPromotion(client, clusterId, { promote, leaveOut, own })
  const { found, wanted, taken, kept } = plan
  for (const [why, some] of kept)
    output.note(`${keptTexts[why]}${optionFor(why)}: ${namesOf(some.map(({ path }) => path))}`)
  const others = found.flatMap((one) => one.others)
  if (others.length > 0) output.note(`under no rule with promote, so left out: ${namesOf(others)}`)
  await checkPromotion(client, plan)
  for (const prefix of promote.filter((place) => place.endsWith('/')))
    await warnOfUnreadable(session, prefix)
  const { changeIds, unconfirmed } = await findOmissions(client, plan)
  await confirmLeftOut(session, unconfirmed)
  const hasToStand = wanted.some(({ requiredMs }) => requiredMs > 0)
  if (!output.json && (hasToStand || output.detail === 'whole'))
    output.note(await sourceLines(session, taken, wanted))
  return withPromotion(client, clusterId, request, { ...plan, changeIds })
}

const overruling: Partial<Record<WhyKept, string>> = {
  'only-target': '--delete',
  sealed: '--seal',
  temporary: '--set',
}

function optionFor(why: WhyKept): string {
  const option = isTakenByName(why) ? '--promote PATH' : overruling[why]
  return option === undefined ? '' : ` (use ${option})`
}

const rowsMax = 20

/** How much of a value's age counts is for the nodes to say, once the change is proposed. */
async function sourceLines(
  session: Session,
  taken: readonly PromotionCandidate[],
  all: readonly PromotionCandidate[],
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
