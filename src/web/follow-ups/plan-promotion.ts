/** Plans a promotion from what its author has ticked, with the code of `propose --promote`. */
import type { Path } from '../../core/approval/index.js'
import { groupedBy } from '../../base/grouped-by.js'
import {
  checkPromotion,
  findOmissions,
  planPromotion,
  readReadership,
  withPromotion,
  type PromotionCandidate,
  type ChangeRequest,
  type LeftOutWrite,
  type WhyKept,
} from '../../client/changes/index.js'
import { secretTypeOf } from '../../tasks/file-sync/index.js'
import { nodeClient } from '../node-client.js'
import { editAt } from '../values/edit-at.js'
import type { ValueEdit } from '../values/edits.js'

export interface PromotionRow {
  readonly candidate: PromotionCandidate
  /** Absent if it is copied unless the author says otherwise. */
  readonly why?: WhyKept
}

export interface PromotionOffer {
  readonly rows: readonly PromotionRow[]
  /** The paths that no rule promotes. */
  readonly others: readonly Path[]
  /** True if the rows have different readers, and so cannot all be in one change. */
  readonly hasSeveralReaders: boolean
  readonly ticked: ReadonlySet<Path>
}

/** Returns what can be promoted from a change or a prefix. Those for the first set of readers are ticked, unless in doubt. */
export async function readOffer(from: string, clusterId: string): Promise<PromotionOffer> {
  const choice = { promote: [from], leaveOut: [], own: new Set<Path>() }
  const { taken, kept, found } = await planPromotion(nodeClient, clusterId, choice)
  const readership = await readReadership(nodeClient)
  const groups = [...groupedBy(taken, ({ path }) => readership.of(path).key).values()]
  const others = [...kept].flatMap(([why, some]) => some.map((candidate) => ({ candidate, why })))
  return {
    rows: [...taken.map((candidate) => ({ candidate })), ...others],
    others: found.flatMap((one) => one.others),
    hasSeveralReaders: groups.length > 1,
    ticked: new Set(groups[0]?.flatMap(({ path, doubt }) => (doubt === undefined ? path : []))),
  }
}

export interface Chosen {
  readonly request: ChangeRequest
  /** The secrets that the author enters for the target. */
  readonly secrets: readonly ValueEdit[]
  readonly unconfirmed: readonly LeftOutWrite[]
}

export async function choose(
  from: string,
  clusterId: string,
  { rows, hasSeveralReaders, ticked }: PromotionOffer,
): Promise<Chosen> {
  const pathsOf = (isWanted: (row: PromotionRow, isTicked: boolean) => boolean): readonly Path[] =>
    rows
      .filter((row) => isWanted(row, ticked.has(row.candidate.path)))
      .map(({ candidate }) => candidate.path)
  const secrets = pathsOf(({ why }, isTicked) => isTicked && why === 'sealed')
  // A named path is copied whatever the doubts about it, which its row has shown.
  const named = pathsOf(
    ({ why, candidate }, isTicked) =>
      isTicked && why !== 'sealed' && (why !== undefined || candidate.doubt === 'diverged'),
  )
  const plan = await planPromotion(nodeClient, clusterId, {
    promote: [from, ...named],
    leaveOut: pathsOf(({ why }, isTicked) => !isTicked && why === undefined),
    own: new Set(secrets),
  })
  await checkPromotion(nodeClient, plan)
  const { changeIds, unconfirmed } = await findOmissions(nodeClient, plan)
  const empty = { ops: [], asserts: [], dependsOn: [] }
  const request = await withPromotion(nodeClient, clusterId, empty, { ...plan, changeIds })
  // The title of a restricted change must not go to other readers.
  const title = (hasSeveralReaders ? undefined : request.title) ?? request.promoted?.title ?? ''
  return {
    request: { ...request, title, ...(hasSeveralReaders && { isOneOfSeveral: true }) },
    secrets: await Promise.all(
      rows.filter(({ candidate }) => secrets.includes(candidate.path)).map(secretOf),
    ),
    unconfirmed,
  }
}

/** A secret that is new in the target has the type of its source, which the program there expects too. */
async function secretOf({ candidate: { path, before, after } }: PromotionRow): Promise<ValueEdit> {
  return { ...(await editAt(path)), form: 'secret', type: secretTypeOf(before ?? after) }
}
