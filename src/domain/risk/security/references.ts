/**
 * Tells a text that says where a secret comes from (a reference, a template or code) from the secret itself. `import`,
 * the risk report and the rule `secrets: sealed` all ask here.
 */
import { replaceSubstitutions, type RiskySubstitution } from './substitutions.js'

/** Only the start of a text is read, so that a scan takes linear time. */
export const expressionLengthMax = 200

/** Ciphertexts, and addresses in stores of secrets. */
const stored: readonly RegExp[] = [
  /^(ENC[[(]|\{cipher\}|\$ANSIBLE_VAULT|arn:|@Microsoft\.KeyVault\(|os\.environ\/)/,
  /^(vault|secrets?|env|file|ref|op|s?sm|awssm|gcpsm|kms)(\+[a-z]+)?:/,
  /^(projects\/[\w-]+\/secrets|(secret|kv)\/data)\//,
]

const masks = /^(<.*>|\*+|x+|\[?redacted\]?|your[-_ ][a-z_ -]+[-_ ]here)$/i

const references: readonly RegExp[] = [
  // The start of a tag or a variable, where a text was cut into words or lines.
  /^(\$?\{\{-?|\{%-?|<%[=-]?)(\s[^}>]*)?$|^\$[{(][A-Za-z_.]+(:\?[^})]*| [^})]*)?$/,
  // Variables that count only as a whole value. `$ecret-1` is none.
  /^(\$env:\w+|\$[a-z]+(_[a-z]+)+|\{(env[.:]|\$)\w+\}|#\{[\w.]+\}#)$/,
  /^[$@:*][a-zA-Z_.]*([pP]ass(word)?|[sS]ecret|[tT]oken|[kK]ey)$/,
  /^(%s|%[\w.]+%|@[\w.]+@|__[A-Z\d_]+__|%?\{[a-zA-Z_.:$]*\}|\(\([\w./ -]+\)\)|\[\[ .+ \]\]|`\w+ .+`)$/,
  masks,
  // Files. A base64 text that begins with a slash is none.
  /^([.~]{0,2}\/[\w.-]+\/[\w./-]*|[A-Z]:\\[\w .-]+\\[\w .\\-]+)$/,
  ...stored,
  /^https?:\/\/[^@?]*$/,
  /^!(Ref|Sub|GetAtt|ImportValue|ENV|env_var|secret|vault)( |$)/,
]

export function isStoredElsewhere(text: string): boolean {
  return stored.some((form) => form.test(text))
}

/** Returns true for what people and programs write in the place of a secret. Some of these work as weak passwords. */
export function isPlaceholder(text: string): boolean {
  return masks.test(text) || reminder.test(text)
}

const reminder =
  /^[[(_*]{0,3}((please[-_ ]?)?(change|replace|fill|set)[-_ ]?(me|it|this|in)([-_ ][a-z_ -]{1,40})?!?|(your|replace[-_ ]with)[-_ ][a-z_ -]{1,40}|todo|tbd|fixme|placeholder|dummy|redacted|removed|masked|hidden|filtered|unset|n\/a|[-.…•●#?]+)[\])_*]{0,3}$|^[[(](new )?(secret|sealed|sensitive|password)\b[^\n]{0,100}[\])]$/i

/** Stands for a substitution in a text that is examined without them. */
const gap = '\uFFFC'

export function isReference(text: string): boolean {
  const found: RiskySubstitution[] = []
  const around = replaceSubstitutions(text, (one) => {
    found.push(one)
    return gap
  })
  if (found.some(hasSpelledOutFallback)) return false
  return references.some((form) => form.test(text)) || (found.length > 0 && isFiller(around))
}

/** Returns true if the text around the substitutions is no secret itself. */
function isFiller(around: string): boolean {
  // As in `Bearer ${TOKEN}` or `shop-{{ .Release.Name }}`.
  if (/^["']?[A-Z]?[a-z /:._-]{0,20}["']?$/.test(around.replaceAll(gap, ''))) return true
  // As in `${HOME}/.ssh/id_ed25519` or `postgres://shop:${PASSWORD}@db1`.
  if (/^(\uFFFC\/|[\w+:]{1,40}\/\/[^\s/:@]*:\uFFFC@)[\w./:\uFFFC-]*$/.test(around)) return true
  // As in `{{ .Release.Name }}-postgresql-credentials-v2`.
  const isWord = (word: string): boolean => /^([A-Z]?[a-z]*|[A-Z]+|[a-z]?\d{1,2}s?)$/.test(word)
  return around.startsWith(gap) && around.split(/[\s/:.,@=_\uFFFC-]/).every(isWord)
}

export function hasSpelledOutFallback(
  found: RiskySubstitution,
): found is RiskySubstitution & { readonly fallback: string } {
  const { fallback = '' } = found
  return !isPlaceholder(fallback) && isSpelledOut(fallback)
}

/** Returns true if the text would be a secret under a secret's name. */
export function isSpelledOut(text: string): boolean {
  return text.trim().length >= 4 && !isIndirect(text) && !mode.test(text)
}

const mode =
  /^(none|null|file|vault|true|false|(en|dis)abled|required|optional|include|omit|same-origin)$/i

/**
 * Prepares a text for a scanner that knows no references. A default takes the place of its variable, and a URL loses
 * a password that is only a reference.
 */
export function withoutReferences(text: string): string {
  return replaceSubstitutions(text, (found, offset) => {
    if (hasSpelledOutFallback(found)) return withoutReferences(found.fallback)
    const isInUrl = /[:@]/.test(text.charAt(offset + found.text.length))
    return found.code === undefined || isInUrl ? '${A}' : found.text
  }).replace(/:([^\s/:@]{1,200})@/g, (all, password: string) => (isReference(password) ? '@' : all))
}

/** Returns true for a value that only refers to a secret, or is code that looks one up. */
export function isIndirect(text: string): boolean {
  if (isReference(text)) return true
  return text.length <= expressionLengthMax && startsWithCode(text) && !hasSecretLiteral(text)
}

/** A name as programmers write it: words, and at most one number in each. Few random texts have this form. */
const name =
  /^[$@]?_{0,2}(?:[A-Z][A-Z\d_]+|[A-Za-z][a-z]*(?:\d{1,3}[a-z]*)?(?:_[a-z\d]+|[A-Z]{1,4}[a-z]+)*)!?$/
const chain = /^(?:await |new |\{)?([$@]?\w+(?:(?:\??\.|::|->)\w+)*!?)(.*)/
const holders =
  /^\$?(process|import|os|env|self|this|var|local|data|module|settings|config|secrets)$/
/** What follows the name in a call or an index: a string, nothing, a line end, or further names. */
const brackets =
  /^[([]\s*(?:f?(["'])[^"']*\1\s*[,)\]+%]|(?::?[$a-zA-Z_][\w.]*|\d{0,2})(?:[)\]]+(?:$|[\s,;.[}])|, |[(=[]["'])|[a-z_.]{4,}[(=[])/

/** Recognises `login.get("token")`, `ENV['TOKEN']` and `var.db_password`, but not `Summer(2024)` or `my.pass1`. */
export function startsWithCode(text: string): boolean {
  const [, start = '', rest = ''] = chain.exec(text) ?? []
  const names = start.split(/\??\.|::|->/)
  if (start.length < 3 || !names.every((each) => name.test(each))) return false
  const isCompound = /[._:>]|[a-z][A-Z]/.test(start)
  if (/^[([]$/.test(rest) || /^[([]\d\d/.test(rest)) return isCompound && /^.(\d+\))?$/.test(rest)
  if (brackets.test(rest)) return true
  if (!/^[,;)}]*:?($|\s)/.test(rest)) return false
  const isAboutSecret = /(password|secret|token|key)$/i.test(start)
  if (names.length > 1) return holders.test(names[0] ?? '') || (isAboutSecret && /_|->/.test(start))
  // A name alone could be a weak password, unless it is an argument.
  return /^[,)]/.test(rest) && /^[a-z_]+$/i.test(start) && (isAboutSecret || start.length <= 6)
}

/** Code can still spell a secret out, as in `getenv("PASSWORD", "hunter22")` or `Secret("Zk3-uW8p")`. */
export function hasSecretLiteral(code: string): boolean {
  const literals = firstExpression(code).matchAll(
    /((?:,|\bor|\|\||\?[?:]|default ?=) *)?(["'])(.*?)\2(?=(:?))/g,
  )
  return [...literals].some(([, fallback, , text = '', colon]) => {
    if (text.length < 6 || colon !== '' || isReference(text)) return false
    const isName = /^[A-Z][A-Z\d]*_[A-Z\d_]+$|[-_./](password|secret|token|key)s?$/.test(text)
    if (isName && (text.match(/\d+/g) ?? []).length <= 1 && !/\d$/.test(text)) return false
    return fallback !== undefined || /\d\D+\d|[a-z]\d{2}/.test(text)
  })
}

/** Cuts off further statements, and the further arguments of a call in which the expression stands. */
function firstExpression(code: string): string {
  let depth = 0
  for (const { 0: sign, index } of code.matchAll(/"[^"]*"|'[^']*'|[()[\],;]| \w+=/g)) {
    if (sign === '(' || sign === '[') depth++
    else if (sign === ')' || sign === ']') depth--
    else if (depth <= 0 && !/^["']/.test(sign)) return code.slice(0, index)
  }
  return code
}
