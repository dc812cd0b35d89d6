/** Picks from a program's output what it does not also say with the active values. */

/** Dates and times as logs write them, such as `2026/03/01 12:00:00`, `01 Mar 2026 12:00:00.123` or ISO 8601. */
const timestamp =
  /(?:\d{4}[-/]\d\d[-/]\d\d[T ]|\d\d[ /][A-Z][a-z]{2}[ /]\d{4}[ :]|[A-Z][a-z]{2} +\d\d? )?\d\d:\d\d:\d\d(?:[.,]\d+)?(?:Z| ?[+-]\d\d:?\d\d| UTC| GMT)?|\b1\d{9}(?:\.?\d{3,9})?\b/g
const stackFrame = /^\s+at \S|^\s+File ".*", line \d+|^\s*[\^~]+\s*$|^Traceback \(|^Node\.js v\d/
/** The line in which JavaScript, Python, Java and Go name what has ended the program. */
const exception =
  /^(?:Caused by: |Exception in thread "[^"]*" )?(?:[\w.]*(?:Error|Exception)(?: \[\w+\])?|panic): /
const errorWord =
  /\b(?:emerg|alert|crit(?:ical)?|fatal|error|failed|invalid|bad|unknown|cannot|could not|unable|must)\b/i
const warningWord =
  /\b(?:emerg|crit(?:ical)?|fatal|error|warn(?:ing)?|deprecated|ignor(?:ed|ing))\b|Warning: |\[alert\]/i
const quietLevel =
  /^.{0,60}?(?:level"?[=:] ?"?|\[|\b(?=[A-Z]{4}))(?:info|debug|notice|INFO|DEBUG|NOTICE)\b/
/** A change may give every line of the log another prefix. */
const beforeLevel = /^.{0,80}?\b(?=(?:FATAL|ERROR|WARN|WARNING)\b.{20})/
/** A health check that happens to come early provokes such a line, in one run and not in the next. */
const askedTooEarly =
  /\bis (?:still )?starting up\b|\bnot yet (?:ready|accepting)\b|\bnot ready yet\b/i

const explainingLinesMax = 4

export const withoutTimes = (text: string): string => text.replace(timestamp, '')

/** Process ids, durations and line numbers differ between two runs that say the same. */
const gistOf = (line: string): string =>
  withoutTimes(withoutPreamble(line).replace(beforeLevel, ''))
    .replace(/\b[\da-f-]{8,}\b|\d+(?:\.\d+)?(?:[nµum]?s\b)?/g, '#')
    .replace(/\s+/g, ' ')
    .trim()

/** Returns each new line once. */
export function newLines(lines: readonly string[], active: readonly string[]): readonly string[] {
  const known = new Set(active.map(gistOf))
  return lines.filter((line) => !known.has(gistOf(line)) && known.add(gistOf(line)))
}

/** Returns the few lines that most likely say why the program has failed. */
export function explainingLines(lines: readonly string[]): readonly string[] {
  const thrown = lines.findLast((line) => exception.test(line))
  if (thrown !== undefined) return [thrown]
  const said = lines.filter((line) => !stackFrame.test(line) && !quietLevel.test(line))
  const first = said.findIndex((line) => errorWord.test(line) || /\bline \d/i.test(line))
  return first < 0 ? said.slice(-explainingLinesMax) : said.slice(first, first + explainingLinesMax)
}

export const isWarning = (line: string): boolean =>
  (warningWord.test(line) || exception.test(line)) &&
  !quietLevel.test(line) &&
  !askedTooEarly.test(line)

/** Drops the time and the process id from the start of a line, as in `2026/03/01 12:00:00 [emerg] 7#7: ...`. */
export function withoutPreamble(line: string): string {
  const [first] = line.matchAll(timestamp)
  const isLeading = first !== undefined && first.index <= 6
  const rest = isLeading ? line.slice(first.index + first[0].length).replace(/^["\]:]*/, '') : line
  return rest
    .replace(/^(\s*(?:\[\w+\]\s+)??)(?:\d+#\d+:|\(\d+\) :|\[\d+\])/, '$1')
    .replace(/\s+/g, ' ')
    .trim()
}
