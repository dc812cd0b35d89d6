/** Measures the whole risk report on labelled changes: how many bad ones it flags, and how many good ones. */
import path from 'node:path'
import { groupedBy } from '../../../src/base/grouped-by.js'
import type { Finding } from '../../../src/domain/risk/index.js'
import { readLabelledChanges } from './labelled-changes.js'
import { areaUnderCurve } from './measures.js'
import { changesPerCluster, reportOn, type ReportedChange } from './replay-changes.js'
import type { Evaluate, Section, Table } from './section.js'

/** A smaller group gets no row of its own. */
const groupMin = 20

export const evaluateHistory: Evaluate = (folder) =>
  evaluateChanges(path.join(folder, 'history.jsonl'))

/** With `listsMisses`, the section names each missed change and each false alarm. */
export async function evaluateChanges(file: string, listsMisses = false): Promise<Section> {
  const changes = await reportOn(readLabelledChanges(file))
  const groups = [...groupedBy(changes, ({ group }) => group)]
    .filter(([, members]) => members.length >= groupMin && members.length < changes.length)
    .map(([name, members]) => figuresOf(name, members))
  const all = figuresOf('all', changes)
  const misses = changes.filter((change) => change.isBad !== isFlagged(change))
  return {
    title: `Risk reports on ${path.basename(file)}`,
    protocol: [
      `Each change is previewed on a state machine that holds the old values of up to ${changesPerCluster} changes, but no new value.`,
      'A change is flagged if its tier is medium or high. A bad change is one that is labelled harmful or reverted.',
    ],
    details: listsMisses ? misses.flatMap(linesOfMiss) : [],
    tables: [tableOfRules(changes), tableOfFigures([...groups, all])],
    json: {
      all,
      groups,
      changes: changes.map(({ id, isBad, report }) => ({
        id,
        isBad,
        tier: report.tier,
        findings: report.findings.map((finding) => ({ ...finding })),
      })),
    },
  }
}

function isFlagged({ report }: ReportedChange): boolean {
  return report.tier === 'medium' || report.tier === 'high'
}

type Figures = Readonly<{
  name: string
  bad: number
  caught: number
  good: number
  falseAlarms: number
  auc: number | null
}>

function figuresOf(name: string, changes: readonly ReportedChange[]): Figures {
  const bad = changes.filter(({ isBad }) => isBad)
  const good = changes.filter(({ isBad }) => !isBad)
  const scored = changes.map(({ isBad, report }) => ({ bad: isBad, score: report.scorePpm }))
  return {
    name,
    bad: bad.length,
    caught: bad.filter(isFlagged).length,
    good: good.length,
    falseAlarms: good.filter(isFlagged).length,
    auc: areaUnderCurve(scored) ?? null,
  }
}

function tableOfFigures(figures: readonly Figures[]): Table {
  const share = (part: number, whole: number): string | null =>
    whole === 0 ? null : `${part} of ${whole} (${((100 * part) / whole).toFixed(1)} %)`
  return {
    caption: 'Flagged changes',
    columns: ['changes', 'bad', 'good', 'AUC'],
    rows: figures.map(({ name, bad, caught, good, falseAlarms, auc }) => [
      name,
      share(caught, bad),
      share(falseAlarms, good),
      auc,
    ]),
    digits: 3,
  }
}

function gravestOf({ report }: ReportedChange): readonly Finding[] {
  return report.findings.filter(({ severity }) => severity !== 'low')
}

function tableOfRules(changes: readonly ReportedChange[]): Table {
  const rated = changes.map((change) => ({
    isBad: change.isBad,
    grave: new Set(gravestOf(change).map(({ ruleId }) => ruleId)),
    any: new Set(change.report.findings.map(({ ruleId }) => ruleId)),
  }))
  const rules = [...new Set(rated.flatMap(({ any }) => [...any]))].sort()
  return {
    caption: 'Changes with a medium or high finding of each rule, and with only low ones',
    columns: ['rule', 'bad', 'good', 'good, by it alone', 'low on bad', 'low on good'],
    rows: rules.map((rule) => {
      const grave = rated.filter((one) => one.grave.has(rule))
      const low = rated.filter((one) => one.any.has(rule) && !one.grave.has(rule))
      return [
        rule,
        grave.filter(({ isBad }) => isBad).length,
        grave.filter(({ isBad }) => !isBad).length,
        grave.filter((one) => !one.isBad && one.grave.size === 1).length,
        low.filter(({ isBad }) => isBad).length,
        low.filter(({ isBad }) => !isBad).length,
      ]
    }),
    digits: 0,
  }
}

/** Names the change, and gives the first finding of each rule that decided its tier. */
function linesOfMiss(change: ReportedChange): readonly string[] {
  const { id, group, isBad, report } = change
  const grave = gravestOf(change)
  const byRule = groupedBy(grave.length > 0 ? grave : report.findings, ({ ruleId }) => ruleId)
  return [...byRule.values()]
    .flatMap((findings) => findings.slice(0, 1))
    .map(({ ruleId, path = '', message }) => `${ruleId} ${path}: ${message.replace(/\s+/g, ' ')}`)
    .concat(byRule.size === 0 ? 'no findings' : [])
    .map((said) => `${isBad ? 'missed' : 'false alarm'} ${id} (${group}): ${said}`)
}
