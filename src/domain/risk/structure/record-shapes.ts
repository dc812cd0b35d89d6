/** Reports an entry that does not have the shape that all of its neighbours share. */
import { compareCodeUnits, type Json, type JsonObject } from '../../../core/signing/index.js'
import {
  isList,
  isRecord,
  isScalar,
  memberOf,
  type ComparedCollection,
  type Differences,
  type Node,
} from '../changes/differences.js'
import { findingAt, shownNames } from '../changes/wording.js'
import { sharedPrefixes } from '../impact/services.js'
import type { ConfigurationView, Finding } from '../subject.js'
import { collectionsOf, entriesOf, peersOf } from './collections.js'
import { isEssential, isProse, wordsIn } from './meanings.js'
import { isMisspelling } from './removed-settings.js'
import { isBlank } from './unfilled-values.js'

export function findOddRecords(
  differences: Differences,
  configuration: ConfigurationView | undefined,
): readonly Finding[] {
  // A shared prefix lies beside the folders of services, and is meant to hold other names than they do.
  const isShared = ({ path = '' }: Finding): boolean =>
    configuration !== undefined && sharedPrefixes(configuration).has(`${path}/`)
  return collectionsOf(differences)
    .flatMap(oddEntries)
    .filter((finding) => !isShared(finding))
}

/** Kubernetes lets a variable have a value, or say where to get one. */
const isReference = (value: Json | undefined): boolean =>
  isRecord(value) && Object.hasOwn(value, 'valueFrom')

function odd(place: Node, what: string): Finding {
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

function oddEntries(collection: ComparedCollection): readonly Finding[] {
  const [before] = entriesOf(collection)
  const written = [...collection.added, ...collection.edited]
  if (before.length < 2 || written.length === 0) return []
  const peers = peersOf(before)
  // The members of a record are entries of one kind only if there are enough to show it.
  if (!isList(collection.before) && (peers.length < 3 || peers.some(isReference))) return []
  const check = peers.length > 0 ? checkLikeRecords(peers) : checkLikeValues(before)
  return written.flatMap((entry) => {
    const isSetting = !entry.isItem && !isRecord(entry.after)
    const what = isSetting || isReference(entry.after) ? undefined : check?.(entry)
    return what === undefined ? [] : odd(entry, what)
  })
}

type ShapeCheck = (entry: Pick<Node, 'before' | 'after'>) => string | undefined

const fieldsMax = 32

function checkLikeRecords(peers: readonly JsonObject[]): ShapeCheck {
  const known = new Set(peers.flatMap((peer) => Object.keys(peer)))
  const common = Object.keys(peers[0] ?? {})
    .sort(compareCodeUnits)
    .slice(0, fieldsMax)
    .filter(
      (key) => !isProse({ name: wordsIn(key) }) && peers.every((peer) => Object.hasOwn(peer, key)),
    )
    .map((key) => [key, checkLikeValues(peers.map((peer) => peer[key] ?? null))] as const)
  // Entries with nested blocks differ more often than the rows of a table do.
  const isFlat = peers.every((peer) => Object.values(peer).every(isScalar))
  const described = [...known].filter((key) => isProse({ name: wordsIn(key) })).length
  return ({ before, after }) => {
    if (!isRecord(after)) return `is ${kindOf(after)}, and the other entries are objects`
    // A switch that is left out has a default.
    const missing = common
      .map(([key]) => key)
      .filter((key) => !Object.hasOwn(after, key) && typeof peers[0]?.[key] !== 'boolean')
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
    for (const [key, check] of common) {
      const old = isRecord(before) ? memberOf(before, key) : undefined
      const now = memberOf(after, key)
      const what =
        now === undefined || now === old ? undefined : check?.({ before: old, after: now })
      if (what !== undefined) return `its ${shownNames([key])} ${what}`
    }
    return undefined
  }
}

function checkLikeValues(values: readonly Json[]): ShapeCheck | undefined {
  const kind = shared(values, kindOf)
  if (kind === undefined || kind === 'blank') return undefined
  return ({ before, after }) => {
    // A value that becomes blank has a finding of its own.
    if (before !== undefined && isBlank(after)) return undefined
    return kindOf(after) === kind
      ? undefined
      : `is ${kindOf(after)}, and ${kind} in the other entries`
  }
}
