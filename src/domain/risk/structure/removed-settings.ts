/** Reports a setting that stops having an effect: it is removed, misspelt, or put at another level. */
import type { Json } from '../../../core/signing/index.js'
import {
  contentOf,
  isList,
  isRecord,
  isScalar,
  memberOf,
  type ChangedRecord,
  type Differences,
  type Node,
} from '../changes/differences.js'
import { findingAt, shown, shownNames } from '../changes/wording.js'
import { quantityAt } from '../relations/amounts.js'
import { placeText } from '../relations/places.js'
import type { Finding } from '../subject.js'
import { isTypoOf } from '../values/names.js'
import { isDispensable, isGuard, isProse, wordsIn } from './meanings.js'
import { isMoved } from './moves.js'

export function findRemovedSettings(differences: Differences): readonly Finding[] {
  return differences.records.flatMap((record) => {
    if (record.before === undefined || record.after === undefined) return []
    return record.removed.flatMap(
      (member) =>
        misspelt(record, member) ??
        misplaced(record, member) ??
        lostSafeguard(differences, record, member) ??
        [],
    )
  })
}

/** Each removed name is compared with at most this many new or changed ones. */
const comparedMax = 8

/** Returns true if two names differ by a slip in one word, or only in case and separators. */
export function isMisspelling(one: string, other: string): boolean {
  const [a = '', b = ''] = [one, other].map((name) => wordsIn(name).join(''))
  return one !== other && a !== '' && (a === b || isTypoOf(a, b))
}

function misspelt(record: ChangedRecord, { key }: Node): Finding | undefined {
  const written = record.added.slice(0, comparedMax).find((each) => isMisspelling(key, each.key))
  if (written === undefined) return undefined
  // A block under a name of the user's choice is an entry that is renamed.
  const isEntry = isRecord(written.after) && !isGuard(wordsIn(key)) && /[-\d]/.test(key)
  return findingAt(written, {
    ruleId: 'record.misspelt',
    severity: isEntry ? 'low' : 'medium',
    what: `replaces ${shownNames([key])}, which is spelt almost the same`,
    advice: 'Check the spelling. Most programs ignore a name that they do not know.',
  })
}

/** A wrong indentation puts a setting into the block above it. */
function misplaced(record: ChangedRecord, member: Node): Finding | undefined {
  const { key, before: value } = member
  const [before, after] = [record.record.before, record.record.after].map((above) =>
    memberOf(above, key),
  )
  if (record.isItem || before !== undefined || !isMostlyIn(value, after)) return undefined
  return findingAt(member, {
    ruleId: 'record.misplaced',
    severity: 'medium',
    what: 'moves one level up',
    advice: 'Check the indentation. Most programs ignore a setting at the wrong level.',
  })
}

/** A block may be edited while it moves. */
function isMostlyIn(old: Json | undefined, now: Json | undefined): boolean {
  if (!isRecord(old) || !isRecord(now)) return contentOf(old) === contentOf(now)
  const keys = Object.keys(old)
  return keys.filter((key) => Object.hasOwn(now, key)).length * 2 > keys.length
}

function isOff(value: Json | undefined): boolean {
  if (isRecord(value))
    return memberOf(value, 'enabled') === false || Object.keys(value).length === 0
  return isList(value)
    ? value.length === 0
    : [false, 'false', null, '', 0, 'off'].includes(value as string)
}

function lostSafeguard(
  differences: Differences,
  record: ChangedRecord,
  member: Node,
): Finding | undefined {
  const name = wordsIn(member.key)
  const value = member.before
  if (isOff(value) || isDispensable(name) || isDispensable(record.name) || isProse({ name }))
    return undefined
  const isInGuard = isGuard(record.name.slice(-1)) && record.ofPaths === undefined && !record.isItem
  const isNamed = isGuard(name) && !name.includes('no')
  const hasLimits = name.at(-1) === 'resources' && isRecord(value) && Object.hasOwn(value, 'limits')
  const isSafeguard = isNamed || (isInGuard && isScalar(value)) || hasLimits
  if (!isSafeguard || isMoved(differences, [member])) return undefined
  const isReplaced = record.added
    .slice(0, comparedMax)
    .map(({ key }) => wordsIn(key))
    .some((other) => isGuard(other) || other.some((word) => name.includes(word)))
  if (isReplaced) return undefined
  const was = isScalar(value)
    ? ` (it was ${shown({ words: [...record.name, ...name] }, value)})`
    : ''
  return findingAt(member, {
    ruleId: 'removed.safeguard',
    severity: isCleanUp(record) || isOverride(record, member) ? 'low' : 'medium',
    what: `is removed${was}, and is named like a safeguard`,
    advice: 'Check which default applies without it.',
  })
}

/** Limits on processor time, a whole block of resources and a long timeout mostly override a default that is safe too. */
function isOverride(record: ChangedRecord, member: Node): boolean {
  const name = wordsIn(member.key)
  if ([...record.name, ...name].includes('cpu') || name.at(-1) === 'resources') return true
  const key = record.name.at(-1) === 'timeout' ? record.key : member.key
  const time = quantityAt({ ...member, key }, placeText(member.before))?.amounts.time ?? 0
  return wordsIn(key).includes('timeout') && time >= 60_000
}

/** Settings that go together with several ordinary ones are most often returned to their defaults on purpose. */
function isCleanUp({ removed }: ChangedRecord): boolean {
  const ordinary = removed.slice(0, comparedMax).filter(({ key }) => !isGuard(wordsIn(key)))
  return ordinary.length > 2
}
