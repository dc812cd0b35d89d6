import {
  checkLabel,
  checkPhrase,
  readFindings,
  resultPhrase,
  writeFinding,
  type CheckFinding,
  type ShownCheck,
  type ShownResult,
} from '../../domain/checks/index.js'
import { plainText } from '../../domain/wording/index.js'
import { checksBesideTrials } from '../../domain/trials/index.js'
import type { ChangeView } from '../../domain/queries/index.js'
import { escapeLine, type Style } from '../terminal-text.js'

interface Options {
  readonly style: Style
  readonly nowMs: number
  /** If set, only the findings at these paths are listed. */
  readonly showsPath?: (path: string | undefined) => boolean
}

export function checkSection(change: ChangeView, options: Options): string[] {
  const checks = checksBesideTrials(change)
  return checks.length === 0 ? [] : ['Checks', ...checkLines(checks, options)]
}

export function checkLines(checks: readonly ShownCheck[], options: Options): string[] {
  return checks.flatMap((check) => [
    `  ${headOf(check, options)}`,
    ...check.results
      .flatMap((result) => resultLines(check.name, result, options))
      .map((line) => `     ${line}`),
  ])
}

function headOf(check: ShownCheck, { style, nowMs }: Options): string {
  const text = `${escapeLine(check.name)} ${plainText(checkPhrase(check, nowMs))}`
  if (check.state === 'failed') return style.red(`!! ${text}`)
  return `${check.state === 'passed' ? style.green('ok') : style.yellow('--')} ${text}`
}

/** The text is one quoted line, so that it cannot pass for the command's own output. */
function resultLines(name: string, result: ShownResult, { style, showsPath }: Options): string[] {
  const { text, link, outdated } = result
  const { rest, findings } = readFindings(name, text)
  const shown = findings.filter(({ path }) => showsPath?.(path) !== false)
  const hidden = findings.length - shown.length
  return [
    `${plainText(resultPhrase(result))}${text === undefined ? '' : `: "${escapeLine(rest)}"`}`,
    ...shown.map((finding) => `  "${escapeLine(writeFinding(finding))}"`),
    ...(hidden === 0 ? [] : [`  Findings that only countersign show lists: ${hidden}.`]),
    ...(link === undefined ? [] : [escapeLine(link)]),
    ...(outdated === undefined ? [] : [style.yellow(escapeLine(outdated))]),
  ]
}

/** Renders a finding that stands under its line. */
export function checkNote(finding: CheckFinding, style: Style): string {
  return `  ! ${style.yellow(checkLabel(finding))}: "${escapeLine(finding.message)}"`
}
