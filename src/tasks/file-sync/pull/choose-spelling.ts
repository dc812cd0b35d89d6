/** Finds the spelling in which the program of a `.env` or INI file reads a pulled value as it was meant. */
import path from 'node:path'
import { expansionsIn, PlainValue, type Spelling } from '../../../domain/formats/index.js'
import { notedExpansions } from '../plan/expansion-notes.js'
import type { Setting } from '../read/setting.js'
import type { SpellingDoubt } from '../compare/trace-writes.js'
import type { WriteOrigin } from '../compare/write-origins.js'

interface Spelled {
  /** With a doubt, it is the one for an author who chooses the cluster's value: the plain text. */
  readonly spelling?: Spelling
  readonly doubt?: SpellingDoubt
}

/** `own` are the settings that the file has now. `keepsQuotes` is true if layouts record the quotes of imports. */
export function spellerOf(
  own: readonly Setting[],
  keepsQuotes: boolean,
): (at: string, text: string, setBy: WriteOrigin | undefined) => Spelled {
  const { format = 'env' } = own[0] ?? {}
  if (format !== 'env' && format !== 'ini') return () => ({})
  const before = new Map(own.map((setting) => [setting.path, setting]))
  if (format === 'env') {
    return (at, text, setBy) => {
      const expands = notedExpansions(setBy?.reason ?? '', at)
      return expands === undefined ? spellInEnv(text, before.get(at)) : { spelling: { expands } }
    }
  }
  const dialect = dialectOf(own)
  return (at, text, setBy) =>
    keepsQuotes && setBy?.from === 'this file' ? {} : spellInIni(text, before.get(at), dialect)
}

/** What the line has had keeps its meaning. No variable starts with a digit, so `$5` is a text. */
function spellInEnv(text: string, old: Setting | undefined): Spelled {
  const found = expansionsIn(text)
  const seen = expansionsIn(textOf(old))
  const expands = old?.spellings.at(-1)?.expands?.filter((one) => found.includes(one)) ?? []
  const isKnown = found.every((one) => seen.includes(one) || /^\$\d/.test(one))
  return { spelling: { expands }, ...(!isKnown && { doubt: 'reference' }) }
}

/** Outside quotes, PHP or MySQL stops at these signs, or computes with them. */
export const iniSigns = /[=;#&|^~!()'"]/

/** PHP and MySQL remove quotes, and Python's configparser takes them for a part of the value. */
type Dialect = 'removes quotes' | 'python' | 'not php' | 'unknown'

function dialectOf(own: readonly Setting[]): Dialect {
  const name = path.basename(own[0]?.file ?? '')
  if (/\.cnf$|^(php|\.user)\.ini$/.test(name)) return 'removes quotes'
  const bare = own.filter((one) => !isQuoted(one)).map(textOf)
  const hasQuotes = bare.length < own.length
  if (!hasQuotes && bare.some((text) => /%\(\w+\)s|\n/.test(text))) return 'python'
  if (bare.some((text) => /=|%\(\w+\)s|\n/.test(text))) return 'not php'
  return hasQuotes ? 'removes quotes' : 'unknown'
}

function spellInIni(text: string, old: Setting | undefined, dialect: Dialect): Spelled {
  if (text.includes('\n'))
    return dialect === 'python' || textOf(old).includes('\n') ? {} : { doubt: 'unquoted' }
  if (isQuoted(old)) return {}
  const quoted = { spelling: { quote: /["\\]/.test(text) ? "'" : '"' } } as const
  // Such a value is not read back without quotes.
  if (/^["'\s]|\s[#;]|[\s\\]$/.test(text))
    return dialect === 'removes quotes' ? quoted : { ...quoted, doubt: 'quoted' }
  const signs = text.match(new RegExp(dialect === 'not php' ? /[;#]/ : iniSigns, 'g')) ?? []
  if (dialect === 'python' || signs.length === 0 || errorLevelOfPhp.test(text)) return {}
  const fitsQuotes = !text.includes(quoted.spelling.quote)
  if (dialect === 'removes quotes' && fitsQuotes && !mayBeConstants.test(text)) return quoted
  return signs.every((sign) => textOf(old).includes(sign)) ? {} : { doubt: 'unquoted' }
}

/** In quotes, `E_ALL & ~E_NOTICE` would no longer be computed. */
const errorLevelOfPhp = /^[ ~(]*E_[A-Z_]+(?:[ &|^~()]+E_[A-Z_]+)*[ )]*$/
const mayBeConstants = /^(?=.*[A-Z]_[A-Z])[A-Z\d_ &|^~!()]+$/

const isQuoted = (setting: Setting | undefined): boolean =>
  setting?.spellings.at(-1)?.quote !== undefined

function textOf(setting: Setting | undefined): string {
  const written = setting?.written
  return written instanceof PlainValue ? written.text : typeof written === 'string' ? written : ''
}
