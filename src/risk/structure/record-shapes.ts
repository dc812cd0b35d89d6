/** Reports an entry that does not have the shape that all of its neighbours share. */
import { compareCodeUnits, type Json, type JsonObject } from '../../signing/index.js'
import { isList, isRecord, isScalar, memberOf, type Differences } from '../changes/differences.js'
import { findingAt, shownNames } from '../changes/wording.js'
import type { Finding } from '../subject.js'
import { collectionsOf, peersOf, type Collection, type Entry } from './collections.js'
import { isEssential, isProse, wordsIn } from './meanings.js'
import { isMisspelling } from './removed-settings.js'
import { isBlank } from './unfilled-values.js'

export function findOddRecords(differences: Differences): readonly Finding[] {
  return [
    ...collectionsOf(differences).flatMap(oddEntries),
    ...differences.types
      .filter(({ before, after }) => !isBlank(before) && !isBlank(after))
      // A setting that is written once more, or once less, turns from a value into a list and back.
      .filter(
        ({ before, after }) =>
          !(isList(after) && isScalar(before)) && !(isList(before) && before.includes(after)),
      )
      .map((place): Finding => {
        const { before, after } = place
        const found = odd(place, `was ${kindOf(before)}, and becomes ${kindOf(after)}`)
        const isEncoded = typeof after === 'string' && /^\s*[[{]/.test(after)
        const isGrave = isEncoded || isList(after) || (isList(before) && isScalar(after))
        return isGrave ? found : { ...found, severity: 'low' }
      }),
  ]
}

/** Kubernetes lets a variable have a value, or say where to get one. */
const isReference = (value: Json | undefined): boolean =>
  isRecord(value) && Object.hasOwn(value, 'valueFrom')

function odd(place: Entry['place'], what: string): Finding {
  const advice =
    'Check that every reader accepts it. One odd entry can make a program reject the whole value, or crash.'
  return findingAt(place, { ruleId: 'record.shape', severity: 'medium', what, advice })
}

function kindOf(value: Json | undefined): string {
  if (isBlank(value)) return 'blank'
  if (typeof value === 'object') return isList(value) ? 'a list' : 'an object'
  return typeof value === 'string' ? 'a text' : typeof value === 'number' ? 'a number' : 'a switch'
}

/** Returns what all values have in common, or undefined if they differ. */
function shared<Value, Trait>(
  values: readonly Value[],
  traitOf: (value: Value) => Trait,
): Trait | undefined {
  const traits = new Set(values.map(traitOf))
  return traits.size === 1 ? [...traits][0] : undefined
}

function oddEntries({ kind, before, written }: Collection): readonly Finding[] {
  if (before.length < 2 || written.length === 0) return []
  const peers = peersOf(before)
  // The members of a record are entries of one kind only if there are enough to show it.
  const isTable =
    kind === 'list' ||
    (peers.length > 2 && !peers.some(isReference)) ||
    (before.length > 3 && before.every(isScalar))
  if (!isTable) return []
  const judge = peers.length > 0 ? judgeOfRecords(peers) : judgeOfValues(before, kind === 'list')
  return written.flatMap((entry) => {
    const isSetting = kind !== 'list' && isRecord(entry.after) !== peers.length > 0
    const what = isSetting || isReference(entry.after) ? undefined : judge?.(entry)
    return what === undefined ? [] : odd(entry.place, what)
  })
}

type Judge = (entry: Pick<Entry, 'before' | 'after'>) => string | undefined

const fieldsMax = 32

function judgeOfRecords(peers: readonly JsonObject[]): Judge {
  const known = new Set(peers.flatMap((peer) => Object.keys(peer)))
  const common = Object.keys(peers[0] ?? {})
    .sort(compareCodeUnits)
    .slice(0, fieldsMax)
    .filter(
      (key) => !isProse({ name: wordsIn(key) }) && peers.every((peer) => Object.hasOwn(peer, key)),
    )
    .map(
      (key) =>
        [
          key,
          judgeOfValues(
            peers.map((peer) => peer[key] ?? null),
            true,
          ),
        ] as const,
    )
  // Entries with nested blocks differ more often than the rows of a table do.
  const isFlat = peers.every((peer) => Object.values(peer).every(isScalar))
  const described = [...known].filter((key) => isProse({ name: wordsIn(key) })).length
  return ({ before, after }) => {
    if (!isRecord(after)) return `is ${kindOf(after)}, and the other entries are objects`
    const missing = common.map(([key]) => key).filter((key) => !Object.hasOwn(after, key))
    const unknown = Object.keys(after)
      .filter((key) => !known.has(key))
      .slice(0, fieldsMax)
    const isRenamed = unknown.some((key) =>
      missing.some(
        (other) => isMisspelling(key, other) || other.startsWith(key) || key.startsWith(other),
      ),
    )
    // An entry with fields of its own may be another variant, such as another type of volume.
    const isUniform =
      isFlat &&
      known.size === common.length + described &&
      (unknown.length === 0 || peers.length > 2)
    const isNeeded =
      unknown.length === 0 &&
      missing.some((key) => isEssential(wordsIn(key).slice(-1)) && isScalar(peers[0]?.[key]))
    if (missing.length > 0 && (isRenamed || isUniform || isNeeded)) {
      return `lacks ${shownNames(missing)}, which the other entries have`
    }
    for (const [key, judge] of common) {
      const [old, now] = [
        isRecord(before) ? memberOf(before, key) : undefined,
        memberOf(after, key),
      ]
      const what =
        now === undefined || now === old ? undefined : judge?.({ before: old, after: now })
      if (what !== undefined) return `its ${shownNames([key])} ${what}`
    }
    return undefined
  }
}

const forms: readonly (readonly [pattern: RegExp, name: string])[] = [
  [/^[a-z][a-z\d+]{1,20}:\/\/\S+$/, 'URLs'],
  [/^[^\s@]{1,64}@[\w-]+\.[\w.-]+$/, 'email addresses'],
  [/^[\w.-]+:\d{2,5}$/, 'hosts with a port'],
  [
    /^(\d{1,3}(\.\d{1,3}){3}|[\da-f]{0,4}:[\da-f]{0,4}:[\da-f:]{0,30})(\/\d{1,3})?$/i,
    'IP addresses',
  ],
]
const separators = [',', '|', ';', '\t']

function judgeOfValues(values: readonly Json[], haveOneType: boolean): Judge | undefined {
  const kind = shared(values, kindOf)
  if (kind === undefined || kind === 'blank') return undefined
  const texts = values.filter((value) => typeof value === 'string')
  const form =
    values.length > 2 && texts.length > 0
      ? forms.find(([pattern]) => texts.every((text) => pattern.test(text)))
      : undefined
  const separator = separators.find(
    (each) => (shared(texts, (text) => columnsIn(text, each)) ?? 0) > 2,
  )
  const widthOf = (row: Json | undefined): number | undefined =>
    isList(row)
      ? row.length
      : typeof row === 'string' && separator !== undefined
        ? columnsIn(row, separator)
        : undefined
  const width = values.length > 2 ? shared(values, widthOf) : undefined
  // Lists of names have any length. A row has columns of several types.
  const isRow =
    separator !== undefined ||
    values.every(
      (row) => isList(row) && (row.length > 3 || row.some((cell) => typeof cell === 'number')),
    )
  const joined = new Set(texts.slice(1).map((text, at) => `${texts[at]}${text}`))
  const isJoined = (text: string): boolean =>
    text.length > 8 && joined.has(text.replace(/[\s,;]+(- )?/, ''))
  return ({ before, after }) => {
    if (kindOf(after) !== kind) {
      // A value that becomes blank has a finding of its own.
      const isOdd = haveOneType && (before === undefined || !isBlank(after))
      return isOdd ? `is ${kindOf(after)}, and ${kind} in the other entries` : undefined
    }
    if (typeof after === 'string' && isJoined(after))
      return 'is two of the old entries run together'
    if (isRow && width !== undefined && widthOf(after) !== width)
      return `has ${widthOf(after) ?? 0} columns, and the other entries have ${width}`
    const isOff = form !== undefined && typeof after === 'string' && !form[0].test(after)
    return isOff ? `does not have the form of the other entries, which are ${form[1]}` : undefined
  }
}

function columnsIn(row: string, separator: string): number {
  return row.replace(/"[^"]{0,400}"/g, '').split(separator).length
}
