/**
 * Searches changes by words, people, ids and dates. Each call does a bounded amount of work and returns where it
 * stopped, so a long history neither blocks a node nor hides an old change.
 */
import {
  isAtOrBelow,
  openStates,
  type ChangeState,
  type Hex16,
  type Id,
} from '../../../core/approval/index.js'
import type { Ms, Path } from '../../../core/approval/index.js'
import type { ReadContext } from '../../../core/state-machine/apply-context.js'
import {
  mayTouch,
  type IndexedChange,
  type ListOrder,
  type ListPosition,
} from '../../../core/state-machine/state/change-list.js'
import type { ChangeRow } from '../../../core/state-machine/state/records.js'
import { milestonesOf } from './change-view.js'
import type { ChangeSummary, Restricted } from '../views.js'

export interface ChangeSearch extends Restricted {
  /** Newest first, by opening (the default) or by decision. `decided` leaves out open changes. */
  readonly order?: 'opened' | 'decided'
  /**
   * Every word must match: part of the title, a path or an author's id, a prefix of the change id, the id of a person
   * who signed a message about the change, or `emergency` for such a change. Case and accents are ignored.
   */
  readonly words?: readonly string[]
  /**
   * Returns the line of difference that this reader sees in the row of a change. A word may match that too, in the
   * changes of the last {@link differencesSearchedDays} days, or in all that `during` leaves.
   */
  readonly differenceOf?: (change: DifferenceKey) => string
  /** Matches if the change was opened, activated or closed in [from, to), or if `text` is part of its title. */
  readonly during?: { readonly from: Ms; readonly to: Ms; readonly text?: string }
  readonly states?: readonly ChangeState[]
  readonly prefix?: Path
  readonly author?: Id
  readonly limit: number
  /** The `next` of the previous call. */
  readonly behind?: ListPosition
}

export type DifferenceKey = Pick<ChangeSummary, 'changeId' | 'contentDigest' | 'activatedIndex'>

export interface FoundChanges {
  /** A short or empty page does not mean the end; only `next` does. */
  readonly changeIds: readonly Hex16[]
  /** Null once every change has been searched. */
  readonly next: ListPosition | null
  /** The number of changes between `behind` and `next`. */
  readonly searched: number
}

/** The limits of one call. A list entry takes microseconds; a row needs a disk read. */
const linesMax = 250
const rowsMax = 4
const idDigitsMin = 4
/** A difference needs several disk reads, which would make the search for an old title slow. */
const differencesSearchedDays = 30
const dayMs = 86_400_000
const emergencyWord = 'emergency'

export function searchChanges(context: ReadContext, query: ChangeSearch): FoundChanges {
  const { changeList } = context.state
  const { limit, behind, access } = query
  const filter = filterOf(context, query)
  // The difference of one large change is as much work as a call may do.
  const rowsAtMost = query.differenceOf !== undefined && filter.words.length > 0 ? 1 : rowsMax
  const changeIds: Hex16[] = []
  let searched = 0
  let rowsMissed = 0
  let next = behind ?? null
  for (const [place, line] of changeList.inOrder(listFor(query), behind)) {
    if (searched >= linesMax || rowsMissed + changeIds.length >= rowsAtMost)
      return { changeIds, next, searched }
    // Access is checked first, so that where a call stops reveals nothing about a restricted change.
    const isRead =
      access === undefined
        ? mayFit(line, filter)
        : line.paths === null || (line.paths.every(access.sees) && mayFit(line, filter))
    if (isRead) {
      const isSeen = access === undefined || access.seesChange(line.changeId)
      if (!isSeen || !mayFit(line, filter) || !fits(context, line.changeId, filter)) rowsMissed++
      else if (changeIds.length >= limit) return { changeIds, next, searched }
      else changeIds.push(line.changeId)
    }
    searched++
    next = place
  }
  return { changeIds, next: null, searched }
}

/** Returns the shortest list that has every change in these states. */
function listFor({ order = 'opened', states }: ChangeSearch): ListOrder {
  const isOnly = (some: readonly ChangeState[]): boolean =>
    states?.every((state) => some.includes(state)) === true
  if (order === 'opened') return isOnly(openStates) ? 'moving' : order
  return isOnly(['ROLLED_BACK']) ? 'rolledBack' : order
}

interface Word {
  readonly text: string
  readonly isPerson: boolean
}

interface SearchFilter extends Pick<
  ChangeSearch,
  'states' | 'prefix' | 'author' | 'during' | 'differenceOf'
> {
  readonly words: readonly Word[]
  /** The differences of the changes that were opened since then are searched. */
  readonly differencesFrom: Ms
}

function filterOf({ state }: ReadContext, { words = [], ...rest }: ChangeSearch): SearchFilter {
  const wordOf = (text: string): Word => ({
    text,
    isPerson: state.governance.person(text) !== undefined,
  })
  const recently = rest.during === undefined ? state.logTime - differencesSearchedDays * dayMs : 0
  return {
    ...rest,
    words: words.map(folded).map(wordOf),
    differencesFrom: rest.differenceOf === undefined ? Infinity : recently,
  }
}

/** A prefilter on the list entry. It returns false only if the change does not match. */
function mayFit(
  line: IndexedChange,
  { states, prefix, author, during, words, differencesFrom }: SearchFilter,
): boolean {
  if (states?.includes(line.state) === false) return false
  if (author !== undefined && line.author !== author) return false
  if (prefix !== undefined && !mayTouch(line, prefix)) return false
  const isOutside =
    during !== undefined && (line.openedAt >= during.to || line.settledBy < during.from)
  if (isOutside && !names(line.title, during.text)) return false
  if (words.length === 0 || line.paths === null || line.openedAt >= differencesFrom) return true
  const has = finderIn({ ...line, paths: line.paths })
  return words.every(({ text, isPerson }) => isPerson || text === emergencyWord || has(text))
}

/** Checks on the row what {@link mayFit} could not decide. */
function fits(
  context: ReadContext,
  changeId: Hex16,
  { prefix, during, words, differenceOf, differencesFrom }: SearchFilter,
): boolean {
  if ((prefix ?? during ?? words[0]) === undefined) return true
  const change = context.state.changes.get(changeId)
  if (change === undefined) return false
  if (prefix !== undefined && !change.paths.some((path) => isAtOrBelow(path, prefix))) return false
  if (during !== undefined && !names(change.title, during.text)) {
    const { activatedAt, closedAt } = milestonesOf(context, change)
    const isWithin = (at?: Ms): boolean => at !== undefined && during.from <= at && at < during.to
    if (![change.openedAt, activatedAt, closedAt].some(isWithin)) return false
  }
  const has = finderIn(change)
  const hasSigned = (person: Id): boolean =>
    context.state.decisionIndex.lastSeq(changeId, person) !== undefined
  const isKind = (text: string): boolean => text === emergencyWord && change.kind === 'emergency'
  const missing = words.filter(
    ({ text, isPerson }) => !has(text) && !isKind(text) && !(isPerson && hasSigned(text)),
  )
  if (missing.length === 0) return true
  if (differenceOf === undefined || change.openedAt < differencesFrom) return false
  const { contentDigest } = change
  const activation = context.state.activationOf(change)
  const difference = folded(
    differenceOf({
      changeId,
      contentDigest,
      ...(activation && { activatedIndex: activation.index }),
    }),
  )
  return missing.every(({ text }) => difference.includes(text))
}

function finderIn({
  changeId,
  title,
  paths,
  authorSet,
}: Pick<ChangeRow, 'changeId' | 'title' | 'paths' | 'authorSet'>): (word: string) => boolean {
  const text = folded(`${title} ${paths.join(' ')} ${authorSet.join(' ')}`)
  return (word) => text.includes(word) || (word.length >= idDigitsMin && changeId.startsWith(word))
}

const names = (title: string, text: string | undefined): boolean =>
  text !== undefined && folded(title).includes(folded(text))

/** Folds case and accents, so that `zurich` finds `Zürich`. */
function folded(text: string): string {
  const plain = /^[ -~]*$/.test(text)
    ? text
    : text.normalize('NFKD').replace(/[\u0300-\u036f]/g, '')
  return plain.toLowerCase()
}
