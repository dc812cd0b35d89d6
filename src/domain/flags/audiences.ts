/**
 * Divides all possible users into audiences, whose members some flags treat alike. It asks one attribute after the
 * other, and joins the answers that lead to the same. Each attribute has one value here, or none.
 */
import { groupedBy } from '../../base/grouped-by.js'
import type { Condition } from './conditions.js'
import type { FlagRule } from './flag.js'
import { conditionsFor, kindsOf, type UserKind, type Spend } from './kinds-of-users.js'
import { isSplit, isWhole } from './shares.js'

export interface FlagAudience<Outcome> {
  readonly match: readonly Condition[]
  readonly outcome: Outcome
}

/** For each flag, the rules that match. */
export type Matching = readonly (readonly FlagRule[])[]

/** An author must not be able to stall a review. */
const stepsMax = 2_000_000
/** What else is done for a rule takes about as long as this many tests of a condition. */
const stepsOfRule = 30

type Tree<Outcome> =
  | { readonly outcome: Outcome | undefined }
  | {
      readonly asked: Attribute
      readonly branches: ReadonlyMap<Tree<Outcome>, readonly UserKind[]>
    }

interface Attribute {
  readonly name: string
  readonly conditions: readonly Condition[]
  readonly kinds: readonly UserKind[]
}

/**
 * Returns the audiences that have an outcome, or undefined if the rules combine in too many ways. An outcome must be
 * plain data.
 */
export function audiencesOf<Outcome>(
  flags: Matching,
  outcomeOf: (matching: Matching) => Outcome | undefined,
): readonly FlagAudience<Outcome>[] | undefined {
  let steps = 0
  const spend: Spend = (more) => (steps += more) <= stepsMax
  const all = flags.flat().flatMap(({ match }) => match)
  const attributes: Attribute[] = []
  for (const [name, conditions] of groupedBy(all, ({ attribute }) => attribute)) {
    const kinds = kindsOf(name, conditions, spend)
    if (kinds === undefined) return undefined
    attributes.push({ name, conditions, kinds })
  }
  const found = [...audiencesIn(growTree(flags, attributes, outcomeOf, spend), [], spend)]
  return spend(0) ? found : undefined
}

/** Equal trees are one object. */
function growTree<Outcome>(
  flags: Matching,
  attributes: readonly Attribute[],
  outcomeOf: (matching: Matching) => Outcome | undefined,
  spend: Spend,
): Tree<Outcome> {
  const places = new Map(attributes.map(({ name }, at) => [name, at]))
  const placeOf = ({ attribute }: Condition): number => places.get(attribute) ?? 0
  const all = flags.flat()
  const numbers = new Map<FlagRule | Tree<Outcome>, number>(all.map((one, at) => [one, at]))
  const byContent = new Map<string, Tree<Outcome>>()
  const byRules = new Map<string, Tree<Outcome>>()
  const shared = (content: unknown, tree: Tree<Outcome>): Tree<Outcome> => {
    const key = JSON.stringify(content)
    if (!byContent.has(key)) numbers.set(tree, byContent.set(key, tree).size)
    return byContent.get(key) ?? tree
  }
  const leaf = (outcome: Outcome | undefined): Tree<Outcome> => shared({ outcome }, { outcome })

  const ask = (possible: Matching, asked: Attribute, at: number): Tree<Outcome> => {
    const childOf = (kind: UserKind): Tree<Outcome> => {
      const holds = (one: Condition): boolean => placeOf(one) !== at || kind.meets.has(one)
      return grow(
        possible.map((rules) => rules.filter(({ match }) => match.every(holds))),
        at + 1,
      )
    }
    const branches = groupedBy(asked.kinds, childOf)
    const [first, other] = branches.keys()
    if (first !== undefined && other === undefined) return first
    const content = [...branches].map(([child, kinds]) => [
      numbers.get(child),
      kinds.map((kind) => asked.kinds.indexOf(kind)),
    ])
    return shared([at, content], { asked, branches })
  }

  /** The attributes before `from` are known, and have left these rules possible. */
  const grow = (given: Matching, from: number): Tree<Outcome> => {
    const isCertain = ({ match }: FlagRule): boolean => match.every((one) => placeOf(one) < from)
    const possible = given.map((rules) => inReach(rules, isCertain))
    const open = possible.flat().flatMap(({ match }) => match.map(placeOf))
    const at = open.reduce((least, one) => (one < from ? least : Math.min(least, one)), Infinity)
    if (!spend(given.flat().length + stepsOfRule * (open.length + 1))) return leaf(undefined)
    const key = JSON.stringify([at, possible.map((rules) => rules.map((one) => numbers.get(one)))])
    const known = byRules.get(key)
    if (known !== undefined) return known
    const asked = attributes[at]
    const shares = possible.flat().filter(isSplit).length
    const cost = asked ? asked.kinds.length * open.length : all.length + stepsOfRule * shares ** 2
    const tree = !spend(cost)
      ? leaf(undefined)
      : asked
        ? ask(possible, asked, at)
        : leaf(outcomeOf(possible))
    byRules.set(key, tree)
    return tree
  }
  return grow(flags, 0)
}

/** A rule that takes all users hides the later ones, unless their shares decide whom an earlier one takes. */
function inReach(
  rules: readonly FlagRule[],
  isCertain: (rule: FlagRule) => boolean,
): readonly FlagRule[] {
  const last = rules.findIndex((rule) => isWhole(rule) && isCertain(rule))
  const reached = rules.slice(0, last + 1)
  return last < 0 || reached.some(isSplit) ? rules : reached
}

function* audiencesIn<Outcome>(
  tree: Tree<Outcome>,
  match: readonly Condition[],
  spend: Spend,
): Generator<FlagAudience<Outcome>> {
  if (!('asked' in tree)) {
    if (tree.outcome !== undefined) yield { match, outcome: tree.outcome }
    return
  }
  const { name, conditions, kinds } = tree.asked
  for (const [child, chosen] of tree.branches) {
    if ('outcome' in child && child.outcome === undefined) continue
    if (!spend(kinds.length + conditions.length + stepsOfRule * match.length)) return
    for (const own of conditionsFor(name, conditions, kinds, new Set(chosen), spend))
      yield* audiencesIn(child, [...match, ...own], spend)
  }
}
