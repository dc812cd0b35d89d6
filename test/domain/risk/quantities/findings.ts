import type { Test } from 'tap'
import { configurationOf, type Finding } from '../../../../src/domain/risk/index.js'
import { findBrokenRelations, findQuantityFaults } from '../../../../src/domain/risk/rules.js'
import type { Json } from '../../../../src/core/signing/index.js'

type Values = Readonly<Record<string, Json>>

/** The keys are paths under one service.  */
export function findingsOf(
  before: Values,
  after: Values,
  root = '/prod/shop/',
): readonly Finding[] {
  const current = new Map(Object.entries(before).map(([name, value]) => [root + name, value]))
  const edits = Object.entries(after).map(([name, value]) => ({
    path: root + name,
    before: current.get(root + name),
    after: value,
  }))
  const subject = {
    edits,
    configuration: configurationOf(current),
  }
  return [...findQuantityFaults(subject), ...findBrokenRelations(subject)]
}

/** The rule is the only one that is more than a remark, or empty if there is none. */
export type Row = readonly [rule: string, name: string, before: Json, after: Json]

export function checkRows(t: Pick<Test, 'equal'>, rows: readonly Row[]): void {
  for (const [rule, name, before, after] of rows) {
    const grave = findingsOf({ [name]: before }, { [name]: after }).filter(
      ({ severity }) => severity !== 'low',
    )
    const rules = [...new Set(grave.map(({ ruleId }) => ruleId))].join()
    t.equal(rules, rule, `${name}: ${JSON.stringify(before)} -> ${JSON.stringify(after)}`)
  }
}
