/** Spells a value for the formats of lines. Each function offers spellings, those most like the old one first. */
import type { Quote } from '../../../../core/approval/index.js'
import { expandedIn, expansion } from '../expansions.js'
import { envValue } from '../write/write-env.js'
import { propertiesValue } from '../write/write-properties.js'
import { cutLike } from './match.js'

interface LineValue {
  readonly text: string
  /** In quotes, a number or a boolean would be read as a string. */
  readonly isString: boolean
  /** The old value as it was written, unless the setting is new. */
  readonly old: string | undefined
  /** The quotes that a layout asks for. */
  readonly quote: Quote | undefined
  /** What `.env` is to expand. Without it, that is what the old value expanded. */
  readonly expands: readonly string[] | undefined
  /** The indentation of the setting. */
  readonly indent: string
}

export const spellingsIn = {
  env: envSpellings,
  'docker-env': ({ text }: LineValue): readonly string[] => [text],
  properties: propertiesSpellings,
  ini: iniSpellings,
} as const

const expansionOrSign = new RegExp(`${expansion.source}|["\\\\$\`]`, 'g')

/** A shell may run the file, so it must find nothing else to expand. */
function envSpellings({ text, isString, old, expands }: LineValue): readonly string[] {
  if (!isString) return [text]
  const known = new Set(expands ?? expandedIn(old ?? ''))
  const escaped = text
    .replace(expansionOrSign, (found) =>
      known.has(found) ? found : found.replace(/["\\$`]/g, '\\$&'),
    )
    .replaceAll('\r', '\\r')
  // Only dotenv readers take `\n` for a line break, and all readers take a real one.
  const double = `"${old?.includes('\\n') === true ? escaped.replaceAll('\n', '\\n') : escaped}"`
  const rest = text.replace(expansion, (found) => (known.has(found) ? '' : found))
  const needsQuotes = /\s/.test(text) || !/^[\p{L}\w@%+=:,./?*-]*$/u.test(rest)
  const wasDouble = old?.startsWith('"') === true
  if (rest !== text)
    return needsQuotes || (wasDouble && !known.has('~')) ? [double] : [text, double]
  if (old === undefined) return [envValue(text, []), double]
  // Some dotenv readers keep the backslash of `\$`.
  if (wasDouble && !/[$`]/.test(text)) return [double]
  return [needsQuotes || old.startsWith("'") ? `'${text}'` : text, double]
}

function propertiesSpellings({ text, old = '' }: LineValue): readonly string[] {
  const ascii = propertiesValue(text, [])
  const spelled = /[^\0-\x7f]/.test(old) ? withLetters(ascii) : ascii
  const [continuation] = /\\\n[ \t]*/.exec(old) ?? []
  if (continuation === undefined) return [spelled, ascii]
  return [cutLike(old.split(/\\\n[ \t]*/), spelled).join(continuation), spelled, ascii]
}

/** A value that had letters beyond ASCII is read as UTF-8, so it needs no escapes for them. */
const withLetters = (ascii: string): string =>
  ascii.replace(/\\\\|\\u([\da-f]{4})/g, (escape, hex: string | undefined) => {
    const character = String.fromCharCode(parseInt(hex ?? '0', 16))
    return /[\p{C}\p{Z}]/u.test(character) ? escape : character
  })

function iniSpellings({ text, isString, old = '', quote, indent }: LineValue): readonly string[] {
  if (!isString) return [text]
  const deeper = /\n([ \t]+)[^\s#;]/.exec(old)?.[1] ?? `${indent}    `
  if (text.includes('\n')) return [text.replace(/\n(?!\n)/g, `\n${deeper}`)]
  const preferred = quote ?? /^("""|["'])/.exec(old)?.[0] ?? ''
  return [preferred, '', '"', "'", '"""'].map((each) => each + text + each)
}
