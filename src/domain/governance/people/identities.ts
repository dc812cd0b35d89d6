/** The wording of people, keys and groups. */
import {
  isWebAuthn,
  shortCode,
  type Authenticator,
  type KeyDescription,
} from '../../../core/signing/index.js'
import type { Group, KeyUse, Person, PersonKey } from '../../../core/approval/documents/types.js'
import {
  clause,
  compareFields,
  counted,
  insteadOf,
  inSubject,
  listed,
  names,
  nested,
  quoted,
  sentencesAbout,
  unmarked,
  type Clause,
  type FieldWording,
  type Sentence,
  type Sides,
  type Wording,
} from '../../wording/index.js'
import type { Globs } from '../globs.js'
import { nameText } from '../../../core/approval/plan-text.js'

const kinds = { human: 'a human', agent: 'a pipeline or AI agent', service: 'a service' }

/** An agent without a quota has only the limits of genesis. */
function quota(noun: string, tail = ''): FieldWording<number> {
  return (before, after) => [
    after === undefined
      ? clause(`is no longer limited to ${counted(before ?? 0, noun)}${tail}`, 'access')
      : clause(
          `is limited to ${counted(after, noun)}${tail}${insteadOf(before)}`,
          before !== undefined && after > before && 'access',
        ),
  ]
}

export function describePerson({ before, after }: Sides<Person>, globs: Globs): readonly Clause[] {
  const wording: Wording<Person> = {
    id: inSubject,
    kind: (old, now = 'human') => [
      clause(old === undefined ? `is added, as ${kinds[now]}` : `becomes ${kinds[now]}`, 'access'),
    ],
    status: (old, now) => {
      if (now !== 'active') return [clause(`is ${now ?? ''}, and can sign nothing`)]
      return old === undefined ? [] : [clause('is active again', 'access')]
    },
    displayName: quoted('the display name'),
    sponsor: (old, now = 'nobody') => [clause(`is sponsored by ${now}${insteadOf(old)}`, 'access')],
    node: (old, now) => [
      now === undefined
        ? clause(`no longer belongs to the node ${old ?? ''}`, 'access')
        : clause(`belongs to the node ${now}${insteadOf(old)}`, 'access'),
    ],
    scope: names(
      (text, added) =>
        clause(
          `can ${after?.kind === 'service' ? 'read and report on' : 'propose changes to'} ${text}`,
          globs.outside(added, before?.scope ?? []).length > 0 && 'access',
        ),
      (text) => clause(`${text} is taken out of the scope`),
    ),
    quota: nested({ open: quota('open change'), perDay: quota('change', ' a day') }),
    accounts: names(
      (_text, added) => clause(`owns the account ${listed(added.map(nameText))}`),
      (_text, removed) =>
        clause(
          `no longer owns the account ${listed(removed.map(nameText))}, and so can approve the deployments that it starts${removed.some((one) => one.startsWith('email:')) ? '. A login with that address then works even if the person is removed or suspended' : ''}`,
          'access',
        ),
    ),
  }
  const clauses = compareFields(wording, before, after)
  // The first clause already says that a new person gains access.
  return before === undefined
    ? clauses.map((said, at) => (at === 0 ? said : unmarked(said)))
    : clauses
}

/** Returns a text such as `passkey, device-bound`, or undefined for a plain key. */
export function keyKindText({
  algorithm = 'ed25519',
  authenticator,
}: KeyDescription): string | undefined {
  if (authenticator === undefined) return undefined
  const kind = isWebAuthn(algorithm) ? 'passkey' : 'security key'
  return `${kind}, ${authenticator.deviceBound === 'yes' ? 'device-bound' : 'can be copied'}`
}

/** The decoder checks that the key's id is the digest of its public key, algorithm and authenticator. */
export function keySubject({ keyId, person }: PersonKey): string {
  return `Key ${shortCode(keyId)} of ${person}`
}

const uses: Readonly<Record<KeyUse, string>> = {
  propose: 'propose',
  approve: 'approve',
  detect: 'report metrics and incidents',
  analyse: 'sign risk reports',
  check: 'sign the results of checks',
  report: 'only read and report',
}

const usesText = (list: readonly string[]): string => listed(list.map((use) => uses[use as KeyUse]))

const keyWording: Wording<PersonKey> = {
  keyId: inSubject,
  publicKey: inSubject,
  person: (before) => (before === undefined ? [] : [clause(`is taken from ${before}`, 'access')]),
  status: (before, after) => {
    if (after === 'revoked') return [clause('is revoked')]
    return [before === undefined ? clause('is new') : clause('is active again', 'access')]
  },
  uses: names(
    (_text, added) => clause(`can ${usesText(added)}`, 'access'),
    (_text, removed) => clause(`can no longer ${usesText(removed)}`),
  ),
  algorithm: (_before, after = 'ed25519', { after: key }) => {
    const kind = key === undefined ? undefined : keyKindText(key)
    return kind === undefined ? [] : [clause(`is a ${kind} (${after})`)]
  },
  authenticator: nested<Authenticator>({
    deviceBound: inSubject,
    credentialId: inSubject,
    rpId: (_before, after = '') => [clause(`is made for ${nameText(after)}`)],
    origins: (_before, after = []) => [clause(`signs on ${listed(after.map(nameText))}`)],
  }),
  // The nodes check the proof of a new key, and refuse any later edit of it.
  proof: (before, after, sides) =>
    sides.before === undefined
      ? []
      : quoted('its proof of possession', 'access')(before, after, sides),
}

export function describeKey({ before, after }: Sides<PersonKey>): readonly Clause[] {
  return compareFields(keyWording, before, after)
}

/** An edge has such a key. For a service, the use `propose` covers nothing of its own making. */
export function describeFirstServiceKey(key: PersonKey): readonly Sentence[] {
  return sentencesAbout(keySubject(key), [
    clause('is new'),
    clause('can read, but propose only what a federated cluster has approved', 'access'),
  ])
}

/** The sentence about the new service already says that it gains access, so its trial key is no further finding. */
export function describeFirstTrialKey(key: PersonKey): readonly Sentence[] {
  return sentencesAbout(keySubject(key), [
    clause('is its trial key, and can only read and sign the results of trials and checks'),
  ])
}

export function describeGroup({ before, after }: Sides<Group>): readonly Clause[] {
  const left = after?.members.length ?? 0
  const remain = left === 0 ? 'no member' : counted(left, 'member')
  const wording: Wording<Group> = {
    name: () => [clause(after === undefined ? 'is deleted' : 'is new')],
    members: names(
      (text, { length }) => clause(`${text} ${length === 1 ? 'joins' : 'join'} it`, 'access'),
      (text, { length }) =>
        clause(
          `${text} ${length === 1 ? 'leaves' : 'leave'} it, so it has ${remain}`,
          // An empty group cannot use a veto or a rollback that some rule may give it.
          left === 0 && 'safeguard',
        ),
    ),
    purpose: (was, is, sides) =>
      (was ?? '') === (is ?? '') ? [] : quoted('its purpose')(was, is, sides),
  }
  return compareFields(wording, before, after)
}
