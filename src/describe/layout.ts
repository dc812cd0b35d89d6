/** Says what a change does to a layout. The sentences cover all of it, and its names are only in their values. */
import { compareCodeUnits, type Json } from '../signing/index.js'
import { emptyLayout, inOrder, parseLayout, type Layout } from '../approval/layouts/layout.js'
import { isSame, type Sides } from './compare-fields.js'
import { clause, withValues, type Sentence } from './sentence.js'

/** Returns undefined if nothing changes, or if a side is not a layout. */
export function describeLayout({ before, after }: Sides<Json>): readonly Sentence[] | undefined {
  const [was, is] = [before, after].map((side) =>
    side === undefined ? emptyLayout : parseLayout(side),
  )
  if (was === undefined || is === undefined) return undefined
  const places = [...new Set([...was.order.keys(), ...is.order.keys()])].sort(compareCodeUnits)
  const said = [
    ...places.flatMap((place) => orderSentences(place, was, is)),
    ...markSentences(was.bare, is.bare, 'without quotes', 'with quotes', 'strings'),
    ...markSentences(was.float, is.float, 'as floats, like 1.0', 'as integers', 'whole numbers'),
    ...markSentences(was.bareNames, is.bareNames, 'without quotes', 'with quotes', 'names'),
    ...quoteSentences(was.quotes, is.quotes),
  ]
  return said.length === 0 ? undefined : said
}

function orderSentences(place: string, was: Layout, is: Layout): readonly Sentence[] {
  const [before, after] = [was.order.get(place), is.order.get(place)]
  if (isSame(before, after)) return []
  const at = (names: readonly string[] | undefined): Json | undefined =>
    names && { [place === '' ? 'top level' : place]: names }
  return [withValues(clause(orderText(before, after)), at(before), at(after))]
}

function orderText(before?: readonly string[], after?: readonly string[]): string {
  if (before === undefined) return 'Readers get these names in this order, not sorted:'
  if (after === undefined) return 'Readers get these names sorted, no longer in this order:'
  const stays = new Set(after)
  const common = before.filter((name) => stays.has(name))
  return isSame(common, inOrder(common, after))
    ? 'Names come or go, and the others keep their order:'
    : 'The order of these names changes:'
}

function quoteSentences(before: Layout['quotes'], after: Layout['quotes']): readonly Sentence[] {
  const changed = [...after].filter(([place, quote]) => before.get(place) !== quote)
  const removed = [...before.keys()].filter((place) => !after.has(place))
  const say = (how: string): Sentence => clause(`INI files get the strings at these places ${how}:`)
  return [
    ...(changed.length === 0
      ? []
      : [withValues(say('in these quotes'), undefined, Object.fromEntries(changed))]),
    ...(removed.length === 0 ? [] : [withValues(say('without quotes'), undefined, removed)]),
  ]
}

function markSentences(
  before: ReadonlySet<string>,
  after: ReadonlySet<string>,
  marked: string,
  unmarked: string,
  what: string,
): readonly Sentence[] {
  const added = [...after].filter((place) => !before.has(place))
  const removed = [...before].filter((place) => !after.has(place))
  const say = (how: string): Sentence => clause(`Files get the ${what} at these places ${how}:`)
  return [
    ...(added.length === 0 ? [] : [withValues(say(marked), undefined, added)]),
    ...(removed.length === 0 ? [] : [withValues(say(unmarked), undefined, removed)]),
  ]
}
