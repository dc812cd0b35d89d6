/** Divides all values that an attribute can have into kinds, so that no condition tells two of one kind apart. */
import type { Json } from '../../core/signing/index.js'
import { isExact, isOneOf, testOf, type Condition } from './conditions.js'
import { scales } from './scales.js'
import { comparable, User } from './user.js'

export interface Kind {
  /** The conditions that hold for it. */
  readonly meets: ReadonlySet<Condition>
  /** All its values, if conditions list them. Otherwise it is empty. */
  readonly values: readonly Json[]
}

/** Counts work in tests of a condition, and returns false once it is too much. */
export type Spend = (steps: number) => boolean

/** The first kind includes users without the attribute. Returns undefined if it takes too long. */
export function kindsOf(
  attribute: string,
  conditions: readonly Condition[],
  spend: Spend,
): readonly Kind[] | undefined {
  const listed = conditions.flatMap((one) => (isExact(one) ? one.values : [])).filter(isPlain)
  const isListed = new Set(listed.map(comparable))
  const others = conditions.filter((one) => !isExact(one))
  const examples = [...examplesOf(others)].filter((one) => !isListed.has(comparable(one)))
  const members = new Map(listed.map((value) => [comparable(value), value]))
  const cost = conditions.length + partsIn(others, 'startsWith', 'endsWith', 'contains').length
  if (!spend((examples.length + members.size) * cost)) return undefined
  const tests = conditions.map(testOf)
  const kinds = new Map<string, Kind & { readonly values: Json[] }>()
  const valuesLike = (value: unknown): Json[] => {
    const user = new User({ [attribute]: value })
    const results = tests.map((holds) => holds(user))
    const key = results.map(Number).join('')
    const kind = kinds.get(key) ?? {
      meets: new Set(conditions.filter((_, at) => results[at])),
      values: [],
    }
    kinds.set(key, kind)
    return kind.values
  }
  examples.forEach(valuesLike)
  for (const value of members.values()) valuesLike(value).push(value)
  return [...kinds.values()]
}

/** No attribute equals a list, a mapping, or a number that has lost digits. */
const isPlain = (value: Json): boolean => value === null || typeof comparable(value) === 'string'

const partsIn = (conditions: readonly Condition[], ...tests: readonly string[]): string[] =>
  conditions.flatMap((one) =>
    'values' in one && tests.includes(one.test) ? one.values.filter(isPlain).map(String) : [],
  )

/** More combinations of beginnings and ends would take longer than any caller waits. */
const examplesMax = 20_000

/** Yields a value for each way in which these conditions can hold together, beginning with none. */
function* examplesOf(conditions: readonly Condition[]): Generator {
  yield undefined
  for (const condition of conditions) {
    if (!('bounds' in condition)) continue
    const scale = scales[condition.test]
    for (const [, bound] of condition.bounds) yield* [bound, ...scale.around(scale.read(bound))]
  }
  const spellings = (test: string): readonly string[] => [
    ...new Set(
      conditions.flatMap((one) =>
        partsIn([one], test).flatMap((part) =>
          'ignoreCase' in one && one.ignoreCase
            ? [part, part.toLowerCase(), part.toUpperCase()]
            : part,
        ),
      ),
    ),
  ]
  yield* spellings('is')
  // A text can contain a part of each of several conditions.
  let middles = ['', ...spellings('contains')]
  for (const [first] of conditions.map((one) => partsIn([one], 'contains'))) {
    if (first !== undefined && middles.length < examplesMax)
      middles = [...middles, ...middles.map((middle) => `${middle}\0${first}`)]
  }
  const ends = ['', ...spellings('endsWith')]
  let count = 0
  for (const start of ['', ...spellings('startsWith')]) {
    for (const middle of middles) {
      if (count > examplesMax) return
      count += ends.length
      yield* ends.map((end) => `${start}\0${middle}\0${end}`)
    }
  }
}

/** Returns conditions that pick exactly the chosen kinds. All in one list must hold, and any list will do. */
export function conditionsFor(
  attribute: string,
  conditions: readonly Condition[],
  kinds: readonly Kind[],
  chosen: ReadonlySet<Kind>,
  spend: Spend,
): readonly (readonly Condition[])[] {
  const tests = conditions.filter((one) => !isExact(one))
  const lists: (readonly Condition[])[] = []
  const left = new Set(chosen)
  for (const kind of left) {
    if (kind.values.length > 0) continue
    if (!spend(kinds.length * (tests.length + 1) ** 2)) return []
    const passes = (one: Condition): boolean => kind.meets.has(one) !== one.not
    const likeIn = (some: readonly Condition[]): readonly Kind[] =>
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
