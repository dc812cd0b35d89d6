/** A trial is the check that a service with a scope signs after it has run with proposed values (docs/guides/trials.md). */
import type { Json } from '../../signing/json.js'
import { predates } from '../bodies/features.js'
import { standingWrittenBy } from '../documents/standing.js'
import type { Person, Rule, RuleCheck } from '../documents/types.js'
import type { Governed } from '../governed.js'
import { folderOfLayout, isLayoutPath } from '../layout-path.js'
import { serviceScopeOf, trialName } from '../service-scope.js'
import type { Id, Op, Path } from '../types.js'

export type PeopleAtLevel = Pick<Governed, 'person'> & { readonly featureLevel: number }

type Ops = readonly (Pick<Op, 'path'> & { readonly value?: Json })[]

/** A service without a scope can sign an ordinary check of the same name. */
export function isTrialOf(governed: PeopleAtLevel, name: Id, service: Id): boolean {
  if (predates(governed, 'trials')) return false
  return name === trialName && serviceScopeOf(governed.person(service)) !== undefined
}

/** Returns the paths whose values a trial would alter. A standing approval is tried with its choices. */
export function pathsToTry(ops: Ops): readonly Path[] {
  return (standingWrittenBy(ops)?.choices?.flat() ?? ops).map(({ path }) => path)
}

/** Returns a test of whether the change writes in a service's scope, or a layout above it. */
export function reachOf(ops: Ops): (service: Person | undefined) => boolean {
  const paths = pathsToTry(ops)
  const written = new Set(paths.flatMap((path) => prefixesOf(`${path}/`)))
  const laidOut = new Set(paths.filter(isLayoutPath).map((path) => `${folderOfLayout(path)}/`))
  const isReached = (prefix: string): boolean =>
    written.has(prefix) || prefixesOf(prefix).some((above) => laidOut.has(above))
  return (service) => serviceScopeOf(service)?.some(isReached) === true
}

function prefixesOf(prefix: string): readonly string[] {
  return [...prefix.matchAll(/\//g)].map(({ index }) => prefix.slice(0, index + 1))
}

/** A service speaks only for itself. So a rule's trial is required of each named service that the change reaches. */
export function splitTrials(
  governed: PeopleAtLevel,
  check: RuleCheck,
  ops: Ops,
): readonly RuleCheck[] {
  const { name, by } = check
  const trying = by.filter((service) => isTrialOf(governed, name, service))
  if (trying.length === 0) return [check]
  const reaches = reachOf(ops)
  const runners = by.filter((service) => !trying.includes(service))
  return [
    ...trying.filter((id) => reaches(governed.person(id))).map((id) => ({ name, by: [id] })),
    ...(runners.length === 0 ? [] : [{ name, by: runners }]),
  ]
}

/** A shorter `by` makes any other check stricter. In a trial, it frees the services that are left out. */
export function dropsTrial(
  governed: PeopleAtLevel,
  before: readonly Rule[],
  after: readonly Rule[],
): boolean {
  const servicesOf = (rule: Rule | undefined): readonly Id[] =>
    rule?.checks?.flatMap(({ name, by }) => (name === trialName ? by : [])) ?? []
  return before.some((rule) => {
    const named = servicesOf(rule)
    if (!named.some((service) => isTrialOf(governed, trialName, service))) return false
    const kept = servicesOf(after.find(({ id }) => id === rule.id))
    return named.some((service) => !kept.includes(service))
  })
}
