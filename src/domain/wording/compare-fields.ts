/**
 * Compares two objects field by field. It walks the fields of the values, not those of the wording, so a changed field
 * is reported even if nobody has worded it.
 */
import { canonicalText, type Json } from '../../core/signing/index.js'
import { nameText } from '../../core/approval/plan-text.js'
import { clause, listed, withValues, type Clause, type Weakening } from './sentence.js'

/** The objects that hold a field. One is undefined if the object is new or deleted. */
export interface Sides<Whole> {
  readonly before: Whole | undefined
  readonly after: Whole | undefined
}

/** Words a field whose two values differ. No clause means that both have the same meaning. */
export type FieldWording<Value, Whole = unknown> = (
  before: Value | undefined,
  after: Value | undefined,
  sides: Sides<Whole>,
) => readonly Clause[]

export type Wording<Whole> = {
  readonly [Name in keyof Whole]?: FieldWording<Exclude<Whole[Name], undefined>, Whole>
}

export function isSame(one: unknown, other: unknown): boolean {
  if (typeof one !== 'object' || typeof other !== 'object') return one === other
  return one === other || canonicalText(one as Json) === canonicalText(other as Json)
}

/** Lists the fields of both sides, those of the wording first and in its order. */
export function fieldsIn<Whole extends object>(
  wording: Wording<Whole>,
  { before, after }: Sides<Whole>,
): readonly (keyof Whole & string)[] {
  const present = new Set([...Object.keys(before ?? {}), ...Object.keys(after ?? {})])
  const known = Object.keys(wording).filter((name) => present.has(name))
  return [...new Set([...known, ...present])] as (keyof Whole & string)[]
}

export function compareFields<Whole extends object>(
  wording: Wording<Whole>,
  before: Whole | undefined,
  after: Whole | undefined,
): readonly Clause[] {
  const sides = { before, after }
  return fieldsIn(wording, sides).flatMap((name) => compareField(wording, name, sides))
}

export function compareField<Whole extends object>(
  wording: Wording<Whole>,
  name: keyof Whole & string,
  sides: Sides<Whole>,
  label = nameText(name),
): readonly Clause[] {
  const before = sides.before?.[name]
  const after = sides.after?.[name]
  if (isSame(before, after)) return []
  const words = Object.hasOwn(wording, name) ? wording[name] : undefined
  if (words === undefined) {
    const text = `${label} changes, with an effect that this version does not know`
    return [withValues(clause(text, 'unknown'), before, after)]
  }
  const clauses = (words as FieldWording<unknown, Whole>)(before, after, sides)
  if (clauses.length > 0 || sides.before === undefined || sides.after === undefined) return clauses
  const text = `${label} is written differently, with the same meaning`
  return [withValues(clause(text), before, after)]
}

/** For a field that the subject of the sentence states, such as a document's name. */
export const inSubject = (): readonly Clause[] => []

export function nested<Value extends object>(wording: Wording<Value>): FieldWording<Value> {
  return (before, after) => compareFields(wording, before, after)
}

/** For a field whose value is shown as it is, under the sentence. */
export function quoted(noun: string, weakens: Weakening | false = false): FieldWording<unknown> {
  return (before, after) => {
    if (before === undefined) return [withValues(clause(`${noun} is`), before, after)]
    const verb = after === undefined ? 'is removed' : 'changes'
    return [withValues(clause(`${noun} ${verb}`, weakens), before, after)]
  }
}

/** For a list of names in any order. Each function gets the names as one text, such as `bob and carol`. */
export function names(
  added: (text: string, items: readonly string[]) => Clause,
  removed: (text: string, items: readonly string[]) => Clause,
): FieldWording<readonly string[]> {
  return (before = [], after = []) => {
    const lost = without(before, after)
    const gained = without(after, before)
    return [
      ...(lost.length === 0 ? [] : [removed(listed(lost), lost)]),
      ...(gained.length === 0 ? [] : [added(listed(gained), gained)]),
    ]
  }
}

export function without<Item>(items: readonly Item[], others: readonly Item[]): readonly Item[] {
  const known = new Set(others)
  return items.filter((item) => !known.has(item))
}

/** For a list in any order whose items have an identity. `words` is called for each item that differs. */
export function items<Item>(
  keyOf: (item: Item) => string,
  words: (key: string, before: Item | undefined, after: Item | undefined) => readonly Clause[],
): FieldWording<readonly Item[]> {
  return (before = [], after = []) => {
    const byKey = (list: readonly Item[]) => new Map(list.map((item) => [keyOf(item), item]))
    const old = byKey(before)
    const now = byKey(after)
    return [...new Set([...old.keys(), ...now.keys()])].flatMap((key) =>
      isSame(old.get(key), now.get(key)) ? [] : words(key, old.get(key), now.get(key)),
    )
  }
}
