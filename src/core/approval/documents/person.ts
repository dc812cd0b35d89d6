/** People, agents and services, at `/sys/people/<id>` and in genesis. They are never deleted. */
import type { Refusal } from '../../../base/errors.js'
import { fieldText } from '../../../base/refusals/approval-texts.js'
import { features, predates } from '../bodies/features.js'
import { account } from '../forms/account.js'
import { glob, globCovers, parseGlob } from '../forms/path.js'
import {
  id,
  integer,
  invalid,
  object,
  oneOf,
  optional,
  required,
  setOfStrings,
  text,
  within,
  type FieldsOf,
  type FormCheck,
} from '../forms/shape.js'
import { sortedIds } from '../governed.js'
import { limits } from '../limits.js'
import type { Person } from './types.js'
import type { Glob } from '../types.js'
import type { DocumentKind, Succession, WeakeningContext } from './document-kind.js'
import { isFolderGlob, trialName } from '../service-scope.js'

const plainFields: FieldsOf<Omit<Person, 'accounts'>> = {
  id: required(id),
  kind: required(oneOf('human', 'agent', 'service')),
  displayName: required(text(limits.displayNameBytesMax)),
  status: required(oneOf('active', 'suspended', 'removed')),
  sponsor: optional(id),
  node: optional(id),
  scope: optional(setOfStrings(glob, { min: 1, max: limits.scopeGlobsMax })),
  quota: optional(
    object<NonNullable<Person['quota']>>({
      open: required(integer({ max: limits.openChangesPerPersonMax })),
      perDay: required(integer({ max: limits.quotaPerDayMax })),
    }),
  ),
}

/** The shape before the feature level that adds accounts. */
const plainPerson = object<Omit<Person, 'accounts'>>(plainFields, checkFieldsOfKind)

const fields: FieldsOf<Person> = {
  ...plainFields,
  accounts: optional(setOfStrings(account, { min: 1, max: limits.accountsMax })),
}

/** The shape in genesis, and before the feature level that adds scoped services. */
export const person = object<Person>(fields, checkFieldsOfKind)

const personOrScopedService = object<Person>(fields, (one, at) => {
  const { scope, ...others } = one
  if (one.kind !== 'service' || scope === undefined) return checkFieldsOfKind(one, at)
  if (scope.every(isFolderGlob)) return checkFieldsOfKind(others, at)
  return invalid(within(at, 'scope'), 'must name folders outside /sys/, such as /prod/shop/**')
})

function personAt(level: number): FormCheck {
  if (predates(level, 'safeguards')) return plainPerson
  if (predates(level, 'scopedServices')) return person
  return personOrScopedService
}

function checkFieldsOfKind(one: Person, at: string): Refusal | null {
  if ((one.kind === 'agent') !== (one.sponsor !== undefined)) {
    return invalid(within(at, 'sponsor'), fieldText.requiredFor({ text: 'agents' }))
  }
  const forAgents = (['scope', 'quota'] as const).find((name) => one[name] !== undefined)
  if (one.kind !== 'agent' && forAgents !== undefined) {
    return invalid(within(at, forAgents), 'is for agents only')
  }
  if (one.kind !== 'service' && one.node !== undefined) {
    return invalid(within(at, 'node'), 'is for services only')
  }
  if (one.kind !== 'human' && one.accounts !== undefined) {
    return invalid(within(at, 'accounts'), 'is for humans only')
  }
  return null
}

export const personRow: DocumentKind<Person> = {
  path: '/sys/people/',
  nameField: 'id',
  change: 'identity',
  level: features.basics,
  check: personAt,
  mayDelete: false,
  mayFollow: (after, _id, input) => checkPerson(after, input),
  weakens: (after, name, context) =>
    !isAsTight(context.before.person(name), after) || narrowsTrial(context, after),
}

/** Checks that the kind is unchanged, `removed` is final, a sponsor is human, and a node has at most one detector. */
function checkPerson(one: Person, { before, after }: Succession): Refusal | null {
  const at = `/sys/people/${one.id}`
  const old = before.person(one.id)
  if (old !== undefined && old.kind !== one.kind) return invalid(`${at}.kind`, 'never changes')
  // The uses of a key are checked only when the key is written, and they depend on this.
  if (old?.kind === 'service' && (old.scope === undefined) !== (one.scope === undefined)) {
    return invalid(`${at}.scope`, 'of a service can be changed, but not added or removed')
  }
  if (old?.status === 'removed' && one.status !== 'removed') {
    return invalid(`${at}.status`, fieldText.removedIsFinal)
  }
  if (one.sponsor !== undefined && after.person(one.sponsor)?.kind !== 'human') {
    return invalid(`${at}.sponsor`, `${one.sponsor} is not a known human`)
  }
  if (one.node === undefined || one.status === 'removed') return null
  const beside = [...after.people()].filter(
    ({ id: other, node, status }) => other !== one.id && node === one.node && status !== 'removed',
  )
  const [other] = sortedIds(beside.map((each) => each.id))
  if (other === undefined) return null
  return invalid(`${at}.node`, `${other} runs beside ${one.node} already`)
}

/** Suspending and removing are never delayed. Adding or reactivating a person, or dropping an account, is weakening. */
function isAsTight(before: Person | undefined, after: Person): boolean {
  if (before === undefined) return false
  if (after.status !== 'active') return true
  return (
    before.status === 'active' &&
    before.sponsor === after.sponsor &&
    before.node === after.node &&
    (before.accounts ?? []).every((name) => after.accounts?.includes(name)) &&
    isCovered(before.scope ?? [], after.scope ?? []) &&
    isSmallerQuota(before.quota, after.quota)
  )
}

/** A rule requires a service's trial only within its scope, so a narrower scope frees the changes outside it. */
function narrowsTrial({ before, featureLevel }: WeakeningContext, after: Person): boolean {
  if (predates(featureLevel, 'trials')) return false
  if (isCovered(after.scope ?? [], before.person(after.id)?.scope ?? [])) return false
  return [...before.policies()]
    .flatMap(({ document }) => document.rules.flatMap(({ checks = [] }) => checks))
    .some(({ name, by }) => name === trialName && by.includes(after.id))
}

function isCovered(before: readonly Glob[], after: readonly Glob[]): boolean {
  return after.every((inner) =>
    before.some((outer) => globCovers(parseGlob(outer) ?? [], parseGlob(inner) ?? [])),
  )
}

/** An agent without a quota has only the limits of genesis. */
function isSmallerQuota(before: Person['quota'], after: Person['quota']): boolean {
  if (before === undefined) return true
  return after !== undefined && after.open <= before.open && after.perDay <= before.perDay
}
