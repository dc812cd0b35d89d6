/** Splits a text of any format into words, each with the name of the setting that it seems to belong to. */
import { wordsOf } from '../../made-up/index.js'

export interface ReadWord {
  readonly text: string
  /** The setting's name in words: `bind` in `bind :443 ssl crt a.pem`. */
  readonly setting: string
  /** The name just before the word: `crt` in that line. */
  readonly label: string
  /** How many values of the setting precede the word. */
  readonly position: number
  /** True for `orders` in `upstream orders {`. */
  readonly namesBlock: boolean
  /** True if no further value follows after a space. */
  readonly isLast: boolean
}

/** Text that is searched for hosts and paths, in characters. The rest gets no stand-ins. */
export const textLengthMax = 4 * 1024 * 1024
const wordLengthMax = 1024
const wordsMax = 100_000

/** Matches a comment, a word (which may hold `[::1]` or `${name}`), or a separator. */
const token =
  /(?<!\S)#.*|^;.*|(?:\[[\da-f]{0,4}:[\da-f:.]{1,40}\]|\$\{\w{1,80}\}|[^\s"'`,;=(){}<>[\]?&]){1,2000}|[\n;{}]/gim

/** A word that repeats under the same names is returned once. */
export function readWords(texts: readonly string[]): ReadWord[] {
  const words = new Map<string, ReadWord>()
  // An option and its value are two words of a command.
  const whole = texts
    .map((text) => text.slice(0, textLengthMax) + (/^-[\w.-]+$/.test(text) ? ' ' : ' \n;\n'))
    .join('')
    .slice(0, textLengthMax)
  let setting = ''
  let label = ''
  let position = 0
  let isFirst = true
  for (const { 0: text, index } of whole.matchAll(token)) {
    if (words.size === wordsMax) break
    if (/^[\n;{}#]/.test(text)) {
      isFirst = true
      // The items of a list may follow their name on lines of their own.
      if (/^[;{}]/.test(text)) setting = ''
      label = setting
      position = 0
      continue
    }
    const rest = whole.slice(index + text.length, index + text.length + 40)
    const isName = /^-{0,2}[a-z_][\w.-]*(:[a-z]*)?$/i.test(text)
    const isAssigned = text.endsWith(':') || /^(["']:|[ \t]*=)/.test(rest)
    if (
      isName &&
      (isAssigned || text.startsWith('-') || (isFirst && /^([ \t]+\S|[ \t]{40}|>)/.test(rest)))
    ) {
      label = wordsOf(text)
      setting = label
      position = 0
    } else if (text !== '-' && text !== ':' && text.length <= wordLengthMax) {
      const namesBlock = isName && /^\s*\{/.test(rest)
      const key = `${setting}\n${label}\n${text}\n${namesBlock}`
      if (!words.has(key))
        words.set(key, {
          text,
          setting,
          label,
          position,
          namesBlock,
          isLast: !/^[ \t]+\w/.test(rest),
        })
      label = isName && !text.includes('.') ? wordsOf(text) : setting
      position += 1
    }
    isFirst = false
  }
  return [...words.values()]
}
