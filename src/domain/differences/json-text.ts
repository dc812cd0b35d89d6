/** Strings that hold JSON. A program may depend on their order and spelling, so they are compared as text. */

export function isJsonText(text: string): boolean {
  if (!/^\s*[[{]/.test(text)) return false
  try {
    JSON.parse(text)
    return true
  } catch {
    return false
  }
}

/**
 * Splits two one-line JSON texts into a line per member, keeping order and spelling. Returns undefined unless both use
 * the same regular spacing, since otherwise the lines would hide a difference.
 */
export function linesOfJsonTexts(
  before: string,
  after: string,
): readonly [readonly string[], readonly string[]] | undefined {
  const was = tokensOf(before)
  const is = tokensOf(after)
  const end = before.endsWith('\n') ? '\n' : ''
  const isRegular = ['', ' '].some(
    (blank) => joined(was, blank) + end === before && joined(is, blank) + end === after,
  )
  return isRegular ? [layOut(was), layOut(is)] : undefined
}

function tokensOf(text: string): readonly string[] {
  return text.match(/"[^"\\]*(?:\\.[^"\\]*)*"|\{\}|\[\]|[{}[\],:]|[^\s{}[\],:"]+/gs) ?? []
}

function joined(tokens: readonly string[], blank: string): string {
  return tokens.map((token) => (token === ',' || token === ':' ? token + blank : token)).join('')
}

/** Deeper levels are not indented further, or a text full of brackets would take gigabytes. */
const levelsMax = 32

/** Omits commas, because they would differ when only the next line does. */
function layOut(tokens: readonly string[]): readonly string[] {
  const lines: string[] = []
  let line = ''
  let level = 0
  const end = (): void => {
    if (line !== '') lines.push('  '.repeat(Math.min(level, levelsMax)) + line)
    line = ''
  }
  for (const token of tokens) {
    if (token === '}' || token === ']') {
      end()
      level -= 1
    }
    if (token === ',') end()
    else line += token === ':' ? ': ' : token
    if (token === '{' || token === '[') {
      end()
      level += 1
    }
  }
  end()
  return lines
}
