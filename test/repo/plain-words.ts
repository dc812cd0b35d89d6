/**
 * Words that readers stumble over, each with the usual term. The tidy test keeps them out of pages, product texts and
 * comments.
 */
import ts from 'typescript'

const better: readonly (readonly [old: RegExp, instead: string])[] = [
  [/\bways? back\b/i, 'rollback'],
  [/\b(takes?|taken|took|taking) (it |them |this |a change |the change )?back\b/i, 'roll back'],
  [/\bfar(es?|ed|ing) badly\b|\bsick\b/i, 'unhealthy, or slow'],
  [/\b(is|are) well\b(?![ -][a-z])/i, 'healthy'],
  [/\b(a|the|no|one|each|its|whose|\d+) seats?\b/i, 'required approval'],
  [/\bthe floor\b/i, 'the minimum number of approvals'],
  [/\bthe base has moved\b/i, 'somebody changed this value first'],
  [/\bvouch(es|ed)?\b/i, 'verify, or confirm'],
  [/\bjudg(es|ed|ing)\b(?= [a-z])|\bto judge\b/i, 'check, verify or evaluate'],
  [/\bwhoever\b/i, 'the person or part by name, or "anybody who"'],
  [/(?<!--)\bbelow `?\/[a-z]/i, 'under /path'],
  [/\blately\b/i, 'recently'],
  [/ anew\b/i, 'again'],
  [/\bmend(s|ed)? /i, 'fix, or repair'],
  [/\bof one mind\b/i, 'in agreement'],
  [/\bdetached rationale\b/i, 'reason'],
]

/** Returns advice on the first such word of a line, or undefined if it has none. */
export function plainerWord(line: string): string | undefined {
  for (const [old, instead] of better) {
    const found = old.exec(line)?.[0].trim()
    if (found !== undefined) return `Instead of "${found}" write: ${instead}.`
  }
  return undefined
}

/**
 * These strings are not texts for people: the first goes into the ids of proposals, the second is a name in `--json`.
 */
const fixedValues: ReadonlySet<string> = new Set(['take back', 'takes back'])

/** Returns a program's string literals of several words, each with its line. */
export function sentencesIn(file: string, source: string): readonly (readonly [number, string])[] {
  const parsed = ts.createSourceFile(file, source, ts.ScriptTarget.Latest)
  const found: [number, string][] = []
  const visit = (node: ts.Node): void => {
    const isText = ts.isStringLiteral(node) || ts.isTemplateLiteralToken(node) || ts.isJsxText(node)
    if (isText && node.text.includes(' ') && !fixedValues.has(node.text)) {
      found.push([parsed.getLineAndCharacterOfPosition(node.getStart(parsed)).line + 1, node.text])
    }
    ts.forEachChild(node, visit)
  }
  visit(parsed)
  return found
}

/** Returns the lines of a program's comments, each with its line number. */
export function commentLinesIn(
  file: string,
  source: string,
): readonly (readonly [number, string])[] {
  const parsed = ts.createSourceFile(file, source, ts.ScriptTarget.Latest)
  const found: [number, string][] = []
  const visit = (node: ts.Node): void => {
    if (ts.isJSDoc(node) || ts.isJsxText(node)) return
    if (!ts.isToken(node)) {
      node.getChildren(parsed).forEach(visit)
      return
    }
    // Only white space and comments precede a token, so `//` in a string is never taken for a comment.
    const before = source.slice(node.pos, node.getStart(parsed))
    if (!before.includes('/')) return
    const first = parsed.getLineAndCharacterOfPosition(node.pos).line + 1
    for (const [n, line] of before.split('\n').entries()) found.push([first + n, line])
  }
  visit(parsed)
  return found
}
