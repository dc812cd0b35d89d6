/** The status and the comment of a pull request that has no change to show. */
import { truncate } from '../../base/wording.js'
import { escapeLine } from '../../domain/wording/index.js'
import { codeBlock, forgeLimits, type Report } from './forge/index.js'

/** The room that a comment keeps for its text outside the code blocks. */
export const proseBytesMax = 2000

/** For a pull request that has no change, or whose import failed. */
export function plainReport(
  state: Report['state'],
  summary: string,
  notes: readonly string[] = [],
): Report {
  const lines = [summary, ...notes].flatMap((text) => text.split('\n'))
  return {
    state,
    summary: summaryOf(summary),
    comment: `### Countersign\n\n${codeBlock(lines, forgeLimits.commentBytesMax - proseBytesMax)}`,
  }
}

/** GitHub refuses a description with a character of four bytes. */
export function summaryOf(text: string): string {
  const line = escapeLine(text.split('\n', 1)[0] ?? '').replace(/[\u{10000}-\u{10ffff}]/gu, '?')
  return truncate(line, forgeLimits.summaryCharactersMax, '…')
}
