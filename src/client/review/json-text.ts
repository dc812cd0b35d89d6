/** Texts that hold JSON. A program may depend on their order and spelling, so they are never compared by meaning. */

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
 * Two JSON texts of one line, with a line for each member, in its own order and spelling. Undefined unless both put
 * their blanks in the same regular way: only then do the lines say all that the texts say.
 */
export function linesOfJsonTexts(
  before: string,
  after: string,
): readonly [readonly string[], readonly string[]] | undefined {
  const [was, is] = [tokensOf(before), tokensOf(after)]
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

/** Deeper levels are not indented further, or a text of brackets would take gigabytes. */
const levelsMax = 32

/** Without commas, which differ where only the next line does. */
function layOut(tokens: readonly string[]): readonly string[] {
  const lines: string[] = []
  let [line, level] = ['', 0]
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
