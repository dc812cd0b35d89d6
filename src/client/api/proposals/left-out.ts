/** Finds what a promotion leaves out, by reading the changes that it promotes (docs/guides/rollouts.md#promote-a-change). */
import {
  deploymentsPrefix,
  isOpen,
  isWithin,
  usualPromotionOf,
  type Hex16,
  type Path,
  type Rule,
} from '../../../core/approval/index.js'
import { ignoring } from '../../../base/failures.js'
import { groupedBy } from '../../../base/grouped-by.js'
import { mapInGroups } from '../../../base/map-in-groups.js'
import { shortId } from '../../../base/short-id.js'
import { partMark, promotedIn, readPartTitle } from '../../../base/stored-marks.js'
import { firstFew } from '../../../base/wording.js'
import type { ChangeSummary, ChangeView } from '../../../domain/queries/index.js'
import { entriesAt } from '../current-entries.js'
import type { ChangesQuery, CountersignClient, ReadOptions } from '../types.js'
import { readPolicies } from './policies.js'
import { accountFor, type Omission, type PromotionSides } from './promoted-write.js'

type RulePromotion = NonNullable<Rule['promote']>
type Listed = Pick<ChangeSummary, 'changeId' | 'title' | 'author'>

interface Source extends Pick<CountersignClient, 'get' | 'list' | 'history' | 'getChange'> {
  listChanges(query: ChangesQuery): Promise<{ readonly value: readonly Listed[] }>
}

export interface LeftOutWrite {
  /** The promoted change. The write is in it, or in another part that was split from it. */
  readonly changeId: Hex16
  /** Both are absent if a whole change cannot be read. */
  readonly source?: Path
  readonly path?: Path | undefined
  readonly why: Omission | 'unseen'
}

interface Question {
  readonly changeIds: readonly Hex16[]
  /** The paths that the promotion writes. */
  readonly written: readonly Path[]
  /** Spares the reads for writes that are of no interest. */
  readonly isAsked: (write: Omit<LeftOutWrite, 'why'>) => boolean
  /** True if the ids are from a reason. */
  readonly isQuoted?: boolean
  readonly read?: ReadOptions
}

export async function findLeftOut(
  client: Source,
  { changeIds, written, isAsked, isQuoted = false, read = {} }: Question,
): Promise<readonly LeftOutWrite[]> {
  const governed = await readPolicies({ list: (prefix) => client.list(prefix, read) })
  const stated = governed.policies().flatMap(({ document }) => document.rules)
  const rules = stated.concat(usualPromotionOf(stated) ?? [])
  const promotions = rules.flatMap(({ promote }) => promote ?? [])
  const meant = promotions.filter(({ to }) => written.some((path) => path.startsWith(to)))
  const origins = meant.map(({ from }) => from)
  const writes = new Set(written)
  const reader = new SourceReader(client, read)
  const found: LeftOutWrite[] = []
  const seen = new Set(changeIds)
  for (const changeId of new Set(changeIds)) {
    const parts = await reader.partsOf(changeId)
    // In a chain of environments, the reason also quotes the promotions before this one.
    if (isQuoted && parts[0]?.paths.every((path) => !isWithin(origins, path))) continue
    if (parts.includes(undefined) && isAsked({ changeId })) found.push({ changeId, why: 'unseen' })
    for (const part of parts) {
      if (part === undefined || (part.changeId !== changeId && seen.has(part.changeId))) continue
      seen.add(part.changeId)
      // A rollback or an end writes under the id of the change that it undoes, whose own writes are gone.
      if (part.state === 'ROLLED_BACK' || part.end?.state === 'ended') continue
      const all = part.paths.flatMap((source) =>
        targetsOf(source, meant, promotions).map((path) => ({ changeId, source, path })),
      )
      const accounted = await mapInGroups(all, async (write) => {
        const { source, path } = write
        const isWritten = path !== undefined && writes.has(path)
        if (!isWritten && !isAsked(write)) return []
        const sides =
          isWritten || path === undefined ? undefined : await reader.sidesOf(part, source, path)
        const why = accountFor({ path, isWritten, sides: sides ?? 'unreadable' }, rules)
        return why === 'written' || why === 'there' ? [] : [{ ...write, why }]
      })
      for (const one of accounted.flat()) found.push(one)
    }
  }
  return found
}

/** Rules may promote to several environments. Those that the promotion writes are meant. */
function targetsOf(
  source: Path,
  meant: readonly RulePromotion[],
  all: readonly RulePromotion[],
): readonly (Path | undefined)[] {
  const by = (some: typeof all): readonly Path[] =>
    some.flatMap(({ from, to }) => (source.startsWith(from) ? to + source.slice(from.length) : []))
  const isInTarget = meant.some(({ to }) => source.startsWith(to))
  const paths = by(by(meant).length > 0 || isInTarget ? meant : all)
  return paths.length > 0 || isInTarget ? [...new Set(paths)] : [undefined]
}

const unlessHidden = <T>(reading: Promise<T>): Promise<T | undefined> =>
  reading
    .catch(ignoring('TOKEN_NEEDED'))
    .catch(ignoring('NOT_A_READER'))
    .catch(ignoring('UNKNOWN_CHANGE'))
    .catch(ignoring('TOO_LARGE'))

class SourceReader {
  readonly #client: Source
  readonly #read: ReadOptions
  readonly #changes = new Map<Hex16, Promise<ChangeView | undefined>>()

  constructor(client: Source, read: ReadOptions) {
    this.#client = client
    this.#read = read
  }

  /** An import that is split by size or by readers links its changes only by their titles. A part that is not found is undefined. */
  async partsOf(changeId: Hex16): Promise<readonly (ChangeView | undefined)[]> {
    const change = await this.#change(changeId)
    const own = readPartTitle(change?.title ?? '')
    if (change === undefined || own === undefined) return [change]
    const { author } = change
    const { value: newestFirst } = await this.#client.listChanges({ author, ...this.#read })
    const at = newestFirst.findIndex((one) => one.changeId === changeId)
    const parts: (ChangeView | undefined)[] = [change]
    for (let number = 1; number <= own.count; number++) {
      if (number === own.number) continue
      const near = number < own.number ? newestFirst.slice(at) : newestFirst.slice(0, at).reverse()
      const title = own.whole + partMark(number, own.count)
      const part = near.find((one) => one.author === author && one.title === title)
      parts.push(part && at >= 0 ? await this.#change(part.changeId) : undefined)
    }
    return parts
  }

  async sidesOf(
    { state, activation }: ChangeView,
    from: Path,
    to: Path,
  ): Promise<PromotionSides | 'not-active' | undefined> {
    if (state !== 'ACTIVE' || activation === undefined) return 'not-active'
    const entries = await unlessHidden(entriesAt(this.#client, [from, to], this.#read))
    if (entries === undefined) return undefined
    const source = entries.get(from)
    const target = entries.get(to)
    const page = { limit: 1, before: activation.index + 1, ...this.#read }
    const write =
      source?.modRevision === activation.index
        ? source
        : (await this.#client.history(from, page)).value[0]
    const writer = target?.changeId ? await this.#change(target.changeId) : undefined
    const wrote = write?.content.kind === 'deleted' ? undefined : write?.content
    return { wrote, source, target, isTemporary: writer?.end?.state === 'running' }
  }

  #change(changeId: Hex16): Promise<ChangeView | undefined> {
    const reading =
      this.#changes.get(changeId) ??
      unlessHidden(this.#client.getChange(changeId, this.#read)).then((read) => read?.value)
    this.#changes.set(changeId, reading)
    return reading
  }
}

const omissionTexts: Readonly<Record<LeftOutWrite['why'], string>> = {
  secret: 'secrets',
  deletion: 'deletions',
  value: 'values',
  ends: 'values that the target has only for a time',
  excepted: 'what the rule excepts',
  'no-rule': 'what no rule promotes',
  unreadable: 'what you may not read',
  'not-active': 'what is not active in the source',
  unseen: 'whatever is in a part that you cannot read or that was not found',
}

const namedMax = 20

/** Returns a sentence for each change. The paths are not escaped. */
export function leftOutTexts(leftOut: readonly LeftOutWrite[]): readonly string[] {
  return [...groupedBy(leftOut, ({ changeId }) => changeId)].map(([changeId, own]) => {
    const kinds = [...groupedBy(own, ({ why }) => why)].map(([why, some]) => {
      const paths = some.flatMap(({ path, source }) => path ?? source ?? [])
      return omissionTexts[why] + (paths.length === 0 ? '' : ` (${firstFew(paths, namedMax)})`)
    })
    return own.every(({ why }) => why === 'unseen')
      ? `This may promote only some of change ${shortId(changeId)}, of which you cannot see every part.`
      : `This promotes only some of change ${shortId(changeId)}. It leaves out ${kinds.join(', and ')}.`
  })
}

/** An author can name any changes, which must not keep a review loading. */
const changesReviewedMax = 40
const writesReviewedMax = 200

/** The nodes name the sources where a rule demands a promotion. Elsewhere, only the reason says that a change is one. */
export async function warnOfLeftOut(
  client: Source,
  change: ChangeView,
  reason = '',
  read: ReadOptions = {},
): Promise<readonly string[]> {
  const { kind, paths: written, sources = [] } = change
  const isOfSettings = kind === 'config' && !written.every((at) => at.startsWith(deploymentsPrefix))
  const ids = new Set([...sources.map(({ changeId }) => changeId), ...promotedIn(reason)])
  if (!isOpen(change) || !isOfSettings || ids.size === 0) return []
  let count = 0
  const leftOut = await findLeftOut(client, {
    changeIds: [...ids].slice(0, changesReviewedMax),
    written,
    isAsked: () => ++count <= writesReviewedMax,
    isQuoted: true,
    read,
  })
  const more =
    'Its sources are too large to compare here, so it may leave out more: `countersign diff PREFIX`.'
  const isCut = count > writesReviewedMax || ids.size > changesReviewedMax
  return [...leftOutTexts(leftOut), ...(isCut ? [more] : [])]
}
