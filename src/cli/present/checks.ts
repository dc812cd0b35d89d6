import {
  checkPhrase,
  plainText,
  resultPhrase,
  shownChecks,
  type ShownCheck,
  type ShownResult,
} from '../../client/review/index.js'
import type { ChangeView } from '../../queries/index.js'
import { escapeLine, type Style } from '../terminal-text.js'

interface Options {
  readonly style: Style
  readonly nowMs: number
}

export function checkSection(change: ChangeView, options: Options): string[] {
  const checks = shownChecks(change)
  return checks.length === 0 ? [] : ['Checks', ...checkLines(checks, options)]
}

export function checkLines(checks: readonly ShownCheck[], options: Options): string[] {
  return checks.flatMap((check) => [
    `  ${headOf(check, options)}`,
    ...check.results
      .flatMap((result) => resultLines(result, options))
      .map((line) => `     ${line}`),
  ])
}

function headOf(check: ShownCheck, { style, nowMs }: Options): string {
  const text = `${escapeLine(check.name)} ${plainText(checkPhrase(check, nowMs))}`
  if (check.state === 'failed') return style.red(`!! ${text}`)
  return `${check.state === 'passed' ? style.green('ok') : style.yellow('--')} ${text}`
}

/** The text is one quoted line, so that it cannot pass for the command's own output. */
function resultLines(result: ShownResult, { style }: Options): string[] {
  const { text, link, outdated } = result
  return [
    `${plainText(resultPhrase(result))}${text === undefined ? '' : `: "${escapeLine(text)}"`}`,
    ...(link === undefined ? [] : [escapeLine(link)]),
    ...(outdated === undefined ? [] : [style.yellow(escapeLine(outdated))]),
  ]
}
