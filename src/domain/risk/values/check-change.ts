import { caches } from '../../../base/caches.js'
import { groupedBy } from '../../../base/grouped-by.js'
import { shortId } from '../../../base/short-id.js'
import { setBeforeMark } from '../../../base/stored-marks.js'
import { readRuled } from '../../flags/index.js'
import { harmText } from '../../wording/index.js'
import { lookBack } from '../look-back.js'
import { compareCodeUnits, type Json, type JsonObject } from '../../../core/signing/index.js'
import { differencesOf } from '../changes/compare.js'
import { isScalar, type ChangedLeaf } from '../changes/differences.js'
import { findingAt } from '../changes/wording.js'
import type { RiskEdit, Finding, PastChange, Subject } from '../subject.js'
import { didHarm } from './accepted-values.js'
import { checkLeaves } from './check-leaves.js'
import { checkNames } from './names.js'
import { shownValue } from './setting.js'

/** Checks that the values of a change are plausible for their keys, based on values that were accepted before. */
export function checkValues(whole: Subject): readonly Finding[] {
  // Documents under /sys/ have their own schemas.
  const edits = whole.edits.filter(({ path }) => !path.startsWith('/sys/'))
  const subject = { ...whole, edits }
  return [
    ...edits.flatMap((edit) => checkKind({ ...edit, inside: '' })),
    ...differencesOf(whole).leaves.filter(isRequoted).flatMap(checkKind),
    ...checkFailedBefore(edits, subject.history),
    ...checkLeaves(whole),
    ...checkNewNames(whole),
    ...checkCoChanges(subject),
  ]
}

/** A new path beside one that is spelt almost the same was probably meant to replace its value. */
function checkNewNames(subject: Subject): readonly Finding[] {
  const { tree, nodes } = differencesOf(subject)
  return nodes.flatMap((folder) => {
    if (!folder.paths || `${folder.path}/`.startsWith('/sys/')) return []
    const values = tree.childrenOf(folder).filter(({ paths }) => !paths)
    const pathsOf = (isNew: boolean): readonly string[] =>
      values.filter(({ before }) => (before === undefined) === isNew).map(({ path }) => path)
    return checkNames(pathsOf(true), pathsOf(false))
  })
}

/** Inside a value, new quotes are as often a repair as a slip. They are a slip if they part it from its neighbours. */
function isRequoted({ path, inside, key, before, after, record }: ChangedLeaf): boolean {
  if (inside === '' || typeof before === typeof after || path.startsWith('/sys/')) return false
  if (!/^(\d+ \d+|(true|false) (true|false))$/.test(`${String(before)} ${String(after)}`))
    return false
  // A template takes any text that is not empty for true.
  if (after === 'false' && key !== 'value') return true
  const types = typesIn(record.after ?? {})
  return types.get(typeof after)?.length === 1 && types.has(typeof before) && types.size === 2
}

/** Each changed member of a record asks about the same others. */
const typesIn = caches.memoize((record: JsonObject): ReadonlyMap<string, readonly Json[]> =>
  groupedBy(Object.values(record).filter(isScalar), (value) => typeof value),
)

/** Reports a change of type, such as from 30 to `"30"`, which many programs do not accept. */
function checkKind(edit: RiskEdit & { readonly inside: string }): readonly Finding[] {
  const { path, inside, before, after } = edit
  if (before == null || after == null || typeof before === typeof after) return []
  if (inside === '' && isKillSwitch(path, before, after)) return []
  // Only a string can hold the thousandths of a CPU.
  const isCpu = /cpu[^/]*(\/[^/]*)?$/i.test(path + inside)
  if (isCpu && [before, after].every(isCpuAmount)) return []
  return [
    findingAt(edit, {
      ruleId: 'values.kind',
      severity: 'medium',
      what: `changes type from ${typeof before} to ${typeof after}`,
      advice: 'Keep the old type, unless the services that read it expect the new one.',
    }),
  ]
}

/** Readers of a flag get a value of the same type, whether it is stored plain or chosen among variants. */
function isKillSwitch(path: string, before: Json, after: Json): boolean {
  const [flag, plain] = typeof before === 'object' ? [before, after] : [after, before]
  const variants = Object.values(readRuled(path, flag)?.flag?.variants ?? {})
  return variants.length > 0 && variants.every((value) => typeof value === typeof plain)
}

function isCpuAmount(value: Json): boolean {
  return typeof value === 'number' || (typeof value === 'string' && /^[\d.]+m?$/.test(value))
}

function checkFailedBefore(
  edits: readonly RiskEdit[],
  history: readonly PastChange[],
): readonly Finding[] {
  const after = new Map(edits.map((edit) => [edit.path, JSON.stringify(edit.after)]))
  const harmful = new Map<string, PastChange>()
  for (const past of history.filter(didHarm)) {
    for (const { path, after: then } of past.edits) {
      const now = after.get(path)
      if (now !== undefined && now === JSON.stringify(then)) harmful.set(path, past)
    }
  }
  return [...harmful].map(([path, { changeId, outcome }]) => ({
    ruleId: 'values.failed-before',
    severity: 'high',
    path,
    message: `${shownValue({ name: path, text: after.get(path) ?? '' })}${setBeforeMark}${shortId(changeId)}, which ${harmText(outcome === 'blamed')}`,
    advice: `${lookBack({ changeId, outcome }, path)} Say in your reason what is different now.`,
  }))
}

/**
 * Reports keys that usually changed together with an edited key but are missing here (Rex, NSDI 2020). Very large past
 * changes, such as imports, are ignored because they do not show which keys belong together.
 */
function checkCoChanges({ edits: now, history, configuration }: Subject): readonly Finding[] {
  const written = new Set(now.map(({ path }) => path))
  const changesOf = new Map<string, PastChange[]>([...written].map((path) => [path, []]))
  for (const past of history) {
    if (past.isExcerpt === true || past.edits.length > editsMax) continue
    for (const path of new Set(past.edits.map((edit) => edit.path))) changesOf.get(path)?.push(past)
  }
  return [...changesOf].flatMap(([path, withIt]) => {
    const missing = [...companions(withIt)]
      .filter(
        ([other, times]) =>
          times >= supportMin && times / withIt.length >= confidenceMin && !written.has(other),
      )
      .filter(([other]) => configuration.valueAt(other) !== undefined)
      .sort(([a, m], [b, n]) => n - m || compareCodeUnits(a, b))
    const [first] = missing
    if (first === undefined) return []
    const names = missing.slice(0, namesMax).map(([other]) => other)
    return {
      ruleId: 'values.missing-change',
      severity: 'low',
      path,
      message: `changed together with ${names.join(', ')} in ${first[1]} of ${withIt.length} changes, but not in this one`,
      advice: 'Check whether those paths must change too.',
    }
  })
}

const editsMax = 50
const supportMin = 3
const confidenceMin = 0.7
const namesMax = 3

function companions(changes: readonly PastChange[]): ReadonlyMap<string, number> {
  const times = new Map<string, number>()
  for (const { edits } of changes) {
    for (const path of new Set(edits.map((edit) => edit.path))) {
      times.set(path, (times.get(path) ?? 0) + 1)
    }
  }
  return times
}
