/** Divides all values that an attribute can have into kinds, so that no condition tells two of one kind apart. */
import { groupedBy } from '../../base/grouped-by.js'
import type { Json } from '../../core/signing/index.js'
import { isExact, isOneOf, testOf, type Condition } from './conditions.js'
import { scales } from './scales.js'
import { comparable, User } from './user.js'

export interface UserKind {
  /** The conditions that hold for it. */
  readonly meets: ReadonlySet<Condition>
  /** All its values, if conditions list them. Otherwise it is empty. */
  readonly values: readonly Json[]
}

/** Counts work in tests of a condition, and returns false once it is too much. */
export type Spend = (steps: number) => boolean

/** The conditions whose tests a value passes, before `not` is applied. */
type Passed = ReadonlySet<Condition>

/**
 * No value is missed, but a kind may be empty. The first includes users without the attribute. Returns undefined if it
 * takes too long, or if a listed value is not plain: readers replace the mapping of a secret.
 */
export function kindsOf(
  attribute: string,
  conditions: readonly Condition[],
  spend: Spend,
): readonly UserKind[] | undefined {
  const listed = conditions.flatMap((one) => (isExact(one) ? one.values : []))
  if (listed.some((value) => typeof value === 'object' && value !== null)) return undefined
  const members = new Map(listed.map((value) => [comparable(value), value]))
  const unlisted = combinationsOf(
    conditions.filter((one) => !isExact(one)),
    spend,
  )
  if (unlisted === undefined || !spend((unlisted.length + members.size) * costOf(conditions)))
    return undefined
  const passedBy = passesOf(attribute, conditions)
  const kinds = new Map<string, UserKind & { readonly values: Json[] }>()
  const valuesLike = (passed: Passed): Json[] => {
    const key = conditions.map((one) => Number(passed.has(one))).join('')
    const kind = kinds.get(key) ?? {
      meets: new Set(conditions.filter((one) => passed.has(one) !== one.not)),
      values: [],
    }
    kinds.set(key, kind)
    return kind.values
  }
  for (const passed of unlisted) valuesLike(passed)
  for (const value of members.values()) valuesLike(passedBy(value)).push(value)
  return [...kinds.values()]
}

function passesOf(attribute: string, conditions: readonly Condition[]): (value: unknown) => Passed {
  const tests = conditions.map(testOf)
  return (value) => {
    const user = new User({ [attribute]: value })
    return new Set(conditions.filter((one, at) => tests[at]?.(user) !== one.not))
  }
}

/** Comparing two versions takes about as long as this many lookups. */
const stepsOfRange = 20

/** What it takes to test one value. */
function costOf(conditions: readonly Condition[]): number {
  const own = (one: Condition): number => {
    if ('bounds' in one) return stepsOfRange
    const { values } = one
    return isExact(one) ? 1 : values.reduce<number>((sum, part) => sum + sizeOf(part), 1)
  }
  return conditions.reduce((sum, one) => sum + own(one), 1)
}

const sizeOf = (part: Json): number => 1 + (typeof part === 'string' ? part.length / 16 : 0)

/**
 * Returns the ways in which a value can pass these tests. Within one family, a few examples show all of them. Families
 * are taken to be independent, unless one test follows from another.
 */
function combinationsOf(tests: readonly Condition[], spend: Spend): readonly Passed[] | undefined {
  const familyOf = (one: Condition): unknown =>
    one.test === 'contains' ? one : `${one.test} ${'values' in one && one.ignoreCase}`
  const examples = tests.reduce((sum, one) => sum + examplesOf(one).length, 0)
  if (!spend(2 * examples * costOf(tests))) return undefined
  const consequences = new Map(tests.map((one) => [one, consequencesOf(one, tests)]))
  const known = new Set<Condition>()
  const isPossible = (passed: Passed): boolean =>
    [...passed].every((one) =>
      consequences.get(one)?.every((other) => passed.has(other) || !known.has(other)),
    )
  let all: readonly Passed[] = [new Set()]
  for (const family of groupedBy(tests, familyOf).values()) {
    const found = [undefined, ...family.flatMap(examplesOf)].map(
      passesOf(family[0]?.attribute ?? '', family),
    )
    const ways = new Map(found.map((one) => [family.map((test) => one.has(test)).join(), one]))
    if (!spend(all.length * ways.size * costOf(tests))) return undefined
    for (const one of family) known.add(one)
    all = all
      .flatMap((earlier) => Array.from(ways.values(), (way) => new Set([...earlier, ...way])))
      .filter(isPossible)
  }
  return all
}

function examplesOf(condition: Condition): readonly unknown[] {
  if ('values' in condition) return condition.values
  const scale = scales[condition.test]
  return condition.bounds.flatMap(([, bound]) => [bound, ...scale.around(scale.read(bound))])
}

/** Returns the tests of texts that pass whenever this one does. */
function consequencesOf(test: Condition, all: readonly Condition[]): readonly Condition[] {
  if (!('values' in test)) return []
  const wider = all.filter(
    (other) =>
      'values' in other &&
      (other.ignoreCase || !test.ignoreCase) &&
      (other.test === test.test || other.test === 'contains' || test.test === 'is'),
  )
  const passed = test.values.map(passesOf(test.attribute, wider))
  return wider.filter((other) => passed.every((one) => one.has(other)))
}

/** Returns conditions that pick exactly the chosen kinds. All in one list must hold, and any list will do. */
export function conditionsFor(
  attribute: string,
  conditions: readonly Condition[],
  kinds: readonly UserKind[],
  chosen: ReadonlySet<UserKind>,
  spend: Spend,
): readonly (readonly Condition[])[] {
  const tests = conditions.filter((one) => !isExact(one))
  const lists: (readonly Condition[])[] = []
  const left = new Set(chosen)
  for (const kind of left) {
    if (kind.values.length > 0) continue
    if (!spend(kinds.length * (tests.length + 1) ** 2)) return []
    const passes = (one: Condition): boolean => kind.meets.has(one) !== one.not
    const likeIn = (some: readonly Condition[]): readonly UserKind[] =>
      kinds.filter((other) => some.every((one) => other.meets.has(one) === kind.meets.has(one)))
    const isEnough = (some: readonly Condition[]): boolean =>
      likeIn(some).every((other) => chosen.has(other) || other.values.length > 0)
    // "With" tells more than "without", so those are the last to go.
    const all = [...tests.filter(passes), ...tests.filter((one) => !passes(one))]
    const telling = all.reduceRight((kept, test) => {
      const others = kept.filter((one) => one !== test)
      return isEnough(others) ? others : kept
    }, all)
    const alike = likeIn(telling)
    const needed = telling.map((test): Condition => ({ ...test, not: !passes(test) }))
    const excepted = alike.flatMap((other) => (chosen.has(other) ? [] : other.values))
    if (excepted.length > 0) needed.push({ ...isOneOf(attribute, excepted), not: true })
    lists.push(needed)
    for (const other of alike) left.delete(other)
  }
  const values = [...left].flatMap((kind) => kind.values)
  return values.length === 0 ? lists : [[isOneOf(attribute, values)], ...lists]
}
