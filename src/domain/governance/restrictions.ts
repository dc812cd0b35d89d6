/** The wording of freezes and of read restrictions. A new one only restricts, so it weakens nothing. */
import { nameText } from '../../core/approval/plan-text.js'
import { groupsClaimOf, isSameProvider } from '../../core/approval/documents/login-readers.js'
import { shortId } from '../../base/short-id.js'
import { isPrivacy } from '../../core/approval/read-rights.js'
import { changesRedactedBy, isRedaction } from '../../core/approval/redaction.js'
import type { Freeze } from '../../core/approval/documents/freeze.js'
import type { LoginReaders, Readers, RuleKind } from '../../core/approval/documents/types.js'
import type { Glob, Ms } from '../../core/approval/types.js'
import {
  clause,
  compareFields,
  listed,
  names,
  quoted,
  unmarked,
  type Clause,
  type DescriptionContext,
  type FieldWording,
  type Sides,
  type Weakening,
  type Wording,
} from '../wording/index.js'
import type { Globs } from './globs.js'

/** For the globs that a document applies to. A path that leaves them is no longer protected. */
export function covered(
  verb: string,
  weakens: Weakening,
  globs: Globs,
): FieldWording<readonly Glob[]> {
  return (before, after, sides) =>
    names(
      (text) => clause(`${verb} ${text}`),
      (text, removed) =>
        globs.outside(removed, after ?? []).length === 0
          ? clause(`no longer names ${text}, which its other paths cover`)
          : clause(`no longer ${verb} ${text}`, weakens),
    )(before, after, sides)
}

const kinds = {
  ordinary: 'ordinary changes',
  rollback: 'proposed rollbacks',
  emergency: 'emergencies',
}

const kindsText = (list: readonly string[]): string =>
  listed(list.map((kind) => kinds[kind as RuleKind]))

const stops = names(
  (_text, added) => clause(`blocks ${kindsText(added)}`),
  (_text, removed) => clause(`no longer blocks ${kindsText(removed)}`, 'freeze'),
)

export function describeFreeze(
  { before, after }: Sides<Freeze>,
  { timeText }: DescriptionContext,
  globs: Globs,
): readonly Clause[] {
  if (after === undefined) {
    const { paths = [], until = 0 } = before ?? {}
    return [clause(`is lifted. It froze ${listed(paths)} until ${timeText(until)}`, 'freeze')]
  }
  const time =
    (verb: string, looser: 'earlier' | 'later'): FieldWording<Ms> =>
    (old, now = 0) => {
      if (old === undefined) return [clause(`${verb} at ${timeText(now)}`)]
      const way = now < old ? 'earlier' : 'later'
      const text = `${verb} ${way}, at ${timeText(now)} instead of ${timeText(old)}`
      return [clause(text, way === looser && 'freeze')]
    }
  const wording: Wording<Freeze> = {
    paths: covered('freezes', 'freeze', globs),
    from: time('starts', 'later'),
    until: time('ends', 'earlier'),
    stops: (old, now, sides) => stops(before && (old ?? ['ordinary']), now ?? ['ordinary'], sides),
    reason: quoted('its reason'),
  }
  return [
    ...(before === undefined ? [clause('is new')] : []),
    ...compareFields(wording, before, after),
  ]
}

export function describeReaders(
  { before, after }: Sides<Readers>,
  globs: Globs,
): readonly Clause[] {
  if (after === undefined) {
    const what =
      before && isPrivacy(before)
        ? 'the cluster is no longer private'
        : `it no longer hides ${hiddenText(before?.paths ?? [])}`
    return [clause(`is deleted, so ${what}`, 'access')]
  }
  const readers = (prefix: string): FieldWording<readonly string[]> =>
    names(
      (text) => clause(`${prefix}${text} can read`, 'access'),
      (text) => clause(`${prefix}${text} can no longer read`),
    )
  const wording: Wording<Readers> = {
    paths: covered('hides', 'access', globs),
    people: readers(''),
    groups: readers('members of '),
    members: (_old, now) => [
      now
        ? clause('all members of the cluster can read, and services their scope', 'access')
        : clause('no longer lets all members of the cluster read'),
    ],
    login: describeLogin,
  }
  if (before !== undefined) return compareFields(wording, before, after)
  if (!isRedaction(after)) {
    const first = isPrivacy(after) ? privacyText : 'is new'
    return [clause(first), ...compareFields(wording, before, after).map(unmarked)]
  }
  return [
    clause(`redacts ${hiddenText(after.paths)}`),
    ...compareFields({ ...wording, paths: () => [] }, before, after).map(unmarked),
    clause('nobody else can then read the entries of the audit log, as backups and monitors must'),
    clause("the bytes stay on the nodes' disks, in backups and in the data folders of edges"),
  ]
}

export function describeLogin(
  before: LoginReaders | undefined,
  after: LoginReaders | undefined,
): readonly Clause[] {
  if (after === undefined) return [clause('a login no longer lets anybody read')]
  const who = (groups: readonly string[]): string =>
    `people who log in with ${listed(groups.map(nameText), 'or')} in the claim ${nameText(groupsClaimOf(after))}`
  if (before !== undefined && isSameProvider(before, after)) {
    return names(
      (_text, groups) => clause(`${who(groups)} can read`, 'access'),
      (_text, groups) => clause(`${who(groups)} can no longer read`),
    )(before.groups, after.groups, { before, after })
  }
  const provider = `${after.issuer} (client ${nameText(after.clientId)})`
  return [
    ...(before === undefined ? [] : [clause('earlier logins end')]),
    clause(`${who(after.groups)} can read`, 'access'),
    clause(`the administrators of ${provider} decide who that is`, 'access'),
  ]
}

const privacyText =
  'makes the cluster private. Nobody without a key can then read values, changes, people or the audit log'

/** Names the paths of a restriction, or the changes of a redaction. */
export function hiddenText(paths: readonly Glob[]): string {
  const changes = changesRedactedBy({ paths })
  return changes.length === 0 ? listed(paths) : listed(changes.map((id) => `change ${shortId(id)}`))
}
