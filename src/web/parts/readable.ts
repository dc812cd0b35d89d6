/** Titles, reasons and comments as a browser shows them: escaped as in a terminal, but for what writing needs. */
import { escapeLine } from '../../client/review/index.js'

/**
 * Invisible characters that have a visible effect: inside an emoji that Unicode lists, and the non-joiner between
 * two letters of Arabic script, which Persian needs. Neither can reorder a text or carry a hidden one.
 */
const needed = new RegExp(
  String.raw`(\p{RGI_Emoji}|(?<=\p{Script=Arabic})\u200c(?=\p{Script=Arabic}))`,
  'v',
)

/** One line. Values and paths take `escapeLine`: there every character counts. */
export function readable(text: string): string {
  const escaped = escapeLine(text)
  // Nearly always, and then the large pattern is never compiled.
  if (escaped === text) return text
  return text
    .split(needed)
    .map((part, at) => (at % 2 === 0 ? escapeLine(part) : part))
    .join('')
}
