/**
 * Text that came from elsewhere, made safe to print. A terminal obeys control characters. Bidirectional and invisible
 * ones (CVE-2021-42574) and letters that look like others make a text read differently from what was signed. Each is
 * shown as `\u{hex}`.
 */
import { lookAlikesIn } from './look-alikes.js'

/**
 * One line: line breaks and tabs are escaped too. Two different texts never give the same line, because backslashes
 * are doubled where they would be read as the start of an escape.
 */
export function escapeLine(text: string): string {
  return escapeMore(text, [])
}

/** Several lines: line feeds stay. */
export function escapeLines(text: string): string {
  return text.split('\n').map(escapeLine).join('\n')
}

/** As `escapeLine`, and the characters at these offsets too. */
export function escapeMore(text: string, offsets: readonly number[]): string {
  return replaced(text, offsets, shown, (plain, isLast) =>
    plain.replace(/\\+/g, (run, at: number) => {
      const next = plain.slice(at + run.length, at + run.length + 2)
      return /^(?:[nt]|u\{)/.test(next) || (next === '' && !isLast) ? run + run : run
    }),
  )
}

/**
 * For one line whose backslashes are escapes already, and stay as they are: JSON, or a sentence that quotes escaped
 * text. `offsets`: as for `escapeMore`.
 */
export function escapeJson(text: string, offsets: readonly number[] = []): string {
  return replaced(text, offsets, shown)
}

export const escapeSentence = (text: string): string => escapeJson(text)

/** JSON that parses to the same value, with JSON's own escapes for all that `escapeJson` would escape. */
export function revealingJson(json: string): string {
  return replaced(json, [], (character) =>
    character.replace(/[^]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`),
  )
}

function replaced(
  text: string,
  offsets: readonly number[],
  show: (character: string) => string,
  keep: (plain: string, isLast: boolean) => string = (plain) => plain,
): string {
  const found = /^[ -~]*$/.test(text) ? [] : [...invisibleIn(text), ...lookAlikesIn(text)]
  let [result, from] = ['', 0]
  for (const at of [...new Set([...found, ...offsets])].sort((a, b) => a - b)) {
    const character = String.fromCodePoint(text.codePointAt(at) ?? 0)
    result += keep(text.slice(from, at), false) + show(character)
    from = at + character.length
  }
  return result + keep(text.slice(from), true)
}

/**
 * Cc controls (C0, DEL, C1), Cf format characters (bidirectional marks and overrides, zero-width joiners, byte order
 * mark, tags), Zl and Zp separators, Cs lone surrogates, Co private use, what fonts draw as nothing (variation
 * selectors, fillers), and signs that are blank.
 */
const invisible =
  /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\p{Cs}\p{Co}\p{Default_Ignorable_Code_Point}\p{Noncharacter_Code_Point}\u{2800}\u{FFFC}\u{1D159}]/gu

/**
 * Invisible characters that have a visible effect: inside an emoji that Unicode lists, and the non-joiner between
 * two letters of Arabic script, which Persian needs. Neither can reorder a text or carry a hidden one.
 */
const neededForm = String.raw`(?=\p{Emoji}(?:\p{Emoji_Modifier}|\ufe0f|\u200d|\u{e0067}))\p{RGI_Emoji}|(?<=\p{Script=Arabic})\u200c(?=\p{Script=Arabic})`
/** Made when it is first needed: the list of emoji is slow to compile. */
let needed: RegExp | undefined

function invisibleIn(text: string): readonly number[] {
  const rest = /\u200c|\u200d|\ufe0f|\u{e007f}/u.test(text)
    ? text.replace((needed ??= new RegExp(neededForm, 'gv')), ({ length }) => ' '.repeat(length))
    : text
  return Array.from(rest.matchAll(invisible), ({ index }) => index)
}

function shown(character: string): string {
  const code = character.codePointAt(0) ?? 0
  if (character === '\n') return '\\n'
  if (character === '\t') return '\\t'
  return `\\u{${code.toString(16)}}`
}
