/** Reports changes to lists in which the position matters: stages, steps, columns. */
import type { Json } from '../../signing/index.js'
import { isRecord, memberOf, type ChangedList, type Differences } from '../changes/differences.js'
import { findingAt } from '../changes/wording.js'
import type { Finding } from '../subject.js'
import { isDenial, isDispensable, lastWord, nearWords, vocabulary, wordsIn } from './meanings.js'
import { isMoved } from './moves.js'

export function findBrokenSequences(differences: Differences): readonly Finding[] {
  return differences.lists.flatMap((list) => {
    if (list.before === undefined || list.after === undefined || list.after.length === 0) return []
    return fewerStages(list) ?? lostPrecaution(differences, list) ?? reordered(list) ?? []
  })
}

const isStages = vocabulary('stage wave phase ring batch rollout canary ramp')
const isSteps = vocabulary(`
  step stage wave phase ring pipeline chain middleware interceptor filter handler order sequence task job hook
  processor plugin command script migration rollout promotion`)
const isPositional = vocabulary('column enum shard partition ordinal field')
const isPrecaution = vocabulary(`
  backup snapshot test smoke verify validate validation check healthcheck approval approve review gate canary
  staging bake soak pause analysis drain cordon auth authn authz authenticate authentication authorize
  ratelimit limiter throttle breaker redact sanitize scan migrate warmup`)

/** The words that say what an item is: its text, or its names and their short values. */
function wordsOfItem(item: Json | undefined): readonly string[] {
  if (!isRecord(item)) return typeof item === 'string' ? wordsIn(item) : []
  const keys = Object.keys(item)
  const names = ['name', 'id', 'type', 'step', 'stage', 'run', 'action', 'env'].map((key) =>
    memberOf(item, key),
  )
  return [...(keys.length === 1 ? keys : []), ...names].flatMap((name) =>
    typeof name === 'string' ? wordsIn(name) : [],
  )
}

function fewerStages(list: ChangedList): Finding | undefined {
  const { before = [], after = [] } = list
  const isRollout =
    isStages(lastWord(list)) || (isSteps(lastWord(list)) && isStages(nearWords(list)))
  const isCut = after.length === 1 || after.length * 2 <= before.length
  if (!isRollout || after.length >= before.length || !isCut) return undefined
  return findingAt(list, {
    ruleId: 'order.fewer-stages',
    severity: 'medium',
    what: `goes from ${before.length} stages to ${after.length}`,
    advice: 'Keep a small first stage, so that a fault shows before it reaches everybody.',
  })
}

function lostPrecaution(differences: Differences, list: ChangedList): Finding | undefined {
  const { before = [], after = [] } = list
  if (isDenial(list.name) || isDispensable(list.name)) return undefined
  if (!isSteps(lastWord(list)) && !isPrecaution(list.name)) return undefined
  const left = new Set(after.flatMap(wordsOfItem))
  const lost = [...list.removed, ...list.edited.map(({ from }) => from)].find((from) => {
    const words = wordsOfItem(before[from])
    const missing = words.filter((word) => !left.has(word))
    return (
      isPrecaution(missing) &&
      !isDispensable(words) &&
      !isMoved(differences, [[list.key, before[from]]])
    )
  })
  if (lost === undefined || after.length >= before.length) return undefined
  return findingAt(list, {
    ruleId: 'removed.safeguard',
    severity: 'medium',
    what: `loses step ${lost + 1} of ${before.length}, which is named like a precaution`,
    advice: 'Keep the step, or say what takes its place.',
  })
}

function reordered(list: ChangedList): Finding | undefined {
  const what = positionLost(list)
  if (what === undefined) return undefined
  return findingAt(list, {
    ruleId: 'order.changed',
    severity: 'medium',
    what,
    advice: 'Check whether a reader depends on the order. Add new entries at the end.',
  })
}

function positionLost(list: ChangedList): string | undefined {
  const { before = [], after = [], matches } = list
  if (isPositional(lastWord(list)) && matches.some(({ from, to }) => from !== to)) {
    const isByName = list.name.at(-1) === 'fields' && !list.isReordered
    const isDisplay = /display|visible|ui|dashboard|form|log|search/.test(list.words.join(' '))
    if (!isByName && !isDisplay) return 'entries change their positions'
  }
  if (isSteps(lastWord(list))) {
    let latest = -1
    for (const { from } of matches) {
      const isCareful = (at: number): boolean => isPrecaution(wordsOfItem(before[at]))
      if (from < latest && isCareful(from) && !isCareful(latest)) {
        return `step ${from + 1}, which is named like a precaution, moves behind step ${latest + 1}`
      }
      latest = Math.max(latest, from)
    }
  }
  if (before.length < 3 || !isOrdered(lastWord(list))) return undefined
  const fields = isRecord(before[0]) ? Object.keys(before[0]).slice(0, 16) : [undefined]
  const isBroken = fields.some(
    (field) => rises(before, field, 1) && rises(after, field, -Infinity) && !rises(after, field, 0),
  )
  return isBroken ? 'its numbers were rising, and are out of order' : undefined
}

const isOrdered = vocabulary(
  'stage wave phase ring step tier bucket bracket threshold band level migration',
)

/** Returns true if all items have a number, and each exceeds the one before it by `stepMin` or more. */
function rises(items: readonly Json[], field: string | undefined, stepMin: number): boolean {
  const numbers = items.map((item) =>
    field !== undefined && isRecord(item) ? memberOf(item, field) : item,
  )
  return numbers.every((number, at) => {
    const previous = numbers[at - 1]
    if (typeof number !== 'number') return false
    return typeof previous !== 'number' || Math.sign(number - previous) >= stepMin
  })
}
