/** Runs a flag before and after a change over some users. Its counts are exact, so they must not leave the process. */
import type { Steps } from '../../../base/steps.js'
import { canonicalText, type Json } from '../../../core/signing/index.js'
import { testOf, type Condition } from '../conditions.js'
import { evaluatorOf, type Evaluated } from '../evaluate.js'
import { hasVariants, readTargeted, type FlagRule } from '../flag.js'
import { flagKeyOf } from '../places.js'
import { isPlaceKeeper } from '../ruled.js'
import { User, type UserContext } from '../user.js'

export interface FlagEdit {
  readonly path: string
  readonly before: Json | undefined
  readonly after: Json
}

/** Counts the users for whom a test holds. */
export class Count {
  readonly #holds: (user: User) => boolean
  #total = 0

  constructor(holds: (user: User) => boolean) {
    this.#holds = holds
  }

  get total(): number {
    return this.#total
  }

  add(user: User): void {
    if (this.#holds(user)) this.#total += 1
  }
}

export interface EditedRule {
  readonly position: number
  readonly match: readonly Condition[]
}

export interface RuleTally {
  readonly position: number
  readonly matched: Count
  /** Absent if no condition of the rule minds case. */
  readonly matchedWithoutCase: Count | undefined
  /** The users who have each attribute. */
  readonly attributes: readonly {
    readonly name: string
    readonly isNegated: boolean
    readonly having: Count
  }[]
}

/** Returns no rules for a plain value, and undefined for a malformed flag. */
export function rulesOf(flag: Json | undefined): readonly FlagRule[] | undefined {
  if (!hasVariants(flag)) return []
  const targeted = readTargeted(flag)
  return typeof targeted === 'string' ? undefined : targeted.rules
}

/** Returns the rules with conditions that the flag did not have in this form. */
export function editedRulesOf({ before, after }: FlagEdit): readonly EditedRule[] {
  const earlier = new Set(rulesOf(before)?.map((rule) => JSON.stringify(rule)))
  return (rulesOf(after) ?? []).flatMap((rule, at) =>
    rule.match.length === 0 || isPlaceKeeper(rule) || earlier.has(JSON.stringify(rule))
      ? []
      : { position: at + 1, match: rule.match },
  )
}

/** A new flag is compared with itself without rules, because only the program knows its own default. */
export function countOfChanged({ path, before, after }: FlagEdit): Count {
  const key = flagKeyOf(path)
  const usual = hasVariants(after) ? { ...after, rules: [] } : after
  const was = evaluatorOf(key, before === undefined ? usual : before)
  const is = evaluatorOf(key, after)
  const texts = new Map<Json, string>()
  const textOf = (found: Evaluated): string => {
    if (found.kind === 'error') return found.code
    const text = texts.get(found.value) ?? canonicalText(found.value)
    texts.set(found.value, text)
    return text
  }
  return new Count((user) => textOf(was(user)) !== textOf(is(user)))
}

export function tallyOfRule({ position, match }: EditedRule, attributesMax: number): RuleTally {
  const matches = testOfAll(match)
  const mindsCase = (one: Condition): boolean => 'values' in one && !one.ignoreCase && !one.not
  const loosely = match.some(mindsCase)
    ? testOfAll(match.map((one) => (mindsCase(one) ? { ...one, ignoreCase: true } : one)))
    : undefined
  const names = new Set(match.map(({ attribute }) => attribute))
  names.delete('targetingKey')
  return {
    position,
    matched: new Count(matches),
    matchedWithoutCase: loosely && new Count((user) => loosely(user) && !matches(user)),
    attributes: [...names].slice(0, attributesMax).map((name) => ({
      name,
      isNegated: match.some(({ attribute, not }) => not && attribute === name),
      having: new Count((user) => user.read(name, present).length > 0),
    })),
  }
}

const present = (item: unknown): true | undefined =>
  item === undefined || item === null ? undefined : true

function testOfAll(conditions: readonly Condition[]): (user: User) => boolean {
  const tests = conditions.map(testOf)
  return (user) => tests.every((holds) => holds(user))
}

/** Adds each user to all counts. Returns false if it has given up. */
export function* tally(
  counts: readonly Count[],
  contexts: Iterable<UserContext>,
  isOverdue: () => boolean,
): Steps<boolean> {
  for (const context of contexts) {
    if (isOverdue()) return false
    const user = new User(context)
    for (const count of counts) count.add(user)
    yield 0
  }
  return true
}
