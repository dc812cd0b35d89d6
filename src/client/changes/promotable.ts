/** Finds what there is to promote from a change, a prefix or a path (docs/guides/rollouts.md#promote-a-change). */
import { promotionsFrom, type Path, type Promotion } from '../../core/approval/index.js'
import { badInput } from '../../base/failures.js'
import { shortId } from '../../base/short-id.js'
import type { EntryView, HistoryView } from '../../domain/queries/index.js'
import { readCurrent, readLevel, type OpenedRevision } from '../api/index.js'
import { readPolicies, type ClusterReads } from '../api/internal.js'
import { isSameWritten } from '../../domain/differences/index.js'
import { openChange } from '../../domain/review/index.js'
import { shownState } from '../../domain/changes/index.js'
import { compareEnvironments, environmentsOf, withUsualPromotion } from './environments.js'
import { findChangeId } from './read-change.js'
import { mapInGroups } from '../../base/map-in-groups.js'
import { readTemporaryValues } from './temporary-values.js'

type Content = EntryView['content'] | undefined

export interface PromotionCandidate extends Promotion {
  /** The content of the target, and what it would become. */
  readonly before: Content
  readonly after: Content
  /** The change that wrote the source. */
  readonly writer: Pick<EntryView, 'changeId' | 'modRevision'> | undefined
  /**
   * `replaced`: the source no longer has what the change wrote. `unaltered`: the two sides differ, but not by an edit
   * of the source. `only-target`: the source has no value, and no change was named that deleted it.
   * `diverged`: the value has several parts, and the target's differed before the change.
   * `temporary`: the source's value will end. `chosen`: one side was set by a use, or the target by a temporary change.
   * `own-value`: the target has its own secret, or got another value after the source was edited.
   */
  readonly doubt:
    | 'replaced'
    | 'unaltered'
    | 'only-target'
    | 'diverged'
    | 'temporary'
    | 'chosen'
    | 'own-value'
    | undefined
}

export interface Promotable {
  /** A path appears once for each rule that promotes it. */
  readonly candidates: readonly PromotionCandidate[]
  /** The paths that no rule promotes. */
  readonly others: readonly Path[]
  readonly change?: OpenedRevision
}

type Governed = Parameters<typeof promotionsFrom>[0] & Awaited<ReturnType<typeof readPolicies>>

export async function findPromotable(
  client: ClusterReads,
  clusterId: string,
  given: string,
): Promise<Promotable> {
  const found = await findCandidates(client, clusterId, given)
  const paths = new Set(found.candidates.flatMap(({ path, source }) => [path, source]))
  const temporary = await readTemporaryValues(client, (path) => paths.has(path))
  const isChosen = async (path: Path): Promise<boolean> => {
    const [last] = await pastWrites(client, path, { limit: writesComparedMax })
    if (last?.standing === undefined || last.author === '') return false
    // The use of a form has an approver, and is a deployment like any other.
    return last.approvers.length === 0
  }
  const candidates = await mapInGroups(
    found.candidates,
    async (one): Promise<PromotionCandidate> => {
      const { path, source, doubt, before, after } = one
      if (found.change ? found.change.body.lasts !== undefined : temporary.has(source))
        return { ...one, doubt: 'temporary' }
      if (doubt !== undefined || [path, source].includes(given) || isSameWritten(before, after))
        return one
      const isKept =
        temporary.has(path) ||
        (before !== undefined && (await isChosen(path))) ||
        (!found.change && (await isChosen(source)))
      return isKept ? { ...one, doubt: 'chosen' } : one
    },
  )
  return { ...found, candidates }
}

/** Returns the prefixes to which rules promote some of these paths. */
export async function findPromotionTargets(
  client: ClusterReads,
  paths: readonly Path[],
): Promise<readonly string[]> {
  const promotions = promotionsFrom(await readPromotionRules(client), paths)
  return [...new Set(promotions.map(({ promote }) => promote.to))]
}

async function readPromotionRules(client: ClusterReads): Promise<Governed> {
  return {
    ...withUsualPromotion(await readPolicies(client)),
    featureLevel: await readLevel(client),
  }
}

async function findCandidates(
  client: ClusterReads,
  clusterId: string,
  given: string,
): Promise<Promotable> {
  const governed = await readPromotionRules(client)
  if (given.includes('/')) return fromPlace(client, governed, given)
  const changeId = await findChangeId(client, given)
  const { value: view } = await client.getChange(changeId)
  const { opened: change } = openChange(view, { changeId, clusterId })
  if (view.state !== 'ACTIVE' || view.activation === undefined) {
    throw badInput(
      `Change ${shortId(changeId)} is ${shownState(view)}. Only an active change can be promoted.`,
      `See \`countersign show ${shortId(changeId)}\`.`,
    )
  }
  const promotions = promotionsFrom(governed, view.paths)
  const paths = new Set(promotions.flatMap(({ path, source }) => [path, source]))
  const { entries } = await readCurrent(client, [...paths])
  const { index } = view.activation
  const candidates = await mapInGroups(
    promotions,
    async (promotion): Promise<PromotionCandidate> => {
      const { path, source } = promotion
      const [after, earlier] = await pastContents(client, source, {
        limit: 2,
        before: index + 1,
      })
      const isCurrent = isSameWritten(after, entries.get(source)?.content)
      const doubt = isSameWritten(after, earlier) ? 'unaltered' : isCurrent ? undefined : 'replaced'
      const before = entries.get(path)?.content
      const isDiverged =
        doubt === undefined &&
        after !== undefined &&
        hasParts(before) &&
        !(await lagsBehind(client, source, before))
      const writer = { changeId, modRevision: index }
      return { ...promotion, before, after, writer, doubt: isDiverged ? 'diverged' : doubt }
    },
  )
  return { candidates, others: view.paths.filter((path) => !paths.has(path)), change }
}

/** Two environments that had no value in common during this many writes are taken to differ on purpose. */
const writesComparedMax = 20

async function lagsBehind(client: ClusterReads, source: Path, target: Content): Promise<boolean> {
  const past = await pastContents(client, source, { limit: writesComparedMax })
  return past.some((one) => isSameWritten(one, target))
}

/** A copy of a list, a mapping or a text of several lines also carries the parts that a change left alone. */
function hasParts(content: Content): boolean {
  if (content === undefined || content.kind === 'sealed') return false
  const { value } = content
  return typeof value === 'string'
    ? value.includes('\n')
    : typeof value === 'object' && value !== null
}

async function fromPlace(
  client: ClusterReads,
  governed: Governed,
  place: string,
): Promise<Promotable> {
  const { from, to } = environmentsOf(governed, place)
  const { differences, sealed, sources } = await compareEnvironments(client, { from, to })
  const targets = new Map(differences.map((one) => [one.path, one]))
  const paths = [...targets.keys(), ...sealed]
  const latest = [...sources.values()].reduce((most, one) => Math.max(most, one.modRevision), 0)
  const doubtAt = async (path: Path): Promise<PromotionCandidate['doubt']> => {
    const source = sources.get(path)
    const { before, modRevision = 0 } = targets.get(path) ?? {}
    if (source === undefined) return 'only-target'
    if (path === to) return undefined
    // Two secrets are not among the differences.
    if (!targets.has(path)) return 'own-value'
    if (before === undefined) return undefined
    const writes = await pastWrites(client, source.path, { limit: writesComparedMax })
    const past = writes.map(contentOf)
    const writtenAt = writes[0]?.modRevision ?? 0
    // The target has an earlier value of the source, so it only lags behind.
    if (past.some((one) => isSameWritten(one, before))) return undefined
    const isEdit = past.length > 1 ? !isSameWritten(past[0], past[1]) : writtenAt === latest
    if (isEdit && writtenAt > modRevision) return undefined
    return isEdit && past.length > 1 ? 'own-value' : 'unaltered'
  }
  const candidates: PromotionCandidate[] = []
  for (const promotion of promotionsFrom(
    governed,
    paths.map((path) => from + path.slice(to.length)),
  )) {
    const { path } = promotion
    if (!path.startsWith(to)) continue
    const before = targets.get(path)?.before
    const after = sources.get(path)?.content
    candidates.push({
      ...promotion,
      before,
      after,
      writer: sources.get(path),
      doubt: await doubtAt(path),
    })
  }
  const covered = new Set(candidates.map(({ path }) => path))
  return { candidates, others: paths.filter((path) => !covered.has(path)) }
}

/** Newest first. */
async function pastContents(
  client: ClusterReads,
  path: Path,
  page: { readonly limit: number; readonly before?: number },
): Promise<readonly Content[]> {
  return (await pastWrites(client, path, page)).map(contentOf)
}

const contentOf = ({ content }: HistoryView): Content =>
  content.kind === 'deleted' ? undefined : content

/** Begins with the write whose value an end has brought back, because a temporary change and its end are no edit. */
async function pastWrites(
  client: ClusterReads,
  path: Path,
  page: Parameters<typeof pastContents>[2],
): Promise<readonly HistoryView[]> {
  const { value: writes } = await client.history(path, page)
  const [last] = writes
  if (last?.isEnd !== true) return writes
  const origin = writes.findIndex(
    (one) => !one.isEnd && isSameWritten(contentOf(one), contentOf(last)),
  )
  return origin < 0 ? [] : writes.slice(origin)
}
