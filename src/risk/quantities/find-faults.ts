/** Runs the rules about numbers, switches, versions, schedules, dates, networks and patterns (docs/risk.md). */
import type { Json } from '../../signing/index.js'
import { differencesOf } from '../changes/compare.js'
import type { ChangedLeaf, ChangedList, Place } from '../changes/differences.js'
import { findingAt, type Wording } from '../changes/wording.js'
import type { Finding, Subject } from '../subject.js'
import { wordsOf } from '../values/names.js'
import { checkAmount } from './amounts.js'
import { changedSetting, type ChangedSetting } from './changed-setting.js'
import { checkDate } from './dates.js'
import { checkRange, checkStep } from './known-ranges.js'
import { checkMode } from './modes.js'
import { checkNetwork } from './networks.js'
import { checkPattern, newPatternBudget } from './patterns.js'
import { checkManySwitches, checkRenamedUnit } from './records.js'
import { checkRelations } from './relations.js'
import { checkSchedule } from './schedules.js'
import { surroundingsOf, type Surroundings } from './surroundings.js'
import { checkSwitch } from './switches.js'
import { checkVersion } from './versions.js'
import { checkWeights, weightName } from './weights.js'

type Check = (setting: ChangedSetting) => Wording | undefined

export function findQuantityFaults(
  subject: Pick<Subject, 'edits' | 'configuration' | 'now'>,
): readonly Finding[] {
  const { leaves, lists, records } = differencesOf(subject)
  const surroundings = surroundingsOf(subject)
  const budget = newPatternBudget()
  const related: Check = (setting) => checkRelations(setting, surroundings)
  // A value gets one finding, and the rules that know more about it come first.
  const checks: readonly Check[] = [
    checkRange,
    checkSwitch,
    checkMode,
    checkStep,
    checkNetwork,
    (setting) => checkDate(setting, subject.now),
    checkSchedule,
    checkVersion,
    checkAmount,
    related,
    (setting) => checkPattern(setting, budget),
  ]
  const findings: Finding[] = []
  const report = (place: Pick<Place, 'path' | 'inside'>, wording: Wording | undefined): void => {
    if (wording !== undefined) findings.push(findingAt(place, wording))
  }
  // Documents under /sys/ have their own rules.
  const isOurs = ({ path }: Place): boolean => !`${path}/`.startsWith('/sys/')
  const ours = leaves.filter(isOurs)
  const weighed = new Set<Json | undefined>()
  for (const group of [...lists, ...records].filter(isOurs)) {
    const found = checkWeights(group, group)
    if (found?.severity === 'medium') weighed.add(group.after)
    report(group, found)
  }
  for (const leaf of ours) if (!weighed.has(leaf.record.after)) report(leaf, worstOf(leaf, checks))
  for (const list of lists.filter(isOurs)) report(list, worstOf(lengthOf(list), [related]))
  for (const record of records.filter(isOurs)) {
    report(record, checkRenamedUnit(record) ?? checkManySwitches(record))
  }
  for (const [path, wording] of weightsOfPaths(ours, surroundings))
    report({ path, inside: '' }, wording)
  return findings
}

function worstOf(leaf: ChangedLeaf, checks: readonly Check[]): Wording | undefined {
  const setting = changedSetting(leaf)
  if (setting === undefined) return undefined
  let remark: Wording | undefined
  for (const check of checks) {
    const found = check(setting)
    if (found === undefined) continue
    if (found.severity === 'low') remark ??= found
    else return isExperiment(setting, found) ? { ...found, severity: 'low' } : found
  }
  return remark
}

/** Debugging, shrinking and prereleases are what a development environment is for. Mistakes still count there. */
function isExperiment({ names }: ChangedSetting, { ruleId }: Wording): boolean {
  const isDeliberate = /^(switch|version)\.|^quantity\.(cut|zero|rollout)$/.test(ruleId)
  return (
    isDeliberate &&
    names.slice(0, -1).some((name) => /^(dev|development|qa|sandbox|staging)$/.test(name))
  )
}

/** The length of a list of members is a number that a quorum depends on. */
function lengthOf(list: ChangedList): ChangedLeaf {
  return { ...list, before: list.before?.length, after: list.after?.length }
}

/** An import gives each weight a path of its own, such as `/hosts/east/weight`. */
function weightsOfPaths(
  leaves: readonly ChangedLeaf[],
  surroundings: Surroundings,
): ReadonlyMap<string, Wording | undefined> {
  const found = new Map<string, Wording | undefined>()
  for (const { path, name, parent } of leaves) {
    if (parent !== undefined || !weightName.test(name.join(' '))) continue
    const segments = path.split('/').slice(0, -2)
    const [holder, group] = [segments.join('/'), surroundings.above(path)]
    if (group === undefined || found.has(holder)) continue
    found.set(holder, checkWeights({ name: wordsOf(segments.at(-1) ?? '') }, group))
  }
  return found
}
