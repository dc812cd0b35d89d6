/** Reports entries that were all different and are no longer. */
import { counted } from '../../base/wording.js'
import { compareCodeUnits, type Json } from '../../signing/index.js'
import {
  contentOf,
  isList,
  isScalar,
  memberOf,
  type Collection,
  type Differences,
} from '../changes/differences.js'
import { findingAt, shownNames } from '../changes/wording.js'
import type { Finding } from '../subject.js'
import { collectionsOf, entriesOf, peersOf } from './collections.js'
import { isProse, vocabulary, wordsIn } from './meanings.js'

export function findDuplicates(differences: Differences): readonly Finding[] {
  return collectionsOf(differences).flatMap((each) => repeated(each) ?? clashing(each) ?? [])
}

const distinct = (values: readonly (Json | undefined)[]): number =>
  new Set(values.map(contentOf)).size

const isPlacement = vocabulary(
  'zone az region rack datacenter dc site host node subnet provider location',
)
const isUnique = vocabulary(`
  id uid gid uuid name port ip address addr mac vlan priority number index ordinal slot path prefix route
  host hostname domain cidr subnet serial code`)

function repeated(place: Collection): Finding | undefined {
  const [before, after] = entriesOf(place)
  if (before.length < 2 || isProse(place) || /^(command|args|arguments)$/.test(place.key))
    return undefined
  const isNamed = (entry: Json): boolean => typeof entry === 'string' && /[a-z.]/i.test(entry)
  const isComparable = isList(place.before)
    ? before.every((entry) => !isScalar(entry) || isNamed(entry)) || isUnique(place.name)
    : before.length > 2 &&
      before.every(isScalar) &&
      (isUnique(place.name.slice(-1)) || before.every(isNamed))
  if (!isComparable || distinct(before) < before.length) return undefined
  const left = distinct(after)
  const copies = after.length - left
  // In a table of names, two may well have one value.
  const isClash =
    isUnique(place.name.slice(-1)) && before.every((entry) => typeof entry === 'number')
  if (copies === 0 || (!isList(place.before) && left > 1 && !isClash)) return undefined
  return findingAt(place, {
    ruleId: left === 1 ? 'collection.no-redundancy' : 'collection.duplicates',
    severity: 'medium',
    what:
      left === 1
        ? `all ${after.length} entries become the same`
        : `gets ${counted(copies, 'duplicate')} among its ${after.length} entries`,
    advice: 'Remove the copies, or give each entry its own value.',
  })
}

const fieldsMax = 32

function clashing(place: Collection): Finding | undefined {
  const [before, after] = entriesOf(place)
  const [old, now] = [peersOf(before), peersOf(after)]
  if (old.length === 0 || now.length < 2) return undefined
  for (const field of Object.keys(old[0] ?? {})
    .sort(compareCodeUnits)
    .slice(0, fieldsMax)) {
    const name = wordsIn(field).slice(-1)
    const [was, is] = [old, now].map((records) =>
      records.map((record) => memberOf(record, field)).filter((value) => value !== undefined),
    ) as [Json[], Json[]]
    if (was.length < 2 || is.length < 2 || !was.every(isScalar)) continue
    const isCollapsed = distinct(was) > 1 && distinct(is) === 1
    if (isCollapsed && isPlacement(name)) {
      return findingAt(place, {
        ruleId: 'collection.no-redundancy',
        severity: 'medium',
        what: `all ${is.length} entries get the same ${shownNames([field])}`,
        advice: 'Spread them, so that one failure cannot take them all.',
      })
    }
    // The members of a record have their names as keys, so a field called `name` is only a label.
    const isIdentifying = isUnique(name) && (isList(place.before) || field !== 'name')
    if (isIdentifying && distinct(was) === was.length && distinct(is) < is.length) {
      return findingAt(place, {
        ruleId: 'collection.duplicates',
        severity: 'medium',
        what: `two entries get the same ${shownNames([field])}, which was different for each`,
        advice:
          'Give each entry its own value. Otherwise one hides the other, or both claim one thing.',
      })
    }
  }
  return undefined
}
