/** Reports entries that were all different and are no longer. */
import { counted } from '../../base/wording.js'
import type { Json } from '../../signing/index.js'
import {
  contentOf,
  isList,
  isScalar,
  memberOf,
  type Collection,
  type Differences,
} from '../changes/differences.js'
import { findingAt } from '../changes/wording.js'
import type { Finding } from '../subject.js'
import { collectionsOf, entriesOf } from './collections.js'
import { isProse } from './meanings.js'

export function findDuplicates(differences: Differences): readonly Finding[] {
  const assigned = new Set(
    differences.texts
      .filter(
        ({ before = '', format }) =>
          format.after === 'settings' && /^[\w.-]+ ?=/m.test(before) && !/^\[/m.test(before),
      )
      .map(({ path }) => path),
  )
  return collectionsOf(differences).flatMap((each) => {
    if (!isList(each.before)) return []
    // A name that a text assigns twice is read as a list.
    const isSetAgain =
      assigned.has(each.path) &&
      isScalar(memberOf(each.record.before, each.key)) &&
      isList(memberOf(each.record.after, each.key))
    const what = isSetAgain ? 'is now set twice, so one value hides the other' : repeated(each)
    if (what === undefined) return []
    const advice = 'Remove the copies, or give each entry its own value.'
    return findingAt(each, { ruleId: 'collection.duplicates', severity: 'medium', what, advice })
  })
}

const copiesIn = (values: readonly Json[]): number =>
  values.length - new Set(values.map(contentOf)).size

function repeated(place: Collection): string | undefined {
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
