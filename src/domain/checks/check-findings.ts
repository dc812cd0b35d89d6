/**
 * A check's findings travel as lines of its signed text, which older clients show as they are:
 * `warning at /prod/shop/pods in "0.script" line 3: the message`.
 */
import { definedFields } from '../../base/defined-fields.js'
import type { Finding, Severity } from '../risk/index.js'
import { escapeLine } from '../wording/index.js'

/** The levels of SARIF, worst first. */
export const findingLevels = ['error', 'warning', 'note'] as const

export interface FindingPlace {
  /** A value, or the folder of a section. */
  readonly path?: string
  /** The place inside the value: names and list positions, joined by dots. */
  readonly member?: string
  /** The line of a text, counted from 1. */
  readonly line?: number
}

export interface ReportedFinding extends FindingPlace {
  readonly level: (typeof findingLevels)[number]
  readonly message: string
}

/** It is shown beside the findings of the risk report, and has no part in the rating. */
export interface CheckFinding extends Finding, ReportedFinding {
  readonly check: string
  /** The service whose trial found it. */
  readonly triedBy?: string
}

export const isOfCheck = (finding: Finding): finding is CheckFinding => 'check' in finding

// More would push the diff off an approver's screen.
export const checkFindingsMax = 20

/** The message must be a single line. */
export function writeFinding({ level, path, member = '', line, message }: ReportedFinding): string {
  const words = [
    level,
    ...(path === undefined ? [] : ['at', path]),
    ...(member === '' ? [] : ['in', JSON.stringify(member)]),
    ...(line === undefined ? [] : ['line', line]),
  ]
  return `${words.join(' ')}: ${message}`
}

const findingForm =
  /^(\w+)(?: at (\/\S*)(?: in ("(?:[^"\\\p{Cc}]|\\["\\bfnrt])*"))?(?: line ([1-9]\d{0,8}))?)?: (.+)$/u

const severities: Readonly<Record<ReportedFinding['level'], Severity>> = {
  error: 'high',
  warning: 'medium',
  note: 'low',
}

/** Splits the text of a result. Its first line is never a finding, and `rest` keeps every line that is none. */
export function readFindings(
  check: string,
  text = '',
): { readonly rest: string; readonly findings: readonly CheckFinding[] } {
  const rest: string[] = []
  const findings: CheckFinding[] = []
  for (const written of text.split('\n')) {
    const [, word, path, member = '""', line, message = ''] = findingForm.exec(written) ?? []
    const level = findingLevels.find((each) => each === word)
    if (level === undefined || rest.length === 0 || findings.length === checkFindingsMax) {
      rest.push(written)
      continue
    }
    findings.push({
      check,
      level,
      message,
      severity: severities[level],
      ruleId: '',
      advice: '',
      ...definedFields({ path, line: line === undefined ? undefined : Number(line) }),
      member: JSON.parse(member) as string,
    })
  }
  return { rest: rest.join('\n'), findings }
}

/** Every view starts the finding with this, so that it cannot pass for one of the risk report. Safe to print. */
export function checkLabel({ check, level, triedBy }: CheckFinding): string {
  if (triedBy !== undefined) return `trial of ${escapeLine(triedBy)}, ${level}`
  return `check ${escapeLine(check)}, ${level}`
}
