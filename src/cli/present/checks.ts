import { distanceText, timeText } from '../../base/time-text.js'
import {
  servicesText,
  shownChecks,
  skippedText,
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

function headOf({ name, by, state, waitingSince }: ShownCheck, { style, nowMs }: Options): string {
  const check = escapeLine(name)
  switch (state) {
    case 'passed':
      return `${style.green('ok')} ${check} passed`
    case 'failed':
      return style.red(`!! ${check} failed`)
    case 'waiting': {
      const since =
        waitingSince === undefined
          ? 'to run it again'
          : `since ${timeText(waitingSince)} (${distanceText(waitingSince, Math.max(nowMs, waitingSince))})`
      return `${style.yellow('--')} ${check} waits for ${servicesText(by)} ${since}`
    }
    case 'skipped':
      return `${style.yellow('--')} ${check} was skipped. ${skippedText}`
  }
}

/** The text is one quoted line, so that it cannot pass for the command's own output. */
function resultLines(result: ShownResult, { style }: Options): string[] {
  const { person, outcome, at, attempt, text, link, outdated } = result
  const run = attempt === 1 ? '' : `, run ${attempt}`
  return [
    `${outcome} by ${escapeLine(person)}, ${timeText(at)}${run}${text === undefined ? '' : `: "${escapeLine(text)}"`}`,
    ...(link === undefined ? [] : [escapeLine(link)]),
    ...(outdated === undefined ? [] : [style.yellow(escapeLine(outdated))]),
  ]
}
