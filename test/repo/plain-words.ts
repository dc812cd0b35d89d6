/**
 * Words that readers stumble over, each with the usual term. The tidy test keeps them out of pages, product texts,
 * comments and identifiers.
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
  [/\bon trial\b/i, 'unconfirmed'],
  [/\bturns? of (the|its) event loop|\bevent.loop turns?\b/i, 'iteration of the event loop'],
  [/\bdetached rationale\b/i, 'reason'],
]

/** The API keeps these words, and so may the comments. What users read has the usual ones. */
const betterForUsers: typeof better = [
  ...better,
  [
    /\b(all|its|failing|reporting|healthy|running|reports of) units\b|\b(no|this|each) unit\b(?! file)/i,
    'replica',
  ],
  [/\b(in|takes?) turns\b/i, 'a few at a time, or rolling restart'],
  [/\b(a|the|its|webhook) notices?\b/i, 'notification'],
  [/\b(watched|bad|critical) signals?\b/i, 'metric'],
  [/\bshort codes?\b/i, 'fingerprint'],
  [/\b(has|have) stood\b/i, 'has been healthy'],
]

/** Like `plainerWord`, for the manual and the product's texts. */
export const plainerWordForUsers = (line: string): string | undefined =>
  adviceOn(line, betterForUsers)

/** Returns advice on the first such word of a line, or undefined if it has none. */
export const plainerWord = (line: string): string | undefined => adviceOn(line, better)

function adviceOn(line: string, words: typeof better): string | undefined {
  for (const [old, instead] of words) {
    const found = old.exec(line)?.[0].trim()
    if (found !== undefined) return `Instead of "${found}" write: ${instead}.`
  }
  return undefined
}

/**
 * These strings are not texts for people: the first goes into the ids of proposals, the second is a name in `--json`,
 * and the third is a key.
 */
const fixedValues: ReadonlySet<string> = new Set(['take back', 'takes back', 'in turns'])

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

/** The same words as parts of an identifier, written in lower case with spaces. */
const betterInNames: readonly (readonly [old: RegExp, instead: string])[] = [
  [/\b(ways?|takes?|taken|took|taking) back\b/, 'rollback'],
  [/\bseats?\b/, 'requiredApproval'],
  [/\bfloors?\b/, 'minimum'],
  [/\b(un)?judg(e|es|ed|ing|ement)\b/, 'check, verify or evaluate'],
  [/\bvouch(es|ed|ing)?\b/, 'verify, or confirm'],
  [/\bsick\b/, 'unhealthy'],
  [/\b(is|are|was) well$/, 'healthy'],
  [/\blately\b/, 'recently'],
  [/\banew\b/, 'again'],
  [/\bmend(s|ed)?\b/, 'fix, or repair'],
  // A trial comes before the approval, and a turn is a replica's time to restart.
  [/\bon trial\b/, 'unconfirmed'],
  [/\b(next|own|per|each) turn\b/, 'iteration, or slice'],
]

/**
 * These names are stored or released, so they stay. They are allowed as the name of a field only: a variable that holds
 * such a field takes the usual term, as in `const { wayBack: rollback } = change`.
 */
const releasedFields: ReadonlySet<string> = new Set([
  // Fields of stored records, receipts, `--json` and exported types.
  'floor',
  'judged',
  'judgedAgainst',
  'seats',
  'takenBack',
  'takenBackBy',
  'unjudged',
  'wayBack',
  // Messages and fields of proto/.
  'Seat',
  'SeatReference',
  'WayBack',
  'WayBackStep',
  'floorBy',
  'floorHave',
  'floorNeed',
  // An error code, a type of audit leaf, a configuration key and a field of a log line.
  'POLICY_BELOW_FLOOR',
  'node_judged',
  'electionTicksFloor',
  'vouching',
])
const releasedExports: ReadonlySet<string> = new Set(['diffWayBack'])

/** Finds the programs that are worth parsing: every word of `betterInNames` matches this. */
export const oldWordInName =
  /(ways?|takes?|taken|took|taking)_?back|seat|floor|judg|vouch|sick|(is|are|was)_?well|lately|anew|mend|on_?trial|(next|own|per|each)_?turn/i

/** Returns advice on the first such word of an identifier, or undefined if it has none. */
export function plainerName(name: string): string | undefined {
  const words = name.replace(/(?<=[a-z\d])(?=[A-Z])|_/g, ' ').toLowerCase()
  for (const [old, instead] of betterInNames) {
    const found = old.exec(words)?.[0]
    if (found !== undefined) return `Instead of "${found}" in ${name} write: ${instead}.`
  }
  return undefined
}

/** Returns a program's identifiers, apart from the released ones, each with its line. */
export function ownNamesIn(file: string, source: string): readonly (readonly [number, string])[] {
  const parsed = ts.createSourceFile(file, source, ts.ScriptTarget.Latest)
  const found: [number, string][] = []
  const visit = (node: ts.Node, parent: ts.Node): void => {
    if (ts.isMemberName(node) && !isReleased(node, parent)) {
      found.push([parsed.getLineAndCharacterOfPosition(node.getStart(parsed)).line + 1, node.text])
    }
    ts.forEachChild(node, (child) => {
      visit(child, node)
    })
  }
  visit(parsed, parsed)
  return found
}

function isReleased(name: ts.MemberName, parent: ts.Node): boolean {
  if (releasedExports.has(name.text)) return true
  if (!releasedFields.has(name.text)) return false
  if (ts.isBindingElement(parent)) return parent.propertyName === name
  const isField =
    ts.isPropertyAccessExpression(parent) ||
    ts.isPropertyAssignment(parent) ||
    ts.isPropertySignature(parent)
  return isField && parent.name === name
}
