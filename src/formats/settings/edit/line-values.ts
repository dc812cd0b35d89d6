/** Spells a value for the formats of lines. Each function offers spellings, those most like the old one first. */
import type { Quote } from '../../../approval/index.js'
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
  /** The indentation of the setting. */
  readonly indent: string
}

export const spellingsIn = {
  env: envSpellings,
  'docker-env': ({ text }: LineValue): readonly string[] => [text],
  properties: propertiesSpellings,
  ini: iniSpellings,
} as const

const variable = /\$\w+|\$\{\w+(?::?-[\w./:-]*)?\}/g
const variableOrSign = new RegExp(`${variable.source}|["\\\\$\`]`, 'g')

/** A shell may run the file, so it must find nothing to expand but the variables that the old value had. */
function envSpellings({ text, isString, old }: LineValue): readonly string[] {
  if (!isString) return [text]
  const isLiteral = old === undefined || old.startsWith("'")
  const known = new Set(isLiteral ? [] : old.replace(/\\[^]/g, ' ').match(variable))
  const escaped = text
    .replace(variableOrSign, (found) => (known.has(found) ? found : `\\${found}`))
    .replaceAll('\r', '\\r')
  const double = `"${old?.includes('\n') === true ? escaped : escaped.replaceAll('\n', '\\n')}"`
  if (old === undefined) return [envValue(text, []), double]
  if (isLiteral) return [`'${text}'`, double]
  if (old.startsWith('"')) return [double]
  const rest = text.replace(variable, (found) => (known.has(found) ? '' : found))
  if (/^[\p{L}\w@%+=:,./?*-]*$/u.test(rest)) return [text, double]
  return rest === text ? [`'${text}'`, double] : [double]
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
