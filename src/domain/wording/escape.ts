/**
 * Makes untrusted text safe to print. A terminal obeys control characters. Bidirectional and invisible characters
 * (CVE-2021-42574) and look-alike letters make a text read differently from what was signed. Each is shown as
 * `\u{hex}`.
 */
import { lookAlikesIn } from './look-alikes.js'

/**
 * Escapes a text as one line, including line breaks and tabs. Different texts always give different lines, because a
 * backslash is doubled where it could be read as the start of an escape.
 */
export function escapeLine(text: string): string {
  return escapeMore(text, [])
}

/** Like `escapeLine`, but keeps line feeds. */
export function escapeLines(text: string): string {
  return text.split('\n').map(escapeLine).join('\n')
}

/** Like `escapeLine`, and also escapes the characters at `offsets`. */
export function escapeMore(text: string, offsets: readonly number[]): string {
  return replaced(text, offsets, shown, (plain, isLast) =>
    plain.replace(/\\+/g, (run, at: number) => {
      const next = plain.slice(at + run.length, at + run.length + 2)
      return /^(?:[nt]|u\{)/.test(next) || (next === '' && !isLast) ? run + run : run
    }),
  )
}

/**
 * Escapes a line whose backslashes are already escapes and must stay: JSON, or a sentence that quotes escaped text.
 * Also escapes the characters at `offsets`.
 */
export function escapeJson(text: string, offsets: readonly number[] = []): string {
  return replaced(text, offsets, shown)
}

export const escapeSentence = (text: string): string => escapeJson(text)

/** Returns equivalent JSON in which everything that `escapeJson` would escape is a JSON `\u` escape. */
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
  let result = ''
  let from = 0
  for (const at of [...new Set([...found, ...offsets])].sort((a, b) => a - b)) {
    const character = String.fromCodePoint(text.codePointAt(at) ?? 0)
    result += keep(text.slice(from, at), false) + show(character)
    from = at + character.length
  }
  return result + keep(text.slice(from), true)
}

/**
 * Matches Cc controls (C0, DEL, C1), Cf format characters (bidirectional marks and overrides, zero-width joiners, byte
 * order mark, tags), Zl and Zp separators, Cs lone surrogates, Co private use, characters that fonts do not draw
 * (variation selectors, fillers), and blank symbols.
 */
const invisible =
  /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\p{Cs}\p{Co}\p{Default_Ignorable_Code_Point}\p{Noncharacter_Code_Point}\u{2800}\u{FFFC}\u{1D159}]/gu

/**
 * Invisible characters that are kept: those inside an emoji that Unicode lists, and the non-joiner between two Arabic
 * letters, which Persian needs. Neither can reorder a text or hide one.
 */
const neededForm = String.raw`(?=\p{Emoji}(?:\p{Emoji_Modifier}|\ufe0f|\u200d|\u{e0067}))\p{RGI_Emoji}|(?<=\p{Script=Arabic})\u200c(?=\p{Script=Arabic})`
/** Compiled on first use, because the list of emoji is slow to compile. */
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
