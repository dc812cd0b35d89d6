/** Repeats what decides below a long review, so that no padding can push it off the signer's screen. */
import { isLayoutPath } from '../../core/approval/index.js'
import { timeText } from '../../base/time-text.js'
import { counted } from '../../base/wording.js'
import { openReport } from '../../client/api/index.js'
import type { OpenChange } from '../../client/changes/index.js'
import { shortId } from '../../base/short-id.js'
import { repeats, sentencesOf } from '../../domain/review/index.js'
import { shownReport } from '../../domain/changes/index.js'
import { escapeLine, type Style } from '../terminal-text.js'
import { sentenceLines } from './diff-rows.js'
import { advisedText, shownFindings } from './risk.js'

/** Several screens. The characters count too, because a terminal wraps long lines. */
const shortMax = { lines: 100, characters: 16_000 }

export function recapLines(
  changes: readonly OpenChange[],
  printed: readonly string[],
  style: Style,
): string[] {
  const isShort = printed.length <= shortMax.lines && printed.join('').length <= shortMax.characters
  return isShort ? [] : [style.bold('In short:'), ...changes.flatMap((one) => linesOf(one, style))]
}

function linesOf(
  { change, reviewed: { body, diff, defaults } }: OpenChange,
  style: Style,
): string[] {
  const weakenings = [...sentencesOf(diff, { timeText, defaults }).values()]
    .flat()
    .flatMap(({ text, weakens }) => (weakens === undefined ? [] : { text, weakens }))
  const view = shownReport(change)
  const findings = shownFindings(view && openReport(view).report, 'brief').filter(
    (one) => one.severity !== 'low' && !weakenings.some((sentence) => repeats(one, sentence)),
  )
  const values = diff.filter(({ path }) => !isLayoutPath(path))
  const deleted = values.filter(({ after }) => after === undefined).length
  const facts = [
    counted(values.length, 'path'),
    ...(deleted === 0 ? [] : [`${deleted} deleted`]),
    ...(body.kind === 'config' ? [] : [escapeLine(body.kind)]),
  ]
  return [
    `${shortId(body.changeId)}, ${facts.join(', ')}: ${escapeLine(body.title)}`,
    ...sentenceLines(weakenings, style),
    ...findings.map((finding) => `  ${advisedText(finding, style)}`),
  ]
}
