/** Reads the results of a log in SARIF 2.1.0. The numbers in comments are sections of that OASIS standard. */
import { sep } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { tryParseJson } from '../../base/parse-json.js'
import { listOf, membersOf, textOf } from '../../base/unknown-json.js'
import { findingLevels, type ReportedFinding } from '../../review/index.js'

export interface SarifResult extends Pick<ReportedFinding, 'level' | 'message'> {
  readonly rule: string
  /** Relative to the folder if it lies inside, and empty if the result names no local file. */
  readonly file: string
  readonly line: number | undefined
}

/** Returns undefined if the text is no such log. `folder` is where its tool ran. */
export function readSarif(text: string, folder: string): readonly SarifResult[] | undefined {
  const log = tryParseJson(text)
  if (dig(log, 'version') !== '2.1.0') return undefined
  return listOf(dig(log, 'runs')).flatMap((run) =>
    listOf(dig(run, 'results'))
      .filter(isProblem)
      .map((result) => readResult(result, run, folder + sep)),
  )
}

function dig(json: unknown, ...steps: readonly unknown[]): unknown {
  return steps.reduce(
    (at, step) => (typeof step === 'number' ? listOf(at)[step] : membersOf(at)[textOf(step)]),
    json,
  )
}

/** A log may also list what passed (3.27.9), is suppressed (3.27.23) or is gone (3.27.24). */
function isProblem(result: unknown): boolean {
  const { kind, suppressions, baselineState } = membersOf(result)
  if (kind === 'pass' || kind === 'notApplicable' || baselineState === 'absent') return false
  return !listOf(suppressions).some((each) => (dig(each, 'status') ?? 'accepted') === 'accepted')
}

function readResult(result: unknown, run: unknown, folder: string): SarifResult {
  const { ruleId, ruleIndex, level, message } = membersOf(result)
  const rules = listOf(dig(run, 'tool', 'driver', 'rules'))
  const rule = dig(rules, ruleIndex) ?? rules.find((each) => dig(each, 'id') === ruleId)
  const given = level ?? dig(rule, 'defaultConfiguration', 'level') ?? 'warning'
  const wording = dig(message, 'text') ?? dig(rule, 'messageStrings', dig(message, 'id'), 'text')
  const location = dig(result, 'locations', 0, 'physicalLocation')
  const { uri, index } = membersOf(dig(location, 'artifactLocation'))
  const line = dig(location, 'region', 'startLine')
  return {
    level: findingLevels.find((each) => each === given) ?? 'note',
    rule: textOf(ruleId ?? dig(rule, 'id')),
    message: textOf(wording).replace(
      /\{(\d+)\}/g,
      (whole, at: string) => textOf(dig(message, 'arguments', Number(at))) || whole,
    ),
    file: resolveFile(textOf(uri ?? dig(run, 'artifacts', index, 'location', 'uri')), folder),
    line: typeof line === 'number' && Number.isInteger(line) && line > 0 ? line : undefined,
  }
}

function resolveFile(uri: string, folder: string): string {
  try {
    const file = fileURLToPath(new URL(uri, pathToFileURL(folder)))
    return file.startsWith(folder) ? file.slice(folder.length) : file
  } catch {
    return ''
  }
}
