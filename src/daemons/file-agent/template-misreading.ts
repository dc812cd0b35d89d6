/**
 * Recognises a value that a plain tag writes so that the file's reader gets another one. The format is known only from
 * the file's name and the tag's own line, so `{{ text PATH }}` overrules it.
 */
import { formatOf } from '../../domain/formats/index.js'

/** The text of the template on the line of a tag. Other tags on it count as a letter. */
export interface TemplateSurroundings {
  readonly before: string
  readonly after: string
}

/** The name of a format is also the tag that escapes for it. */
export type TemplateSyntax = 'env' | 'shell' | 'json' | 'yaml' | 'toml' | 'properties' | 'ini'

export function syntaxOf(file: string): TemplateSyntax | undefined {
  return /\.(?:sh|bash|envrc)$/.test(file) ? 'shell' : formatOf(file)
}

export function isMisread(
  syntax: TemplateSyntax,
  text: string,
  around: TemplateSurroundings,
): boolean {
  const { before, after } = around
  if (/^\s*(?:[#;]|\/\/)/.test(before)) return false
  const startsValue = /(?:[:=[,]|^\s*-)\s*$/.test(before)
  if (syntax === 'properties')
    return /[\\\u0080-\uffff]/.test(text) || (startsValue && /^ /.test(text))
  const quote = openQuote(before)
  const isShell = syntax === 'env' || syntax === 'shell'
  if (quote === "'") return text.includes("'")
  if (quote === '"') return (isShell ? /["\\$`]/ : /["\\]/).test(text)
  if (isShell) return /[\s"'\\$`;&|<>()#]|(?:^|:)~/.test(text)
  if (syntax === 'ini') return /[;#]|^[\s"']|[\s\\]$/.test(text)
  const isWhole = startsValue && /^\s*(?:[,\]}#]|$)/.test(after)
  if (syntax === 'yaml') {
    // A line without a key may belong to a block of text, which needs no escapes.
    if (!/:\s|^\s*-\s/.test(before)) return false
    return (
      /: | #/.test(text) ||
      (startsValue && yamlSign.test(text)) ||
      (isWhole && yamlOther.test(text))
    )
  }
  return isWhole && !(syntax === 'json' ? jsonBare : tomlBare).test(text)
}

const yamlSign = /^(?:[\s!&*#|>@`%"'[\]{},]|[-?] )/
/** Strings that YAML reads as nothing, as a key, or as a number with other digits. */
const yamlOther = /^(?:~|null|0\d+|0x[\da-f]+|\d+\.\d*0|\d+e\d+|\d+(?::[0-5]\d)+|)$|[: ]$/i
const jsonBare = /^(?:true|false|null|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:e[-+]?\d+)?|["[{].*)$/i
const tomlBare = /^(?:true|false|[-+]?\d[\d_]*(?:\.\d+)?(?:e[-+]?\d+)?|\d{4}-\d\d-\d\d.*|["'[{].*)$/

/** Returns the quotation mark that is still open at the end of the text. */
export function openQuote(text: string): string | undefined {
  let quote: string | undefined
  for (const [sign] of text.matchAll(/\\.|["']/g)) {
    if (sign === quote) quote = undefined
    else if (sign.length === 1) quote ??= sign
  }
  return quote
}
