/** Reads the results of a log in SARIF 2.1.0. The numbers in comments are sections of that OASIS standard. */
import { sep } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { tryParseJson } from '../../base/parse-json.js'
import { listOf, membersOf, textOf } from '../../base/unknown-json.js'
import { findingLevels, type ReportedFinding } from '../../domain/checks/index.js'

export interface SarifResult extends Pick<ReportedFinding, 'level' | 'message'> {
  readonly rule: string
  /** Relative to the folder if it lies inside, and empty if the result names no local file. */
  readonly file: string
  readonly line: number | undefined
}

/** Returns undefined if the text is no such log. `folder` is where its tool ran. */
export function readSarif(text: string, folder: string): readonly SarifResult[] | undefined {
  const log = tryParseJson(text.replace(/^\uFEFF/, ''))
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
  const { kind = 'fail', level, message } = membersOf(result)
  const ruleId = dig(result, 'ruleId') ?? dig(result, 'rule', 'id')
  const rules = listOf(dig(componentOf(result, run), 'rules'))
  const rule =
    dig(rules, dig(result, 'ruleIndex') ?? dig(result, 'rule', 'index')) ??
    rules.find((each) => dig(each, 'id') === ruleId)
  // Only a failure takes the level of its rule (3.27.10).
  const usual = kind === 'fail' ? (dig(rule, 'defaultConfiguration', 'level') ?? 'warning') : 'none'
  const given = level ?? usual
  const wording = dig(message, 'text') ?? dig(rule, 'messageStrings', dig(message, 'id'), 'text')
  const location = dig(result, 'locations', 0, 'physicalLocation')
  const named = membersOf(dig(location, 'artifactLocation'))
  const artifact = 'uri' in named ? named : dig(run, 'artifacts', named['index'], 'location')
  const line = dig(location, 'region', 'startLine')
  return {
    level: findingLevels.find((each) => each === given) ?? 'note',
    rule: textOf(ruleId ?? dig(rule, 'id')),
    message: textOf(wording).replace(
      /\{(\d+)\}/g,
      (whole, at: string) => textOf(dig(message, 'arguments', Number(at))) || whole,
    ),
    file: resolveFile(artifact, run, folder),
    line: typeof line === 'number' && Number.isInteger(line) && line > 0 ? line : undefined,
  }
}

/** A rule belongs to the tool's driver, unless the result names an extension (3.54). */
function componentOf(result: unknown, run: unknown): unknown {
  const { index, guid } = membersOf(dig(result, 'rule', 'toolComponent'))
  const extensions = listOf(dig(run, 'tool', 'extensions'))
  const byGuid = extensions.find((each) => guid !== undefined && dig(each, 'guid') === guid)
  return dig(extensions, index) ?? byGuid ?? dig(run, 'tool', 'driver')
}

/** A log may hold a cycle of bases, which the standard forbids. */
const basesMax = 16

/** A location may be relative to a base, and that to another (3.14.14). A base that the log does not give is the folder. */
function resolveFile(artifact: unknown, run: unknown, folder: string): string {
  if (textOf(dig(artifact, 'uri')) === '') return ''
  const uris: string[] = []
  for (let at = artifact; at !== undefined && uris.length <= basesMax;) {
    uris.push(textOf(dig(at, 'uri')))
    at = dig(run, 'originalUriBaseIds', dig(at, 'uriBaseId'))
  }
  try {
    const url = uris.reduceRight((base, uri) => new URL(uri, base), pathToFileURL(folder))
    const file = fileURLToPath(url)
    return file.startsWith(folder) ? file.slice(folder.length) : file
  } catch {
    return ''
  }
}
