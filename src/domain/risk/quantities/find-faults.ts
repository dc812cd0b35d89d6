/** Runs the rules about numbers, switches, versions, schedules and patterns (docs/reference/findings.md). */
import type { Json } from '../../../core/signing/index.js'
import { differencesOf } from '../changes/compare.js'
import {
  isRecord,
  type ChangedLeaf,
  type ChangedRecord,
  type Node,
  type DifferencePlace,
} from '../changes/differences.js'
import { findingAt, type RiskWording } from '../changes/wording.js'
import type { Finding, Subject } from '../subject.js'
import { checkAmount } from './amounts.js'
import { changedSetting, phraseOf, type ChangedSetting } from './changed-setting.js'
import { checkRange, checkStep } from './known-ranges.js'
import { checkMode } from './modes.js'
import { checkPattern, newPatternBudget } from './patterns.js'
import { checkSchedule } from './schedules.js'
import { checkSwitch } from './switches.js'
import { checkVersion } from './versions.js'
import { checkWeights, weightName } from './weights.js'

type Check = (setting: ChangedSetting) => RiskWording | undefined

export function findQuantityFaults(
  subject: Pick<Subject, 'edits' | 'configuration'>,
): readonly Finding[] {
  const { leaves, lists, records } = differencesOf(subject)
  const budget = newPatternBudget()
  const pattern: Check = (setting) => checkPattern(setting, budget)
  // A value gets one finding, and the rules that know more about it come first.
  const checks: readonly Check[] = [
    checkRange,
    checkSwitch,
    checkMode,
    checkStep,
    checkSchedule,
    checkVersion,
    checkAmount,
    pattern,
  ]
  const findings: Finding[] = []
  const report = (
    place: Pick<DifferencePlace, 'path' | 'inside'>,
    wording: RiskWording | undefined,
  ): void => {
    if (wording !== undefined) findings.push(findingAt(place, wording))
  }
  // Documents under /sys/ have their own rules.
  const isOurs = ({ path }: DifferencePlace): boolean => !`${path}/`.startsWith('/sys/')
  const ours = leaves.filter(isOurs)
  // The finding about a group stands for those about its members.
  const reported = new Set<Json | undefined>()
  const groups = [...lists, ...records.filter(mayBeGroup)].filter(isOurs)
  for (const group of groups) {
    const found = checkWeights(group, group)
    if (found?.severity === 'medium') reported.add(group.after)
    report(group, found)
  }
  const replaced = ours.filter(({ before, after }) => before !== undefined && after !== undefined)
  const added = ours.filter(({ before }) => before === undefined)
  for (const leaf of [...replaced, ...added].slice(0, valuesMax)) {
    if (!reported.has(leaf.record.after)) report(leaf, worstOf(leaf, checks))
  }
  for (const record of records.filter(isOurs)) {
    for (const key of patternKeys(record)) report(record, worstOf(key, [pattern]))
  }
  return findings
}

/** Bounds the time of one report. `extent.many-values` reports a larger change. */
const valuesMax = 5000

function worstOf(leaf: ChangedLeaf, checks: readonly Check[]): RiskWording | undefined {
  const setting = changedSetting(leaf)
  if (setting === undefined) return undefined
  let remark: RiskWording | undefined
  for (const check of checks) {
    const found = check(setting)
    if (found === undefined) continue
    if (found.severity === 'low') remark ??= found
    else return isExperiment(setting, found) ? { ...found, severity: 'low' } : found
  }
  return remark
}

/** Debugging, shrinking and prereleases are what a development environment is for. Mistakes still count there. */
function isExperiment({ names, context, name }: ChangedSetting, { ruleId }: RiskWording): boolean {
  // A few instances that try the next release come and go.
  if (
    /^quantity\.(cut|zero)$/.test(ruleId) &&
    /replica/.test(name) &&
    / (canary|next|preview) /.test(context)
  )
    return true
  const isDeliberate = /^(switch|version)\.|^quantity\.(cut|zero|rollout)$/.test(ruleId)
  return (
    isDeliberate &&
    names.slice(0, -1).some((name) => /^(dev|development|qa|sandbox|staging|test)$/.test(name))
  )
}

/** A pattern can be a key, as in `location ~ ^/a { ... }`. */
function patternKeys(record: ChangedRecord): readonly ChangedLeaf[] {
  const { before = {}, after = {}, added } = record
  // The key of a node may be cut off.
  return Object.keys(added.length === 0 ? {} : after)
    .filter((key) => /[*+]/.test(key) && !Object.hasOwn(before, key))
    .map((key) => ({ ...record, before: undefined, after: key.replace(/^\w+ ~\*? /, '') }))
}

/** Most records change a plain number, and then their unchanged members need not be read. */
function mayBeGroup({ name, added, removed, edited }: ChangedRecord): boolean {
  const isMember = ({ key, before, after }: Node): boolean =>
    isRecord(after ?? before) || weightName.test(phraseOf(key))
  return weightName.test(name.join(' ')) || [...edited, ...added, ...removed].some(isMember)
}
