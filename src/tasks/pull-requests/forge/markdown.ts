/** Keeps users' text from being read as Markdown, a mention, a reference or a quick action of GitLab. */
import { truncate } from '../../../base/wording.js'
import { escapeSentence } from '../../../domain/wording/index.js'

const lineCharactersMax = 1000

const cutText = '**This is not complete.** Do not approve from this comment.\n'

/** Puts lines into a code block of at most `bytesMax`. If anything is cut, a warning comes first, where padding cannot bury it. */
export function codeBlock(lines: readonly string[], bytesMax: number, language = 'text'): string {
  const kept: string[] = []
  // The warning, the fences and the last line take the rest.
  let room = bytesMax - 100 - cutText.length
  for (const line of lines) {
    const shown = inert(escapeSentence(truncate(line, lineCharactersMax, '…')))
    room -= Buffer.byteLength(shown) + 1
    if (room < 0) break
    kept.push(shown)
  }
  const more = lines.length - kept.length
  if (more > 0) kept.push(`and ${more} more lines, which do not fit into a comment`)
  const isCut = more > 0 || lines.some(({ length }) => length > lineCharactersMax)
  return [...(isCut ? [cutText] : []), '```' + language, ...kept, '```'].join('\n')
}

/** A fence ends a block only within three columns of the margin, and GitLab's own syntax only at the margin. */
function inert(line: string): string {
  return /^ {0,3}[`/>]/.test(line) ? `    ${line}` : line
}
