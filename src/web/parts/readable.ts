/** Titles, reasons and comments as a browser shows them: escaped as in a terminal, but for what writing needs. */
import { escapeLine } from '../../client/review/index.js'

/**
 * Invisible characters that have a visible effect: inside an emoji that Unicode lists, and the non-joiner between
 * two letters of Arabic script, which Persian needs. Neither can reorder a text or carry a hidden one.
 */
const needed = String.raw`(\p{RGI_Emoji}|(?<=\p{Script=Arabic})\u200c(?=\p{Script=Arabic}))`
/** Made when it is first needed: the list of emoji is slow to compile. */
let pattern: RegExp | undefined

/** One line. Values and paths take `escapeLine`: there every character counts. */
export function readable(text: string): string {
  const escaped = escapeLine(text)
  if (escaped === text) return text
  pattern ??= new RegExp(needed, 'v')
  return text
    .split(pattern)
    .map((part, at) => (at % 2 === 0 ? escapeLine(part) : part))
    .join('')
}
