/** Hides plain passwords in a line of `differenceLine`. Nodes send the finished line, and evidence must keep it as it is. */
import { plainSecretsIn } from '../risk/index.js'

/** A long value has lost its start or its end, and so one of its quotes. */
const value = String.raw`(?:"|\.\.\.)(?:\\.|[^"\\])*"?|\d+`
const writes = new RegExp(
  String.raw`([\w.-]+) (?=((?:\(sealed\) )?(?:-> )?(${value})(?: -> (${value}))?))`,
  'g',
)

export function withoutSecrets(line: string): string {
  for (const { 0: head, 1: name = '', 2: values = '', 3: one, 4: other, index } of line.matchAll(
    writes,
  )) {
    const isSecret = (text: string | undefined): boolean =>
      text !== undefined &&
      plainSecretsIn(`/${name}`, /^\d+$/.test(text) ? Number(text) : text.replace(/^"|"$/g, ''))
        .size > 0
    if (!isSecret(one) && !isSecret(other)) continue
    const start = index + head.length
    const rest = line.slice(start + values.length)
    // It is not known where a value without its closing quote ends, so all after it is left out.
    const isWhole = /^(?:$|, | and \d+ more$)/.test(rest)
    return `${line.slice(0, start)}(secret)${isWhole ? withoutSecrets(rest) : ' ...'}`
  }
  return line
}
