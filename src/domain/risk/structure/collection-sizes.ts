/** Reports a collection that loses most of its entries, or that grows by a multiple. */
import { counted } from '../../../base/wording.js'
import {
  isList,
  isRecord,
  isScalar,
  type ComparedCollection,
  type Differences,
} from '../changes/differences.js'
import { findingAt } from '../changes/wording.js'
import type { Finding } from '../subject.js'
import { collectionsOf, entriesOf, peersOf } from './collections.js'
import {
  isDispensable,
  isEssential,
  isGuard,
  isProse,
  lastWord,
  vocabulary,
  wordsIn,
} from './meanings.js'
import { isMoved } from './moves.js'

export function findResizedCollections(differences: Differences): readonly Finding[] {
  return collectionsOf(differences).flatMap((collection) => {
    if (collection.removed.length <= collection.added.length) return multiplied(collection) ?? []
    if (isMoved(differences, collection.removed)) return []
    return emptied(collection) ?? fewerStages(collection) ?? shrunk(collection) ?? []
  })
}

function isSpare(collection: ComparedCollection): boolean {
  if (isDispensable(collection.name) || isProse(collection) || collection.name.includes('command'))
    return true
  return collection.removed.every(({ key, isItem, before }) =>
    isDispensable(wordsIn(isItem && typeof before === 'string' ? before : key)),
  )
}

/** A table has entries of one kind. The members of another record are settings, which have defaults. */
function isTable(collection: ComparedCollection): boolean {
  const [before] = entriesOf(collection)
  // The lines of a program are no entries.
  if (isList(collection.before))
    return !before.some((line) => typeof line === 'string' && /[[{(]$/.test(line))
  if (peersOf(before).length > 0) return true
  const isSwitch = typeof before[0] === 'boolean'
  return before.every((entry) => typeof entry === typeof before[0] && !isRecord(entry)) && !isSwitch
}

/** An empty list of these admits nobody, or everybody. */
const isAdmitted = vocabulary('allow allowed allowlist whitelist trusted admin approver')

const lossAdvice =
  'If a program made this value, check that it ran to its end and had all of its input.'

function emptied(collection: ComparedCollection): Finding | undefined {
  const [before, after] = entriesOf(collection)
  const isRemoved = collection.after === undefined
  if (after.length > 0) return undefined
  // A removed block of settings is evaluated by its name, in removed-settings.ts.
  const isGone = isRemoved || collection.ofPaths !== undefined
  if (isGone && (before.length < 4 || collection.isItem || !isTable(collection))) return undefined
  // A member that is removed with its name falls back to a default. An empty one does not.
  const hasDefault = isRemoved && collection.parent !== undefined
  const isNamedAsNeeded =
    isEssential(lastWord(collection)) ||
    isGuard(collection.name) ||
    (!isRemoved && isAdmitted(collection.name))
  const isNeeded = isNamedAsNeeded || (!hasDefault && before.length > (isTable(collection) ? 1 : 2))
  return findingAt(collection, {
    ruleId: 'collection.emptied',
    severity: isSpare(collection) || !isNeeded ? 'low' : before.length >= 10 ? 'high' : 'medium',
    what:
      before.length === 1 ? 'loses its only entry' : `loses all of its ${before.length} entries`,
    advice: lossAdvice,
  })
}

const isStages = vocabulary('stage wave phase ring batch rollout canary ramp')

function fewerStages(collection: ComparedCollection): Finding | undefined {
  const { before, after, name } = collection
  if (!isList(before) || !isList(after) || after.length * 2 > before.length) return undefined
  if (!isStages(name.includes('steps') ? collection.words : lastWord(collection))) return undefined
  return findingAt(collection, {
    ruleId: 'order.fewer-stages',
    severity: 'medium',
    what: `goes from ${before.length} stages to ${after.length}`,
    advice: 'Keep a small first stage, so that a fault shows before it reaches everybody.',
  })
}

function shrunk(collection: ComparedCollection): Finding | undefined {
  const [before, after] = entriesOf(collection)
  const lost = before.length - after.length
  const isMost = lost >= 3 && lost * 2 >= before.length
  if (after.length === 0 || !(isMost || (lost >= 10 && lost * 3 >= before.length))) return undefined
  // A small pool is halved whenever its machines have been replaced.
  const isGrave = isTable(collection)
    ? lost >= 8 || (lost >= 4 && lost * 5 >= before.length * 3)
    : lost >= 5 && lost * 3 >= before.length * 2
  return findingAt(collection, {
    ruleId: 'collection.shrunk',
    severity: isGrave && !isSpare(collection) ? 'medium' : 'low',
    what: `shrinks from ${before.length} to ${counted(after.length, 'entry', 'entries')}`,
    advice: lossAdvice,
  })
}

function multiplied(collection: ComparedCollection): Finding | undefined {
  const [before, after] = entriesOf(collection)
  const gained = after.length - before.length
  const isMultiple =
    gained >= before.length * (gained >= 40 ? 1 : 2) && gained >= (before.length < 10 ? 50 : 20)
  if (before.length < 2 || !isMultiple || isProse(collection)) return undefined
  const isOfOneKind =
    isList(collection.before) || after.every(isScalar) || peersOf(after).length > 0
  return findingAt(collection, {
    ruleId: 'collection.multiplied',
    severity: isOfOneKind ? 'medium' : 'low',
    what: `grows from ${before.length} to ${after.length} entries`,
    advice: 'Check that every reader can hold that many.',
  })
}
