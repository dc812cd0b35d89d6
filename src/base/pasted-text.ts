/** Names what comes along with text that is copied from a page or a chat. A parser only sees what follows from it. */

export interface PasteFault {
  /** The line number, from 1. */
  readonly line: number
  readonly why: string
}

/** No-break, wide, thin and zero-width spaces, and a byte order mark inside the text. */
export const specialSpace = /[\u00a0\u1680\u2000-\u200b\u202f\u205f\u2060\u3000\ufeff]/
const specialSpaces = new RegExp(specialSpace, 'g')
const zeroWidth = /[\u200b\u2060\ufeff]/g

/** Names the first special space of a text, such as `a no-break space (U+00A0)`. */
export function specialSpaceIn(text: string): string | undefined {
  const [space] = specialSpace.exec(text) ?? []
  if (space === undefined) return undefined
  const code = space.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0')
  if (space.search(zeroWidth) === 0) return `a zero-width space (U+${code})`
  return `a ${/[\u00a0\u2007\u202f]/.test(space) ? 'no-break' : 'special'} space (U+${code})`
}

/** Returns the advice if this line is a fence. */
export function fenceAdvice(line: string): string | undefined {
  const fence = /^\s*(`{3,}(?![^`]*`)|~{3}(?![^~]*~))/.exec(line)?.[1]
  return (
    fence &&
    `a code fence of Markdown. Remove the lines with ${fence.slice(0, 3)}, and any text around them`
  )
}

/** No format that we read begins with a fence, although some parsers make a name or a string of it. */
export function findOpeningFence(text: string): PasteFault | undefined {
  const start = Math.max(0, text.search(/\S/))
  const why = fenceAdvice(text.slice(start).split('\n', 1).join(''))
  return why === undefined ? undefined : { line: text.slice(0, start).split('\n').length, why }
}

/**
 * Explains why `parse` throws for this text, if a fence or a special space is the cause. Both can be meant, in a string
 * or a comment. So they are blamed only if the text parses without them.
 */
export function findPasteFault(
  text: string,
  parse: (text: string) => unknown,
): PasteFault | undefined {
  const parses = (lines: readonly string[]): boolean => {
    try {
      parse(lines.join('\n'))
      return true
    } catch {
      return false
    }
  }
  const lines = text.split('\n')
  return findOpeningFence(text) ?? findFence(lines, parses) ?? findSpace(lines, parses)
}

type Parses = (lines: readonly string[]) => boolean

function findFence(lines: readonly string[], parses: Parses): PasteFault | undefined {
  // An indented fence belongs to a string of YAML or INI.
  const isFence = (line: string): boolean => /^\S/.test(line) && fenceAdvice(line) !== undefined
  const first = lines.findIndex(isFence)
  const last = lines.findLastIndex(isFence)
  const why = fenceAdvice(lines[first] ?? '')
  if (why === undefined) return undefined
  const typed = lines.map(retyped)
  const isAfterProse = first < last && !/=|: \S/.test(lines.slice(0, first).join('\n'))
  const rest = isAfterProse ? typed.slice(first, last) : typed
  return parses(rest.filter((line) => !isFence(line))) ? { line: first + 1, why } : undefined
}

function findSpace(lines: readonly string[], parses: Parses): PasteFault | undefined {
  const suspects = lines.flatMap((line, at) => (specialSpace.test(line) ? at : []))
  const parsesRetypedFrom = (from = 0): boolean =>
    parses(lines.map((line, at) => (at < from ? line : retyped(line))))
  if (suspects.length === 0 || !parsesRetypedFrom(0)) return undefined
  // Bisect for the first line that cannot stay as it is.
  let low = 0
  let high = suspects.length
  while (high - low > 1) {
    const middle = (low + high) >> 1
    if (parsesRetypedFrom(suspects[middle])) low = middle
    else high = middle
  }
  const at = suspects[low] ?? 0
  return { line: at + 1, why: `${specialSpaceIn(lines[at] ?? '') ?? ''}. ${retypeAdvice}` }
}

export const retypeAdvice = 'Delete it, or type an ordinary space in its place'

const retyped = (line: string): string => line.replace(zeroWidth, '').replace(specialSpaces, ' ')

/** Returns a clause such as `line 2 has a no-break space ...` for a text that `JSON.parse` refuses. */
export function pasteFaultInJson(text: string): string | undefined {
  const fault = findPasteFault(text, JSON.parse)
  return fault && `line ${fault.line} has ${fault.why}`
}

export function notJsonText(file: string, text: string): string {
  const fault = pasteFaultInJson(text)
  return `${file} is not JSON${fault === undefined ? '' : `: ${fault}`}.`
}
