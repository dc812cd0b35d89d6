/** Reports the rights that a role or a binding of Kubernetes newly grants. */
import { listOf, membersOf, textOf } from '../../../base/unknown-json.js'
import type { Json } from '../../../core/signing/index.js'
import { contentOf } from '../changes/differences.js'
import { shownNames } from '../changes/wording.js'
import type { Severity } from '../subject.js'
import type { ReleaseMembers } from './changed-releases.js'
import type { PlacedPod } from './pods.js'

/** A rule grants every combination of its lists, so one report expands only this many. */
export interface GrantBudget {
  left: number
}

export const newGrantBudget = (): GrantBudget => ({ left: 50_000 })

function granted(at: string, what: string, severity: Severity): PlacedPod {
  const advice = 'Grant only the verbs and resources that the program needs.'
  return { ruleId: 'release.rbac', severity, at, what, advice }
}

type Grant = readonly [verb: string, group: string, resource: string, name: string]

/** With these, the holder can get any other right. */
const isSweeping = ([verb, , resource]: Grant): boolean =>
  resource === '*' || /^(\*|escalate|bind|impersonate)$/.test(verb)

/** `grave` is the severity of a sweeping grant. */
export function* checkRole(
  old: ReleaseMembers,
  role: ReleaseMembers,
  grave: Severity,
  budget: GrantBudget,
): Generator<PlacedPod> {
  if (
    role['aggregationRule'] != null &&
    textIn(role['aggregationRule']) !== textIn(old['aggregationRule'])
  ) {
    yield granted('aggregationRule', 'gets the rights of other roles', 'medium')
  }
  const known = new Set(listOf(old['rules']).map(textIn))
  const rules = listOf(role['rules']).filter((rule) => !known.has(textIn(rule)))
  if (rules.length === 0) return
  const had = new Set(
    listOf(old['rules']).flatMap((rule) => grantsOf(rule, budget)?.map(textIn) ?? []),
  )
  const grants = rules.map((rule) => grantsOf(rule, budget))
  if (grants.includes(undefined)) {
    yield granted('rules', 'grants too many rights to compare them', grave)
    return
  }
  const gained = grants.flatMap((some) => some ?? []).filter((grant) => !isCovered(grant, had))
  if (gained.length === 0) return
  const sweeping = gained.filter(isSweeping)
  const names = [...sweeping, ...gained].map(([verb, , resource]) => `${verb} ${resource}`)
  const what = `newly allows ${shownNames([...new Set(names)])}`
  yield granted('rules', what, sweeping.length > 0 ? grave : 'medium')
}

const textIn = (value: unknown): string => contentOf(value as Json | undefined)

/** Returns undefined once the budget is used up. */
function grantsOf(rule: unknown, budget: GrantBudget): readonly Grant[] | undefined {
  const members = membersOf(rule)
  const list = (name: string, unset: readonly string[] = []): readonly string[] =>
    listOf(members[name]).length === 0 ? unset : listOf(members[name]).map(textOf)
  const verbs = list('verbs')
  const groups = list('apiGroups', [''])
  const resources = [...list('resources'), ...list('nonResourceURLs')]
  const names = list('resourceNames', [everyName])
  const longest = (texts: readonly string[]): number =>
    texts.reduce((most, { length }) => Math.max(most, length), 0)
  const length = [verbs, groups, resources, names].reduce((sum, one) => sum + longest(one), 0)
  const cost = verbs.length * groups.length * resources.length * names.length
  if (cost * Math.ceil(length / 200) > budget.left || cost > budget.left) return undefined
  budget.left -= cost * Math.max(1, Math.ceil(length / 200))
  if (cost === 0) return []
  return verbs.flatMap((verb) =>
    groups.flatMap((group) =>
      resources.flatMap((resource) => names.map((name): Grant => [verb, group, resource, name])),
    ),
  )
}

/** No object has this name. In `resourceNames`, `*` is not a wildcard. */
const everyName = '/'

function isCovered([verb, group, resource, name]: Grant, had: ReadonlySet<string>): boolean {
  return [verb, '*'].some((v) =>
    [group, '*'].some((g) =>
      [resource, '*'].some((r) => [name, everyName].some((n) => had.has(textIn([v, g, r, n])))),
    ),
  )
}

export function* checkBinding(
  old: ReleaseMembers,
  binding: ReleaseMembers,
  grave: Severity,
): Generator<PlacedPod> {
  const isSameRole = textIn(old['roleRef']) === textIn(binding['roleRef'])
  const idOf = (subject: unknown): string => {
    const { kind, namespace, name } = membersOf(subject)
    return textIn([textOf(kind), textOf(namespace), textOf(name)])
  }
  const had = new Set(isSameRole ? listOf(old['subjects']).map(idOf) : [])
  const names = listOf(binding['subjects'])
    .filter((subject) => !had.has(idOf(subject)))
    .map((subject) => textOf(membersOf(subject)['name']))
  if (names.length === 0) return
  const role = textOf(membersOf(binding['roleRef'])['name'])
  const isWide =
    /^(cluster-)?admin$/.test(role) ||
    names.some((name) => /^system:(anonymous|(un)?authenticated|serviceaccounts)$/.test(name))
  const what = `gives the role ${shownNames([role])} to ${shownNames(names)}`
  yield granted('subjects', what, isWide ? grave : 'medium')
}
