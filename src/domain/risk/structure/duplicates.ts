/** Reports entries that were all different and are no longer. */
import { counted } from '../../../base/wording.js'
import type { Json } from '../../../core/signing/index.js'
import {
  contentOf,
  isList,
  isScalar,
  memberOf,
  type ComparedCollection,
  type Differences,
} from '../changes/differences.js'
import { hiddenMark } from '../changes/read-documents.js'
import { findingAt, shownNames } from '../changes/wording.js'
import type { Finding } from '../subject.js'
import { collectionsOf, entriesOf } from './collections.js'
import { isProse } from './meanings.js'

export function findDuplicates(differences: Differences): readonly Finding[] {
  const assigned = new Set(
    differences.texts
      .filter(
        ({ before = '', format }) => format.after === 'settings' && /^[\w.-]+ *=/m.test(before),
      )
      .map(({ path }) => path),
  )
  return collectionsOf(differences).flatMap((each) => {
    const what = isList(each.before)
      ? ((assigned.has(each.path) ? setAgain(each) : undefined) ?? repeated(each) ?? pasted(each))
      : repeatedName(each)
    if (what === undefined) return []
    const advice = 'Remove the copies, or give each entry its own value.'
    return findingAt(each, { ruleId: 'collection.duplicates', severity: 'medium', what, advice })
  })
}

/** A name that a text assigns twice is read as a list. */
function setAgain({ key, record }: ComparedCollection): string | undefined {
  const before = memberOf(record.before, key)
  const after = memberOf(record.after, key)
  // The names of systemd, such as `Environment` and `After`, add up.
  const addsUp = /^[A-Z][a-z]/.test(key) && !/^"?\w+"?$/.test(contentOf(before))
  return isScalar(before) && isList(after) && !addsUp
    ? 'is now set twice, so one value hides the other'
    : undefined
}

function repeatedName({ added }: ComparedCollection): string | undefined {
  const name = added.find(({ key }) => key.endsWith(hiddenMark))?.key.slice(0, -hiddenMark.length)
  return name && `now has ${shownNames([name])} twice, so one value hides the other`
}

const linesMax = 50

/** Lines of one form each had their own address or file, and a new one repeats that of another. */
function pasted({ before = [], added }: ComparedCollection): string | undefined {
  const split = (line: Json | undefined): readonly string[] =>
    typeof line === 'string' ? line.split(/\s+/, 20) : []
  const lines = Object.values<Json>(before).slice(0, linesMax).map(split)
  const isPasted = (words: readonly string[]): boolean => {
    const alike = lines.filter(({ length }) => length === words.length)
    return words.some((word, at) => {
      const column = new Set(alike.map((line) => line[at]))
      const isOwn = /^[\d.]{7,15}:\d+$|^\/[\w/-]+\.(?!sh|py|rb|php)\w+$|id=\d+$/.test(word)
      return isOwn && alike.length > 1 && column.size === alike.length && column.has(word)
    })
  }
  return added.slice(0, linesMax).some(({ after }) => isPasted(split(after)))
    ? 'gets a line with the address, file or id of another, and each line had its own'
    : undefined
}

const copiesIn = (values: readonly Json[]): number =>
  values.length - new Set(values.map(contentOf)).size

function repeated(place: ComparedCollection): string | undefined {
  const [before, after] = entriesOf(place)
  if (before.length < 2 || isProse(place) || /^(command|args|arguments)$/.test(place.key))
    return undefined
  // Amounts may well repeat.
  const isNamed =
    /(id|port)s$/i.test(place.key) ||
    before.every((entry) => typeof entry !== 'number' && /[a-z.]/i.test(contentOf(entry)))
  const copies = isNamed && copiesIn(before) === 0 ? copiesIn(after) : 0
  return copies === 0
    ? undefined
    : `gets ${counted(copies, 'duplicate')} among its ${after.length} entries`
}
