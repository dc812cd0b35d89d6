/** Finds the person, key or group that a user names. A person is found by id, or by a display name that is unique. */
import type { Group, Person, PersonKey } from '../../core/approval/index.js'
import { nearest } from '../../base/nearest.js'
import type { Governance } from '../../client/changes/governed-documents.js'
import { badInput } from '../../base/failures.js'
import { timeText } from '../../base/time-text.js'
import type { KeyRequest } from '../../tasks/provisioning/index.js'
import { shortId } from '../../base/short-id.js'
import { keysByPurpose } from '../../tasks/people/index.js'
import { missingGroupAdvice } from './missing-group.js'

export function findPerson({ people, governed }: Governance, text: string): Person {
  const byId = governed.person(text)
  if (byId !== undefined) return byId
  const wanted = text.trim().toLowerCase()
  const named = people.filter(
    ({ id, displayName }) => id === wanted || displayName.toLowerCase() === wanted,
  )
  const [only, ...others] = named
  if (only !== undefined && others.length === 0) return only
  if (only !== undefined) {
    const ids = named.map(({ id }) => id)
    throw badInput(
      `${named.length} people are called ${text}: ${ids.join(', ')}.`,
      'Use the id instead of the name.',
    )
  }
  const alike = people.filter(({ displayName }) =>
    displayName.toLowerCase().split(/\s+/).includes(wanted),
  )
  const near = nearest(
    text,
    people.map(({ id }) => id),
  )
  const meant = alike.length > 0 ? alike : people.filter(({ id }) => id === near)
  throw badInput(
    `There is no person ${text}.`,
    meant.length === 0
      ? 'See `countersign people`.'
      : `Did you mean ${meant.map(personName).join(' or ')}? See \`countersign people\`.`,
  )
}

/** For example `bob (Bob Smith)`. */
export function personName({ id, displayName }: Person): string {
  return displayName === id ? id : `${id} (${displayName})`
}

export function shortKeyId({ keyId }: Pick<PersonKey, 'keyId'>): string {
  return shortId(keyId)
}

/** Finds a key by a prefix of its id, or by its owner if they have only one. A service's name adds its trial keys. */
export function findKeys(found: Governance, text: string): readonly [PersonKey, ...PersonKey[]] {
  const beginning = text.toLowerCase()
  if (/^[0-9a-f]{6,64}$/.test(beginning)) {
    const [only, ...others] = found.keys.filter(({ keyId }) => keyId.startsWith(beginning))
    if (others.length > 0)
      throw badInput(`Several keys begin with ${text}.`, 'Type more digits of the key id.')
    if (only !== undefined) return [only]
    if (found.governed.person(text) === undefined) {
      throw badInput(`There is no key ${text}.`, 'See `countersign people`.')
    }
  }
  const person = findPerson(found, text)
  const { main, trial } = keysByPurpose(found, person)
  const key = onlyKeyOf(
    found,
    person,
    main.length > 0 ? main : trial,
    'countersign key revoke <key>',
  )
  return [key, ...trial.filter((other) => other !== key)]
}

/** Returns the only one of the person's `keys`. If there are several, the error suggests `command`. */
export function onlyKeyOf(
  found: Governance,
  person: Person,
  keys: readonly PersonKey[],
  command: string,
): PersonKey {
  const [only, ...others] = keys
  if (only === undefined) {
    throw badInput(`${person.id} has no active key.`, 'See `countersign people`.')
  }
  if (others.length === 0) return only
  const each = [only, ...others].map((key) => `${shortKeyId(key)}${sinceText(found, key)}`)
  throw badInput(
    `${person.id} has ${each.length} keys: ${each.join(', ')}.`,
    `Choose one: ${command}`,
  )
}

function sinceText({ standings }: Governance, { keyId }: PersonKey): string {
  const registeredAt = standings.get(keyId)?.registeredAt
  return registeredAt === undefined
    ? ' (from the founding)'
    : ` (registered ${timeText(registeredAt)})`
}

/** A key can be registered only once and for one person, even after it was revoked. */
export function refuseKnownKey({ governed }: Governance, { keyId, person }: KeyRequest): void {
  const known = governed.key(keyId)
  if (known === undefined) return
  const key = `The key ${shortKeyId(known)}`
  if (known.person !== person) {
    throw badInput(
      `${key} already belongs to ${known.person}. A key can never change its owner.`,
      `Ask ${person} to create a new key: countersign key new --as ${person}`,
    )
  }
  if (known.status === 'revoked') {
    throw badInput(
      `${key} of ${person} was revoked and cannot be used again.`,
      `Ask ${person} to create a new key: countersign key new --as ${person}`,
    )
  }
  throw badInput(
    `${key} of ${person} is already registered.`,
    `To create another key: countersign key new --as ${person} --out <file>`,
  )
}

/** If the group is missing, the error says how to create it with `members`. */
export function groupNamed(
  { groups }: Governance,
  name: string,
  members: readonly string[] = [],
): Group {
  const group = groups.find((each) => each.name === name)
  if (group !== undefined) return group
  throw badInput(`There is no group ${name}.`, missingGroupAdvice(name, groups, members))
}

export function findSponsor(found: Governance, text: string): Person {
  const sponsor = findPerson(found, text)
  if (sponsor.kind === 'human' && sponsor.status === 'active') return sponsor
  throw badInput(
    `${sponsor.id} is not an active human.`,
    'Choose another sponsor: see `countersign people`.',
  )
}
