/** Lets a template or a plan name a setting as the imported file does: `/shop/orders:refund`, or `/shop/"GET /cart"`. */
import { segmentsOfName } from '../../core/approval/index.js'
import { tryParseJson } from '../../base/parse-json.js'

const step = String.raw`\/("(?:[^"\\]|\\.)*"|[^\s/#"]*)`
const leadingPath = new RegExp(String.raw`^((?:[a-z]+\s+){0,2})((?:${step})+)`)

/** Other signs need quotes. A slip such as `/shop/*` must stay an error, and not become a value that is not set. */
const bareName = /^(?!\.+$)[\p{L}\p{M}\p{N}_.:@+[\]-]+$/u

/** Escapes the names in the path with which the words of a tag begin. What is no name is left for the caller to refuse. */
export function escapeNames(words: string): string {
  return words.replace(
    leadingPath,
    (_all, before: string, path: string) =>
      before + path.replace(new RegExp(step, 'g'), (_step, text: string) => `/${segmentOf(text)}`),
  )
}

function segmentOf(text: string): string {
  const name = bareName.test(text) ? text : tryParseJson(text)
  return typeof name === 'string' ? segmentsOfName(name).join('/') : text
}
