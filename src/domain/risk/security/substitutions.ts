/** Finds the parts of a text that another program fills in: variables, template tags and addresses in stores of secrets. */

export interface RiskySubstitution {
  readonly text: string
  /** The variable that is looked up, or '' if that is not known. */
  readonly name: string
  /** What is filled in if the variable is not set, as in `${PORT:-8080}`. */
  readonly fallback?: string
  /** The inside of a tag or of `$(...)`, if it is more than a name. It may spell anything out. */
  readonly code?: string
}

/** No form reads past the next sign that could open another, apart from three levels of nesting. So a scan takes linear time. */
const forms: readonly RegExp[] = [
  // `{{ .Values.a }}`, `${{ secrets.A }}`
  /\$?\{\{\{?[^{}]{1,400}\}\}(?:\}(?=$|@))?/,
  // `${A:-${B}}`, Compose's `$${A}`, Ruby's `#{a}`, Hiera's `%{a}`, Grafana's `$__env{A}`
  /(?:\$\$?|#|%|\$__[a-z]{1,10})\{(?:[^{}\n]|\{(?:[^{}\n]|\{[^{}\n]{0,400}\}){0,400}\}){1,400}\}/,
  // `$(A)`, `$(cat file)`
  /\$\$?\((?:[^()\n]|\([^()\n]{0,400}\)){1,400}\)/,
  // `<%= a %>`, `{% a %}`, Python's `%(a)s`, Symfony's `%env(A)%`
  /<%[^%]{1,400}%>|\{%[^%]{1,400}%\}|%\([\w.-]{1,100}\)[sdr]|%env\([\w:]{1,100}\)%/,
  // `$A` as a word of its own. `pa$SWORD` and `$K7Q2X9` are passwords.
  /(?<![^\s:/="'@])\$\$?(?:[A-Z][A-Z\d]{0,40}_[A-Z\d_]{1,80}|[A-Z_]{1,80}(?:\d{1,2}[A-Z]{0,40})?)(?![^\s:/"'@;,&])/,
  // `op://shop/db/password`, `vault:secret/shop#password`. In `://vault:a/b@host`, vault is a user.
  /(?<![^\s=:"'])(?:arn:aws[\w-]{0,10}:|vault:[\w-]{0,80}\/|(?:op|secrets?|s?sm|ref\+[a-z]{1,20}):\/\/)[\w./#:-]{1,400}/,
]
const substitution = new RegExp(forms.map(({ source }) => source).join('|'), 'g')

export function hasSubstitution(text: string): boolean {
  return text.search(substitution) >= 0
}

/** Further ones in a text count as ordinary text, because the leader scans on its main thread. */
const examinedMax = 5000

export function replaceSubstitutions(
  whole: string,
  replace: (found: RiskySubstitution, offset: number) => string,
): string {
  let examined = 0
  return whole.replace(substitution, (text, offset: number) =>
    ++examined > examinedMax ? text : replace({ text, ...partsOf(text) }, offset),
  )
}

type Parts = Omit<RiskySubstitution, 'text'>

function partsOf(text: string): Parts {
  const variable = /^\$+\{(?!\{)(.*)\}$/.exec(text)?.[1]
  const inner = /^[$#%]*(?:\{%|<%|\{+|\()(.*)[})>]$/s.exec(text)?.[1] ?? ''
  return (variable === undefined ? undefined : variableParts(variable)) ?? codeParts(inner)
}

/** Reads what is between `${` and `}`. Returns undefined if that is code. */
function variableParts(inner: string): Parts | undefined {
  // `${env:A}` and `${ssm:/shop/db}` name a source first, while Spring's `${password:a}` has a default there.
  const source = /^(?:oc\.env|ENV|[a-z][a-zA-Z]{1,30}):(?![-=+?])/.exec(inner)?.[0] ?? ''
  const hasSource = source !== '' && !/(pass(word)?|pwd?|token|key|.secret):$/i.test(source)
  const form = hasSource
    ? /^([\w./#:~-]+?)(?:(:-|, ?)(.*))?$/
    : /^([A-Z_][A-Z\d_]*(?=-(?![A-Z-]+$))|[\w.-]+)(?:(:?[-=+?]|:|\|(?![| ]))(.*))?$/
  const [, name, sign = '?', fallback = ''] =
    form.exec(hasSource ? inner.slice(source.length) : inner) ?? []
  if (name === undefined) return undefined
  // After `?` comes the message for a variable that is missing.
  return sign.endsWith('?')
    ? { name }
    : { name, fallback: fallback.replace(/^(["'])(.*)\1$/, '$2') }
}

/** As in `a | default "b"`, `a || 'b'`, `ENV.fetch("A", "b")` and `"b" | b64enc`. */
const literalFallback =
  /(?:\bdefault ?[(=:]?|\|\||\bor|\?[?:]|(?:get|fetch|env|env_var)\(["']\w+["'],|^[-=]?) {0,4}(["'])([^"']*)\1/

function codeParts(code: string): Parts {
  if (!/[\s"'=@]/.test(code)) return { name: '' }
  const found = literalFallback.exec(code)
  if (found === null) return { name: '', code }
  const name = code.slice(0, found.index).match(/\w+/g)?.at(-1) ?? ''
  return { name, code, fallback: found[2] ?? '' }
}
